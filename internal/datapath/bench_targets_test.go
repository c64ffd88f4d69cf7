//go:build bench

package datapath

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/drover-lvs/drover/test/bench/rounds"
)

// A benchTarget is a limit on the cost of a row, as a multiple of something else's.
type benchTarget struct {
	row   string
	base  string // what the row's benchBase is, or one of the constants below; "": the release
	limit float64
}

const (
	cacheMiss = "a cache miss"
	floorGain = "the floor's gain" // the ratio is the gain from a second CPU over the floor's, and limit is its minimum
)

var benchTargets = []benchTarget{
	{"new DR, rr, two CPUs", floorGain, 0.9},
	{"new DR, wrr, two CPUs", floorGain, 0.9},
	{"new DR, mh, two CPUs", floorGain, 0.9},
	{"new DR, wlc, two CPUs", floorGain, 0.9},
	{"new FULLNAT, two CPUs", floorGain, 0.9},
	{"new DR, rr", cacheMiss, 1.6},
	{"flood, DR, mh", "a new connection", 0.4},
	{"flood, IPIP, mh", "a new connection", 0.4},
	{"whole DR connection", "", 0.75},
	{"whole NAT connection", "", 0.75},
	{"new FULLNAT, rr", "NAT", 1.3},
	{"FULLNAT, 100,000 flows", "NAT", 1.15},
	{"FULLNAT, 1 flow", "NAT", 1.25},
	{"FULLNAT reply, 1 flow", "NAT", 1.25},
	{"1,000 clients, rules", "no rules", 1.15},
	{"NAT, 1,000 servers", "one flow", 1.2},
}

// mostSlowdown is the limit for every row, as a multiple of the release's cost.
const mostSlowdown = 1.03

// targetTable compares the rows with the targets. It leaves out a target whose row has not run.
func targetTable(rows []benchRow) *rounds.Table {
	table := &rounds.Table{Title: "Targets", Columns: []string{"case", "compared with", "ratio", "target", ""}}
	for _, target := range benchTargets {
		if i := slices.IndexFunc(rows, func(r benchRow) bool { return r.name == target.row }); i >= 0 {
			target.addTo(table, rows[i].costs)
		}
	}

	slowest := slices.MaxFunc(rows, func(a, b benchRow) int {
		return cmp.Compare(a.Packet.Over(a.Release).Median(), b.Packet.Over(b.Release).Median())
	})
	benchTarget{row: slowest.name, limit: mostSlowdown}.addTo(table, slowest.costs)
	table.Note("The last line is the row with the highest ratio to %s.", benchRelease)
	table.Note("The floor's gain is that of the cache miss from a second CPU.")

	return table
}

func (target benchTarget) ratios(c costs) rounds.Values {
	switch target.base {
	case "":
		return c.Packet.Over(c.Release)
	case cacheMiss:
		return c.Packet.Over(c.Line)
	case floorGain:
		return c.Base.Over(c.Packet).Over(c.Line.Over(c.Lines))
	}

	return c.Packet.Over(c.Base)
}

func (target benchTarget) addTo(table *rounds.Table, c costs) {
	ratios := target.ratios(c)
	ratio := math.Round(100*ratios.Median()) / 100 // as it is printed
	limit := fmt.Sprintf("<= %.2f", target.limit)
	met := ratio <= target.limit
	if target.base == floorGain {
		limit = fmt.Sprintf(">= %.2f", target.limit)
		met = ratio >= target.limit
	}

	verdict := "missed"
	if met {
		verdict = "met"
	}

	record := struct {
		Case   string  `json:"case"`
		Base   string  `json:"base"`
		Ratio  float64 `json:"ratio"`
		Target float64 `json:"target"`
		Met    bool    `json:"met"`
	}{target.row, cmp.Or(target.base, benchRelease), ratio, target.limit, met}

	table.Row(record, target.row, record.Base, ratios.Text(2), limit, verdict)
}
