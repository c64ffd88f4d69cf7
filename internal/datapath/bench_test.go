//go:build bench

package datapath

import (
	"fmt"
	"math"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/bench/rounds"
)

// A benchRow is a case and what it has cost.
type benchRow struct {
	benchCase
	costs
}

// TestBench measures a packet's cost beside that in the first release; docs/performance.md has the method. It fails
// only on an error: speed is for people to judge.
func TestBench(t *testing.T) {
	var rows []benchRow
	for _, group := range benchGroups {
		rows = append(rows, group.measure(t)...)
	}
	if len(rows) == 0 {
		t.Skip("DROVER_BENCH matches no case")
	}
	table := &rounds.Table{
		Title:   "CPU time of a packet, in ns: median (least .. most)",
		Columns: []string{"case", firstRelease, "today", "ratio", "target", "net", "units"},
	}
	for _, row := range rows {
		row.addTo(table)
	}
	first := rows[0]
	table.Note("The generator's cost is taken off. Times and the ratio include the floor; net is")
	table.Note("the ratio without it. ! marks a missed target. TC is compared with the old XDP.")
	table.Note("F: times the floor, a program that only returns (%.0f ns).", first.Floor.Median())
	table.Note("L: times a program that reads one cache line for each flow.")
	table.Note("A program that only redirects takes %.0f ns: a ratio of %.2f in the first row.",
		first.Redirect.Median(), first.Redirect.Over(first.Release).Median())
	must(t, table.Print(os.Stdout))
	fmt.Println(benchVerdict(rows))
}

// measure runs the chosen cases. Each round loads both data paths anew: where their memory lies, and the seed of the
// hash, change what a packet costs.
func (g benchGroup) measure(t *testing.T) (rows []benchRow) {
	options, err := rounds.FromEnvironment(g.rounds)
	must(t, err)
	for _, c := range g.cases {
		if options.Chosen(c.name) {
			rows = append(rows, benchRow{benchCase: c.complete(options)})
		}
	}
	for n := 0; n < options.Rounds && len(rows) > 0; n++ {
		if !t.Run("round", func(t *testing.T) { g.round(t, rows, options) }) {
			t.FailNow()
		}
	}
	return rows
}

func (g benchGroup) round(t *testing.T, rows []benchRow, options rounds.Options) {
	for _, used := range idleObjects {
		must(t, used.close())
	}
	idleObjects = nil
	release, generator := loadRelease(t, g.capacity), loadGenerator(t, g.capacity)
	for i, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			older := release.prepare(t, row.benchCase)
			bursts := newBench(t, generator, row.benchCase, g.capacity).round(older, options.Scale(benchBurst))
			if options.Rounds == 1 {
				rows[i].costs = bursts // so that there is a spread to show
			} else {
				rows[i].addRound(bursts)
			}
		})
	}
}

func (r benchRow) missed() bool { return !r.byTC && r.Ratio.Median() > r.target }

func (r benchRow) addTo(table *rounds.Table) {
	target := fmt.Sprintf("%.2f", r.target)
	if r.byTC {
		target = ""
	} else if r.missed() {
		target += " !"
	}
	floors := r.Today.Over(r.Floor)
	yardstick := fmt.Sprintf("%.1f F", floors.Median())
	if r.memoryBound() {
		yardstick = fmt.Sprintf("%.1f L", r.Today.Over(r.Line).Median())
	}
	record := struct {
		Case   string        `json:"case"`
		Floors rounds.Values `json:"ratio"`
		Target string        `json:"reach"`
		costs
	}{r.name, floors, target, r.costs}
	table.Row(record, r.name, fmt.Sprintf("%.0f", r.Release.Median()), fmt.Sprintf("%.0f", r.Today.Median()),
		strings.Replace(r.Ratio.Text(2), " .. ", "..", 1), target, fmt.Sprintf("%.2f", r.Today.Less(r.Floor).Over(r.Release.Less(r.Floor)).Median()), yardstick)
}

// benchVerdict sums the rows by XDP up in one line. A good mean does not hide a row that has become slower.
func benchVerdict(rows []benchRow) string {
	var logs float64
	var judged, met int
	var slower []string
	for _, r := range rows {
		if r.byTC {
			continue
		}
		judged++
		logs += math.Log(r.Ratio.Median())
		if !r.missed() {
			met++
		}
		if r.Ratio.Median() > noWorse {
			slower = append(slower, r.name)
		}
	}
	if judged == 0 {
		return "No verdict: " + firstRelease + " has no TC to compare with."
	}
	mean, word := math.Exp(logs/float64(judged)), "Better"
	if mean >= 1 {
		word = "Worse"
	}
	line := fmt.Sprintf("%s than %s: %.2f of its cost (geometric mean), %d of %d targets met", word, firstRelease, mean, met, judged)
	if len(slower) > 0 {
		line += "; slower in: " + strings.Join(slower, "; ")
	}
	return line + "."
}
