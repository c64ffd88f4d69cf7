package probe

import (
	"os/exec"
	"testing"

	"github.com/drover-lvs/drover/test/links"
)

func TestAccepts(t *testing.T) {
	links.Within(t, func() {
		for dropped, want := range map[string]bool{"tcp": true, "udp": true, "{ tcp, udp }": false} {
			rules := "add table t; delete table t; table t { chain c { type filter hook input priority 0; ip daddr 192.0.2.100 ip protocol " + dropped + " drop; }; }"
			if out, err := exec.Command("sh", "-ec", `ip link set lo up; ip address replace 192.0.2.100 dev lo; nft "$0"`, rules).CombinedOutput(); err != nil {
				t.Errorf("%v: %s", err, out)
			}
			if got, err := Accepts(addr("192.0.2.100")); got != want || err != nil {
				t.Errorf("without %s: got %v and %v", dropped, got, err)
			}
		}

		if _, err := Accepts(addr("192.0.2.101")); err == nil {
			t.Error("an address that the host lacks counts as closed")
		}
	})
}
