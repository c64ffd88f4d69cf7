//go:build bench

package mariadb_test

import (
	"os"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/faults"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/release"
)

// untilCalm is long enough for the agents of a healthy cluster to only ping each other's servers.
const untilCalm = 8 * time.Second

// TestBenchAutoFailover measures how long nobody can write after the primary of a calm cluster has failed. It takes turns
// with a cluster of 0.4.0.
func TestBenchAutoFailover(t *testing.T) {
	o := must.Get(rounds.FromEnvironment(10))

	const noLimit = "failover_limit 1000 10s"
	base := newAutoSiteWith(t, options{servers: 2, release: release.Program(t, release.V040)}, noLimit)
	ours := newAutoSite(t, 2, noLimit)

	table := rounds.Table{Title: "Seconds without writes", Columns: []string{"fault", "Drover", "0.4.0"}}
	for _, f := range singleFaults[:2] { // the primary is killed, or loses power
		if !o.Chosen(f.name) {
			continue
		}

		whenCalm := f
		whenCalm.inject = func(r *run) faults.Undo {
			r.keepsWriting(untilCalm + time.Duration(r.random.IntN(1000))*time.Millisecond)
			return f.inject(r)
		}

		var seconds, baseSeconds rounds.Values
		for round := range uint64(o.Rounds) {
			seconds = append(seconds, ours.try(whenCalm, round, 0).Seconds())
			baseSeconds = append(baseSeconds, base.try(whenCalm, round, 0).Seconds())
		}

		table.Row(map[string]any{"fault": f.name, "seconds": seconds, "base_seconds": baseSeconds},
			f.name, seconds.Text(2), baseSeconds.Text(2))
	}

	must.NoError(t, table.Print(os.Stdout))
}
