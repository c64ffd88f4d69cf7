package monitor

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/net/control"
)

func TestLastHour(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		pass(90 * time.Minute)
		var got []string
		for _, q := range []HistoryQuery{{}, {Services: []string{service}, Servers: true, Machines: []string{"rs1"}}} {
			hour, err := s.history.query(t.Context(), q)
			if err != nil {
				t.Fatal(err)
			}

			for _, one := range hour.Series {
				now := time.Now().Unix()
				if len(one.Times) != 360 || one.Times[0] != now-3590 || one.Times[359] != now {
					t.Errorf("%v at %d has the times %v", one.Subject, now, one.Times)
				}
				v := one.Values
				got = append(got, fmt.Sprint(one.Subject, slices.Compact(slices.Concat(v["active"], v["connections_per_second"], v["cpu"]))))
			}
		}

		want := []string{"{  } [7 3]", "{" + service + "  } [7 3]", "{  rs1} [0.25]", "{" + service + " " + server + " } [7 3]"}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("series (-want +got):\n%s", diff)
		}
	})
}

func TestHistoryRefuses(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		other := netip.MustParseAddrPort("198.51.100.12:80")
		for _, row := range []struct {
			name  string
			query HistoryQuery
			want  string
		}{
			{"no steps", HistoryQuery{Steps: new(0)}, "400 steps"},
			{"no service", HistoryQuery{Server: other}, "400 service"},
			{"a bad name", HistoryQuery{Services: []string{"web"}}, "400 service"},
			{"too much", HistoryQuery{Services: slices.Repeat([]string{service}, 300)}, "400 steps"},
			{"an unknown server", HistoryQuery{Services: []string{service}, Server: other}, "404 server"},
			{"an unknown machine", HistoryQuery{Machines: []string{"rs9"}}, "404 machine"},
			{"an unknown and a known one", HistoryQuery{Machines: []string{"rs9", "rs1"}}, "<nil>"},
		} {
			_, err := s.history.query(t.Context(), row.query)
			got := fmt.Sprint(err)
			if e, ok := errors.AsType[*control.Error](err); ok {
				got = fmt.Sprint(e.Status, " ", e.Field)
			}
			if got != row.want {
				t.Errorf("%s: %s (%v), want %s", row.name, got, err, row.want)
			}
		}
	})
}

// TestGaps: zeroed counters, an absence and a director that stood still make no spikes, and show
// nothing of the hour before.
func TestGaps(t *testing.T) {
	t.Parallel()

	h := newHistory()
	at := func(second int64, connections uint64) {
		h.record(time.Unix(second, 0), &View{Services: map[string]*ServiceTraffic{service: {Traffic: Traffic{Connections: connections}}}}, nil)
	}

	expect := func(want string) {
		t.Helper()
		s := h.series(Subject{Service: service}, steps)
		if got := fmt.Sprint(s.Times, s.Values["connections_per_second"]); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}

	at(0, 1000)
	at(10, 1050)
	at(20, 20)
	h.record(time.Unix(30, 0), &View{}, nil)
	at(40, 9000)
	at(70, 9030)
	expect("[10 20 70] [5 2 1]")
	at(3630, 9030)
	expect("[70 3630] [1 0]")
	h.record(time.Unix(7230, 0), &View{}, nil)
	if len(h.rings) != 1 {
		t.Errorf("%d rings an hour after the service has gone, want only the total", len(h.rings))
	}
}

// TestHistoryMemory checks the figures of the guide. It is not parallel, because it measures the heap.
func TestHistoryMemory(t *testing.T) {
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}

	h := newHistory()
	before := heap()
	for n, row := range []struct{ services, mostMiB int64 }{{1000, 45}, {2000, 68}, {3000, 68}} {
		view := &View{Services: map[string]*ServiceTraffic{}}
		for i := range row.services {
			servers := map[string]*Traffic{}
			for j := range 10 {
				servers[fmt.Sprintf("198.51.100.%d:80", j)] = &Traffic{}
			}
			view.Services[fmt.Sprint("tcp/192.0.2.1:", i)] = &ServiceTraffic{Servers: servers}
		}

		h.record(time.Unix(int64(10*n), 0), view, nil)
		for name := range view.Services {
			if h.rings[Subject{Service: name}] == nil {
				t.Fatalf("%s has no history, but servers have", name)
			}
		}

		if used := heap() - before; used > row.mostMiB<<20 || len(h.rings) > mostRings {
			t.Errorf("%d services of 10 servers take %d KiB, want at most %d MiB", row.services, used>>10, row.mostMiB)
		}
	}
}

func TestSmall(t *testing.T) {
	t.Parallel()

	for n := range 2049 {
		if got := shrink(float64(n)).value(); got != float32(n) {
			t.Errorf("%d becomes %v", n, got)
		}
	}

	for v := 1e-4; v < 1e14; v *= 1.01 {
		if got := float64(shrink(v).value()); math.Abs(got/v-1) > 0.0005 {
			t.Errorf("%v becomes %v", v, got)
		}
	}

	if shrink(math.NaN()) != 0 || shrink(-1) != 0 || shrink(math.Inf(1)) != math.MaxUint16 {
		t.Error("what is out of range is not clamped")
	}
}
