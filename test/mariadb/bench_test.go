//go:build bench

package mariadb_test

import (
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

// TestBench measures what 8 writers see through the writer VIP, with three servers on a real disk.
func TestBench(t *testing.T) {
	o, err := rounds.FromEnvironment(10)
	must.NoError(t, err)

	s := newSite(t, options{writerCheck: "max_wait 0", servers: 3, onDisk: true})
	table := rounds.Table{Title: "Moving the primary", Columns: []string{"case", "seconds", "commits/s"}}
	for _, c := range []struct {
		name  string
		fault func(*node) func()
	}{{"switchover", nil}, {"failover, killed", (*node).crash}, {"failover, unplugged", (*node).unplug}} {
		if !o.Chosen(c.name) {
			continue
		}

		var seconds, rates rounds.Values
		for range o.Rounds {
			took, rate := s.measure(c.fault)
			seconds = append(seconds, took.Seconds())
			rates = append(rates, rate)
		}

		table.Row(map[string]any{"case": c.name, "seconds": seconds}, c.name, seconds.Text(2), rates.Text(0))
	}

	table.Note("switchover: the longest time without a commit; failover: from the command's start to the first commit")
	s.must(table.Print(os.Stdout))
}

func (s *site) measure(fault func(*node) func()) (took time.Duration, rate float64) {
	old := s.healthy()
	l := s.startLoad(either(10*time.Millisecond, 100*time.Millisecond))
	begin := time.Now()
	first := lastOrder.Load()

	l.flows(50)
	rate = float64(lastOrder.Load()-first) / time.Since(begin).Seconds()
	if fault == nil {
		begin = time.Now()
		old.ok("switchover")
		l.flows(2)
		took, _ = l.gap(begin)
	} else {
		undo := fault(old)
		begin = time.Now()
		s.except(old)[0].failover()
		l.flows(2)

		_, end := l.gap(begin)
		took = end.Sub(begin)
		undo()
		old.ok("rejoin")
	}

	l.verify()
	return took, rate
}

// TestBenchVerify compares the rate of writers that are as fast as the replicas allow, with and
// without a comparison. They change the rows that it reads.
func TestBenchVerify(t *testing.T) {
	o, err := rounds.FromEnvironment(5)
	must.NoError(t, err)

	s := newSite(t, options{servers: 3}) // in memory, so that the writers compete for the CPUs
	for _, n := range s.nodes {
		s.must(unix.Mount("", n.path("data"), "", unix.MS_REMOUNT, "size=2G"))
	}

	db1 := s.nodes[0]
	db1.createVerifiedTables()
	db1.sql("USE shop; INSERT INTO plain SELECT a.id+1200*b.id, a.name, 0, a.f, SHA1(a.id) FROM keyless a, keyless b WHERE b.id BETWEEN 1 AND 46")
	s.healthy()

	commits, stop := s.churn(0, "plain", "named", "keyless")
	defer stop()

	rate := func(during func()) float64 {
		begin := time.Now()
		first := commits.Load()
		during()
		return float64(commits.Load()-first) / time.Since(begin).Seconds()
	}

	idle := func() { time.Sleep(10 * time.Second) }
	var ratios, rates, seconds rounds.Values
	before := rate(idle)
	for range o.Rounds {
		begin := time.Now()
		with := rate(func() {
			if found := db1.compared(); found != "" {
				t.Fatal(found)
			}
		})

		seconds = append(seconds, time.Since(begin).Seconds())
		after := rate(idle)
		ratios = append(ratios, 2*with/(before+after))
		rates = append(rates, after)
		before = after
	}

	table := rounds.Table{Title: "Writers during verify", Columns: []string{"case", "share of their rate", "commits/s without", "seconds"}}
	table.Row(map[string]any{"case": "verify", "ratio": ratios}, "60,000 rows", ratios.Text(2), rates.Text(0), seconds.Text(0))
	s.must(table.Print(os.Stdout))
}
