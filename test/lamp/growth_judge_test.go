//go:build lamp

package lamp

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
)

// A gauge is a quantity of a process, a map or a kind of file on one machine.
type gauge struct {
	node, subject string
	quantity      quantity
}

func (g gauge) String() string { return g.node + "\t" + g.subject + "\t" + g.quantity.name }

// A quantity has the rise of its floor that is only noise. Each kind of event comes about fifty times between the two
// floors, so a leak of one goroutine or file for each event is far above that.
type quantity struct {
	name  string
	noise int64
}

var (
	liveHeap    = quantity{"live heap", 256 << 10}
	goroutines  = quantity{"goroutines", 5}
	openFiles   = quantity{"open files", 5}
	processes   = quantity{"processes", 0}
	files       = quantity{"files", 0}
	fileBytes   = quantity{"bytes", 8 << 10}
	mapBytes    = quantity{"memory", 0}
	entries     = quantity{"entries", 5}
	connections = quantity{"connections", 500}
)

// boundedFiles fill for longer than the warm-up. They may grow up to the bound that the product sets.
var boundedFiles = []struct {
	path         *regexp.Regexp
	files, bytes int64
}{
	{regexp.MustCompile(`/(audit|refused)\.jsonl(\.N)?$`), 1, 4<<20 + 64<<10}, // internal/daemon/audit
	{regexp.MustCompile(`\.changes/N\.conf$`), 50, 50 * 8 << 10},              // internal/config/configfile
	{regexp.MustCompile(`/backup/bases/N`), 4, 4 << 20},                       // the bases of the next backups: internal/agent/backup
	{regexp.MustCompile(`/snap/N-N\.snap$`), 3, 64 << 10},                     // MaxSnapFiles in internal/cluster/voter, and one that etcd has yet to purge
	{regexp.MustCompile(`/trash$`), 1000, 2 << 20},                            // trash_size, and what arrives between two sweeps
}

// bound returns the most that a gauge may reach, if the product has a bound for it.
func (g gauge) bound() (int64, bool) {
	for _, b := range boundedFiles {
		switch {
		case !b.path.MatchString(g.subject):
		case g.quantity == files:
			return b.files, true
		case g.quantity == fileBytes:
			return b.bytes, true
		}
	}

	return 0, false
}

// judgeGrowth compares each gauge's lowest value in the first third after the warm-up with that in the last third.
// Requests under way and etcd's log come and go above these floors. It returns a table, and what has grown.
func judgeGrowth(series map[gauge][]int64, warmUp int) (report string, grown []string) {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "machine\tsubject\tquantity\tat first\tafter the warm-up\tat the end")

	byName := func(a, b gauge) int { return cmp.Compare(a.String(), b.String()) }
	for _, g := range slices.SortedFunc(maps.Keys(series), byName) {
		values := series[g][warmUp:]
		third := len(values) / 3
		before := slices.Min(values[:third])
		after := slices.Min(values[len(values)-third:])

		ofProcess := g.quantity == liveHeap || g.quantity == goroutines || g.quantity == openFiles
		if ofProcess || before != after {
			fmt.Fprintf(table, "%v\t%d\t%d\t%d\n", g, series[g][0], before, after)
		}

		bound, isBounded := g.bound()
		switch {
		case isBounded && slices.Max(values) > bound:
			grown = append(grown, fmt.Sprintf("%v: passed its bound of %d: %v", g, bound, series[g]))
		case !isBounded && after > before+g.quantity.noise:
			grown = append(grown, fmt.Sprintf("%v: rose from %d to %d: %v", g, before, after, series[g]))
		}
	}

	_ = table.Flush() // into memory
	return text.String(), grown
}

func TestGrowthJudge(t *testing.T) {
	process := gauge{"rs1", "drover", goroutines}
	audit := gauge{"rs1", "/var/lib/drover/audit.jsonl", fileBytes}

	for _, row := range []struct {
		name   string
		gauge  gauge
		values []int64
		grows  bool
	}{
		{"only in the warm-up", process, []int64{1, 50, 90, 90, 90, 90, 90, 90}, false},
		{"peaks", process, []int64{1, 1, 10, 40, 10, 60, 12, 99}, false},
		{"a leak", process, []int64{1, 1, 10, 40, 13, 60, 16, 40}, true},
		{"a file that appears", gauge{"rs1", "/run/drover/N", files}, []int64{0, 0, 0, 0, 0, 1, 1, 1}, true},
		{"below its bound", audit, []int64{0, 0, 1 << 20, 1 << 20, 2 << 20, 2 << 20, 3 << 20, 3 << 20}, false},
		{"past its bound", audit, []int64{0, 0, 1 << 20, 1 << 20, 2 << 20, 2 << 20, 3 << 20, 5 << 20}, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			report, grown := judgeGrowth(map[gauge][]int64{row.gauge: row.values}, 2)
			if (len(grown) > 0) != row.grows {
				t.Errorf("got %q, want growth: %t\n%s", grown, row.grows, report)
			}
		})
	}
}
