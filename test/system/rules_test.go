package system

import (
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowRulesBothWays types the same commands with a director and without one.
func TestSlowRulesBothWays(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	c, _ := directed(t, lab.Config{}, steadyPool)
	c.serves("11=1 12=1")
	c.retype("through the director")

	c.run(lab.Director, "drover tune set --reason flood drop_entry 1")
	var events []status.Event
	c.call("GET /v1/events", nil, &events)

	var changes []string
	for _, e := range events {
		if e.Kind == status.KindChange {
			changes = append(changes, e.Message+": "+e.Reason)
		}
	}

	for _, want := range []string{
		"root set drop_entry to 1: flood",
		"root added the access rule deny 203.0.113.128/25: a scanner",
		"root began to drain 192.0.2.11:80 of tcp/192.0.2.100:80: ",
		"root restored the data path from saved rules: ",
	} {
		if !slices.Contains(changes, want) {
			t.Errorf("no event %q among %q", want, changes)
		}
	}

	process := c.process(lab.Director)
	c.signal(process, unix.SIGSTOP)
	got := c.typeLine("drover tune set drop_entry 0")
	c.signal(process, unix.SIGKILL)
	check(t, "with a stopped director", "drover: warning: the director does not answer: using the data path directly\ndrop_entry is 0\n", got)
	c.retype("without a director")
}

// steadyPool has no checks, so a busy machine can't change it.
const steadyPool = `virtual_server 192.0.2.100 80 {
 lb_algo rr
 lb_kind DR
 protocol TCP
 real_server 192.0.2.11 80 {
 }
 real_server 192.0.2.12 80 {
 }
}
`

// retype types the commands of a transcript, and compares output and exit statuses.
func (c *cluster) retype(how string) {
	c.t.Helper()

	want, err := os.ReadFile("testdata/rules.txt")
	must.NoError(c.t, err)

	var got strings.Builder
	for line := range strings.Lines(string(want)) {
		if command, ok := strings.CutPrefix(line, "# "); ok {
			got.WriteString(line + c.typeLine(command))
		}
	}

	check(c.t, how, string(want), got.String())
}

// typeLine runs a shell line on the director, and returns all that it prints, with the exit status unless that is 0.
func (c *cluster) typeLine(line string) string {
	c.t.Helper()
	out, err := c.Exec(c.t.Context(), lab.Director, "sh", "-c", "("+line+") 2>&1 || echo exit $?")
	must.NoError(c.t, err)
	return string(out)
}
