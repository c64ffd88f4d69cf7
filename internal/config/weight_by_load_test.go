package config_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/config/parts"
)

func TestWeightByLoad(t *testing.T) {
	const machines = "drover {\n machines {\n }\n}\n"
	for _, row := range []struct{ name, lines, after, want string }{
		{"wrr", "weight_by_load\nlb_algo wrr", machines, "true"},
		{"off", "weight_by_load off\nlb_algo sh", "", "false"},
		{"a hash", "weight_by_load\nlb_algo mh", machines, "false; lvs_sched mh: expected one of wrr wlc sed nq twos: it is ignored"},
		{"no agents", "weight_by_load\nlb_algo wlc", "", "false; it needs the agents' reports, and so drover { machines { ... } }: it is ignored"},
		{"a number", "weight_by_load 50\nlb_algo wlc", machines, `false; "50": expected on, off, true, false, yes or no`},
	} {
		text := "virtual_server 192.0.2.100 80 {\nprotocol TCP\nlb_kind DR\n" + row.lines + "\nreal_server 192.0.2.11 80 {\n}\n}\n" + row.after
		c, reasons := configtest.Load(t, text, parts.All()...)
		got := fmt.Sprint(c.VirtualServers[0].WeightByLoad)
		for _, reason := range reasons {
			if reason, ok := strings.CutPrefix(reason, "weight_by_load: "); ok {
				got += "; " + reason
			}
		}

		if got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}
