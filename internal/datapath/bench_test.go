//go:build bench

package datapath

import (
	"fmt"
	"os"
	"testing"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

// A benchRow is a case and what it has cost.
type benchRow struct {
	benchCase
	costs
}

// TestBench measures a packet's cost beside the least that it could cost; docs/performance.md has the method. It fails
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
		Columns: []string{"case", "ns", "times the floor", "times a cache miss", benchRelease + ", ns", "times " + benchRelease},
	}

	for _, row := range rows {
		row.addTo(table)
	}

	first := rows[0]
	table.Note("The generator's cost is taken off. Times and ratios include the floor.")
	table.Note("The floor is a program that only returns: %.0f ns.", first.Floor.Median())
	table.Note("A cache miss is a program that reads one cache line for each flow.")
	table.Note("A program that only redirects takes %.0f ns.", first.Redirect.Median())
	table.Note("A whole connection is %d packets by DR, and %d by NAT. With two CPUs, the time is that of each.",
		len(shortDR), len(shortNAT))
	must.NoError(t, table.Print(os.Stdout))
	must.NoError(t, targetTable(rows).Print(os.Stdout))
}

// measure runs the chosen cases. Each round loads the data path anew: where its memory lies, and the seed of the
// hash, change what a packet costs.
func (g benchGroup) measure(t *testing.T) (rows []benchRow) {
	options, err := rounds.FromEnvironment(g.rounds)
	must.NoError(t, err)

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
		must.NoError(t, used.close())
	}

	idleObjects = nil
	editRigSpec = g.shrinkUnused
	defer func() { editRigSpec = func(*ebpf.CollectionSpec) {} }()

	generator := loadGenerator(t, g.capacity)
	release := releasePath{round: t, loaded: map[releaseKey]*ebpf.Program{}}
	for i, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			b := newBench(t, generator, row.benchCase, g.capacity)
			bursts := b.round(release.entry(t, row.hook(), &b.objects.directorMaps), options.Scale(benchBurst))
			if options.Rounds == 1 {
				rows[i].costs = bursts // so that there is a spread to show
			} else {
				rows[i].addRound(bursts)
			}
		})
	}
}

// shrinkUnused leaves the maps of unused features small. The verifier then drops their code.
func (g benchGroup) shrinkUnused(spec *ebpf.CollectionSpec) {
	used := groupServerMaps | groupListMaps | groupAccessMaps | g.maps

	for name, m := range growingMaps {
		if m.group&used == 0 {
			spec.Maps[name].MaxEntries = 1
		}
	}

	if used&groupSpliceMaps != 0 {
		growSpliceMaps(spec)
	}
}

func (r benchRow) addTo(table *rounds.Table) {
	floors := r.floors()
	overFloor := fmt.Sprintf("%.1f", floors.Median())
	overMiss := ""
	if r.memoryBound() {
		overFloor = ""
		overMiss = fmt.Sprintf("%.1f", r.Packet.Over(r.Line).Median())
	}

	release := fmt.Sprintf("%.0f", r.Release.Median())
	record := struct {
		Case   string        `json:"case"`
		Floors rounds.Values `json:"ratio"`
		costs
	}{r.name, floors, r.costs}

	table.Row(record, r.name, r.Packet.Text(0), overFloor, overMiss, release, r.Packet.Over(r.Release).Text(2))
}
