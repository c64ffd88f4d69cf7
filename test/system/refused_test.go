package system

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowLeftOut: a configuration with servers that can't be, and with more than a service has
// room for, is in force without these; reload says so, and the other pools follow their checks.
func TestSlowLeftOut(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	cfg := lab.Config{Mode: lab.DR}
	text := pool(cfg, "", 1, 2, 3)
	c, file := directed(t, cfg, text)
	c.serves("11=1 12=1 13=1")

	var more strings.Builder
	more.WriteString("virtual_server 2001:db8:2::100 81 {\n lb_algo rr\n lb_kind DR\n protocol TCP\n")
	more.WriteString(" real_server ff02::9 81 {\n }\n real_server 2001:db8:2::11 81 {\n  lthreshold 5\n }\n")

	for n := range 8192 {
		fmt.Fprintf(&more, " real_server 2001:db8:9::%x 81 {\n }\n", n+1)
	}

	more.WriteString("}\n")
	if err := os.WriteFile(file, []byte(strings.Replace(text, "delay_loop", "persistence_timeout 60\n delay_loop", 1)+more.String()), 0o644); err != nil {
		t.Fatal(err)
	}

	out := c.run(lab.Director, "drover reload")
	for _, want := range []string{"is in force, except for 2 items", "[ff02::9]:tcp:81 of [2001:db8:2::100]:tcp:81: expected the address of one host, not a multicast address", "no room: a service can have"} {
		if !strings.Contains(out, want) {
			t.Errorf("reload does not say %q:\n%s", want, out)
		}
	}

	listing := c.ipvsadm("-Ln")
	if !strings.Contains(listing, "persistent 60") || strings.Count(listing, " -> ") != 1+3+8192 {
		t.Errorf("the new configuration is not in force:\n%.2000s", listing)
	}

	c.stopServer("rs1")
	c.serves("12=1 13=1")
}
