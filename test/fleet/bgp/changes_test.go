//go:build fleet

package bgp

import (
	"flag"
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/fleet"
	"github.com/drover-lvs/drover/internal/lab/transfer"
)

// A load is what clients do while directors come and go. Half of it is of each address family.
type load struct{ open, perSecond int }

// The full load takes two cores, so only -full-load runs it.
var full, medium, light = load{1000, 200}, load{200, 40}, load{40, 20}

var fullLoad = flag.Bool("full-load", false, "give each row of TestNoConnectionBreaks the full load")

var problemCode = regexp.MustCompile(`"code": ?"([a-z]+)\w*"`)

// TestNoConnectionBreaks does not run beside the other tests, because it times the routes.
func TestNoConnectionBreaks(t *testing.T) {
	for _, row := range []struct {
		name   string
		router fleet.Router
		mode   lab.Mode
		load   load // without -full-load
	}{
		{"bird-dr", fleet.Bird, lab.DR, medium},
		{"frr-tun", fleet.FRR, lab.TUN, light},
		{"bird-tun", fleet.Bird, lab.TUN, light},
		{"frr-dr", fleet.FRR, lab.DR, light},
	} {
		t.Run(row.name, func(t *testing.T) {
			if *fullLoad {
				row.load = full
			} else {
				t.Parallel()
			}
			changeDirectors(up(t, row.name, &fleet.Config{Router: row.router, Lab: lab.Config{Mode: row.mode}, Password: "for-the-test"}), row.load)
		})
	}
}

func changeDirectors(s site, l load) {
	ctx := s.t.Context()
	first := s.Directors[0]
	second := s.Directors[1]
	third := s.Directors[2]

	s.must(s.Join(ctx, first, second))
	transfers := transfer.New(s.Lab, l.open/4, s.Services()...)
	defer transfers.Close()

	s.must(transfers.Fill(ctx))
	arrivals := s.Arrive(l.perSecond, s.Services()...)
	began := time.Now()
	defer func() {
		took := time.Since(began)
		count := arrivals.End()
		served, broken := count.Totals()
		if broken > 0 || served == 0 {
			s.t.Errorf("new connections: %+v, want none broken", count)
		}

		s.t.Logf("%d new connections, %.0f a second", served, float64(served)/took.Seconds())
	}()

	// survived waits until every transfer has carried data since the change.
	survived := func(change string) {
		s.t.Helper()

		since := time.Now()
		s.await(func() string { return fmt.Sprintf("<%d stand still>", transfers.Standing(since)) }, "<0 ")

		tally := transfers.Tally()
		if tally.Open != l.open {
			s.t.Fatalf("%s: %+v, want %d open", change, tally, l.open)
		}

		s.t.Logf("%s: %d open, longest stall %v", change, tally.Open, tally.Longest.Round(time.Millisecond))
	}

	s.must(s.Join(ctx, third))
	if sync := s.status(third).Sync; sync.Connections < l.open {
		s.t.Errorf("the new director announces with %d connections, want %d", sync.Connections, l.open)
	}

	survived("added")

	s.leavesQuickly("drained", first, func() error {
		_, err := s.Exec(ctx, first, "drover", "bgp", "drain", "--reason", "a new kernel")
		return err
	}, func() {
		survived("drained")
		s.typed(first, "drover bgp resume")
	})

	survived("resumed")

	s.leavesQuickly("stopped", second, func() error { return s.StopServer(ctx, second) }, func() {
		survived("stopped")
		s.typed(second, "drover datapath upgrade --force")
	})

	survived("upgraded")

	s.leavesQuickly("without power", third, func() error { return s.CutPower(ctx, third) }, func() {
		survived("without power")
		s.must(s.Plug(third))
	})

	survived("powered on")

	s.awaitStatus(third, "All is well")
	for _, found := range problemCode.FindAllStringSubmatch(s.typed(first, "drover logs --json"), -1) { // it has run throughout
		if !slices.Contains([]string{"bgp", "bfd", "sync"}, found[1]) {
			s.t.Errorf("a false problem: %s", found[0])
		}
	}

	if tally := transfers.End(); tally.Open != l.open {
		s.t.Errorf("at the end: %+v, want %d complete", tally, l.open)
	}
}

// leavesQuickly makes a director leave and return, until its routes have once gone within a second.
func (s site) leavesQuickly(how, director string, leave func() error, mend func()) {
	s.t.Helper()

	for range 8 {
		began := time.Now()
		left := make(chan error, 1)
		go func() { left <- leave() }()

		gone := s.AwaitRoutes(s.t.Context(), false, director)
		took := time.Since(began)
		s.must(<-left)
		s.must(gone)
		s.t.Logf("%s: the routes are gone after %v", how, took.Round(time.Millisecond))
		mend()
		s.must(s.Join(s.t.Context(), director))
		if took < time.Second {
			return
		}
	}

	s.t.Errorf("%s: the routes never went within a second", how)
}

func TestLastDirectorIsNotDrained(t *testing.T) {
	t.Parallel()

	s := up(t, "last", &fleet.Config{Lab: lab.Config{Directors: 2, Family: lab.V4}})
	s.must(s.Join(t.Context(), s.Directors...))

	drain := func(node string) func() string {
		return func() string {
			_, err := s.Exec(t.Context(), node, "drover", "bgp", "drain")
			return fmt.Sprint(err)
		}
	}

	s.await(drain(s.Directors[0]), "<nil>")
	s.await(func() string { // until a hello has brought the news
		defer s.typed(s.Directors[1], "drover bgp resume")
		return drain(s.Directors[1])()
	}, "no other director announces")

	s.typed(s.Directors[1], "drover bgp drain --force")
	s.await(func() string { return fmt.Sprint(s.status(s.Directors[0]).Verdict.Level) }, "critical")
	s.typed(s.Directors[1], "drover bgp resume")
	s.typed(s.Directors[0], "drover bgp resume")
	s.await(drain(s.Directors[1]), "<nil>")
}
