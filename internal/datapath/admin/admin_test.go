package admin

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/test/links"
)

func TestWithoutDataPath(t *testing.T) {
	links.Enter(t)
	links.PrivateRun(t)

	for line, want := range map[string]string{
		"-L\u00a0--daemon":   "0 ",
		"-D -t 192.0.2.1:80": "255 No such service\n",
		"-A -t 192.0.2.1:80": `2 Can't initialize ipvs: no interface is up with a global address: give one an address, or first run "drover datapath load --interface NAME"` + "\n",
		"-L –n":              "2 ipvsadm: warning: argument 2: U+2013 (–) is a long dash: type - instead\nunexpected argument –n\n",
	} {
		var out strings.Builder
		status := Ipvsadm{Stdout: &out, Stderr: &out}.Run("ipvsadm", strings.Split(line, " "))
		if diff := cmp.Diff(want, fmt.Sprint(status, " ", &out)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", line, diff)
		}
	}
}

func TestPrintRepairs(t *testing.T) {
	var out strings.Builder
	c := Ipvsadm{Stderr: &out}
	c.printRepairs(&datapath.Health{Warnings: []string{"a warning"}})
	c.printRepairs(&datapath.Health{Attached: []datapath.Interface{{Name: "eth0", Hook: "xdp"}, {Name: "eth1.100", Hook: "tc"}}})
	if diff := cmp.Diff("drover: warning: a warning\ndrover: data path attached to eth0 (XDP), eth1.100 (TC)\n", out.String()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestWarnBypassed(t *testing.T) {
	links.Enter(t)
	rules := "table ip t { chain c { type filter hook prerouting priority 0;" + strings.Repeat("tcp dport 80 drop;", WarnedRules+2) + "}; }"
	if out, err := exec.CommandContext(t.Context(), "nft", rules).CombinedOutput(); err != nil {
		t.Fatalf("nft: %v\n%s", err, out)
	}

	var out strings.Builder
	WarnBypassed(t.Context(), &out)
	if strings.Count(out.String(), "does not apply to forwarded packets") != WarnedRules || !strings.HasSuffix(out.String(), ": and 2 more\n") {
		t.Errorf("want %d rules, and 2 more; got\n%s", WarnedRules, &out)
	}
}
