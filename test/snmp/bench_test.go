//go:build kernel61 && bench

package snmp

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

// TestBench walks columns of 2,000 real servers in 20 pools, through each side's snmpd in turn.
func TestBench(t *testing.T) {
	options := must.Get(rounds.FromEnvironment(5))
	var conf strings.Builder
	for pool := range 20 {
		fmt.Fprintf(&conf, "virtual_server 192.0.2.100 %d {\nlvs_sched wrr\nlvs_method NAT\nprotocol TCP\n", 8000+pool)
		for server := range 100 {
			fmt.Fprintf(&conf, "real_server 198.51.100.%d 80 {\n}\n", 10+server)
		}
		conf.WriteString("}\n")
	}

	sides := newSides(t)
	for _, s := range sides {
		s.startDirector(conf.String(), "-x", "-A", s.path("agentx"))
		must.Eventually(t, "the last pool", func() bool {
			values, _ := s.walk(keepalived + ".3.3.1.21")
			return len(values) == 20
		})
	}

	table := rounds.Table{Title: "A walk of 2,000 real servers", Columns: []string{"column", "keepalived, s", "Drover, s", "times keepalived's"}}
	for _, column := range [][2]string{{"realServerStatus", "6"}, {"realServerStatsActiveConns", "15"}} {
		var took [2]rounds.Values
		for range options.Rounds {
			for i, s := range sides {
				began := time.Now()
				if n := len(must.Get(s.walk(keepalived + ".3.4.1." + column[1]))); n != 2000 {
					t.Fatalf("%s: %d values", s.name, n)
				}
				took[i] = append(took[i], time.Since(began).Seconds())
			}
		}

		table.Row(took, column[0], took[0].Text(1), took[1].Text(1), took[1].Over(took[0]).Text(2))
	}

	must.NoError(t, table.Print(os.Stdout))
}
