package datapath

import (
	"math"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

var busyCases = []busyCase{
	{name: "rr", scheduler: "rr", forwarding: lvs.DirectRoute, equal: true},
	{name: "wrr by FULLNAT", scheduler: "wrr", forwarding: lvs.FullNAT, everyday: true},
	{name: "wrr by UDP", scheduler: "wrr", protocol: lvs.UDP},
	{name: "wrr with persistence", scheduler: "wrr", forwarding: lvs.DirectRoute, flags: lvs.Persistent},
	{name: "wlc", scheduler: "wlc", forwarding: lvs.DirectRoute, everyday: true},
	{name: "wlc by UDP", scheduler: "wlc", protocol: lvs.UDP},
	{name: "nq", scheduler: "nq"},
}

func TestSlowBusyWrites(t *testing.T) {
	tier.Slow(t)
	TestBusyWrites(t)
}

// TestBusyWrites counts the writes to lines that all CPUs share, at the lowest rate at which a service is busy.
func TestBusyWrites(t *testing.T) {
	cases := slices.Clone(busyCases)
	for _, name := range []string{"lc", "sed", "sh", "dh", "mh", "fo", "ovf", "lblc", "lblcr", "twos"} {
		cases = append(cases, busyCase{name: name, scheduler: name, forwarding: lvs.DirectRoute})
	}

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			tier.Case(t, c.everyday)

			s := newBusyScene(t, c, 0)
			if c.scheduler == "ovf" {
				s.setWeights(1 << 20)
			}

			writes := s.countWrites()
			s.ticks(2, busyRate, flagSYN, flagACK, flagRST)
			if n, _ := writes(); n < s.clients {
				t.Errorf("before the service is busy: %d writes in %d connections, want one for each", n, s.clients)
			}

			writes = s.countWrites()
			s.clients = 1 << 14
			s.ticks(4, busyRate, flagSYN, flagACK, flagRST)
			if n, where := writes(); 64*n > s.clients-1<<14 {
				t.Errorf("%d writes to a line of %s in %d connections, want at most one in 64",
					n, where, s.clients-1<<14)
			}

			must.NoError(t, s.audited())
		})
	}
}

func (s *busyScene) setWeights(weight int32) {
	for _, d := range s.servers() {
		d.Weight = weight
		must.NoError(s.t, s.table.EditDestination(s.service.ServiceKey, d))
	}
}

func (s *busyScene) audited() error {
	audited, err := s.table.Audit()
	if err == nil && audited.Drifts != nil {
		s.t.Errorf("counts differ from the table: %+v", audited.Drifts)
	}
	return err
}

func TestSlowBusyShares(t *testing.T) {
	tier.Slow(t)

	for _, c := range busyCases {
		t.Run(c.name, func(t *testing.T) {
			c.large = true
			s := newBusyScene(t, c, 0)

			ticks := 8
			if !strings.HasSuffix(c.scheduler, "rr") {
				ticks = 200 // the others are off by up to a tally for each CPU, however long they run
			}

			s.ticks(ticks, busyRate, flagSYN)

			for i, d := range s.servers() {
				want := float64(s.clients) * float64(busyWeights[i]) / 10
				if c.equal {
					want = float64(s.clients) / 4
				}
				if got := float64(d.Stats.Conns); math.Abs(got-want) > want/100 {
					t.Errorf("weight %d: %.0f connections, want %.0f within 1 %%", d.Weight, got, want)
				}
			}
		})
	}
}

func TestSlowBusyLargePools(t *testing.T) {
	tier.Slow(t)
	TestBusyLargePools(t)
}

// TestBusyLargePools: wlc keeps to the weights if servers of one weight lie together in the list.
func TestBusyLargePools(t *testing.T) {
	type run struct{ servers, weight int }

	for _, test := range []struct {
		name     string
		runs     []run
		slack    float64 // connections of a server
		protocol lvs.Protocol
		everyday bool
	}{
		{"blue and green", []run{{500, 0}, {500, 1}}, 8, lvs.TCP, true},
		{"light and heavy", []run{{500, 1}, {500, 10}}, 8, lvs.TCP, false},
		{"light and heavy by UDP", []run{{500, 1}, {500, 10}}, 8, lvs.UDP, false},
		{"few heavy", []run{{900, 1}, {30, 100}}, 100, lvs.TCP, false},
		{"few left", []run{{2000, 0}, {3, 1}}, 400, lvs.TCP, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			tier.Case(t, test.everyday)

			s := newBusyScene(t, busyCase{scheduler: "wlc", protocol: test.protocol}, 0)
			s.tune("batch_rate", "1")
			s.setWeights(0)
			must.NoError(t, s.table.Begin())

			n, sum := 0, 0
			for _, r := range test.runs {
				for range r.servers {
					d := lvs.Destination{Addr: nthEndpoint(families[0].server, n, 40), Weight: int32(r.weight)}
					must.NoError(t, s.table.AddDestination(s.service.ServiceKey, d))
					n, sum = n+1, sum+r.weight
				}
			}

			must.NoError(t, s.table.Commit())
			s.ticks(2, 1, flagSYN)
			s.ticks(10, 500, flagSYN)

			for _, d := range s.servers() {
				if want := float64(s.clients*int(d.Weight)) / float64(sum); math.Abs(float64(d.Stats.Conns)-want) > test.slack {
					t.Fatalf("%v of weight %d has %d connections, want %.0f within %.0f",
						d.Addr, d.Weight, d.Stats.Conns, want, test.slack)
				}
			}
		})
	}
}

// TestBusySlowServer: wlc still avoids a server that keeps its connections.
func TestBusySlowServer(t *testing.T) {
	s := newBusyScene(t, busyCase{scheduler: "wlc"}, 0)
	s.tune("batch_rate", "1")
	s.setWeights(1)
	s.ticks(2, 1, flagSYN, flagACK, flagRST)

	slow := realServer(2, lvs.IPv4)
	kept := 0
	for i := range 4000 {
		if i%500 == 0 {
			s.onCPU(i / 500)
			s.turn(busyTick)
		}

		f := s.next()
		if server, _ := s.connect(f); server == slow {
			kept++
		} else {
			s.establish(f)
			s.reset(f)
		}
	}

	if kept > 20 { // each weighs as much as 256 closed ones
		t.Errorf("the slow server has %d of 4000 connections, want at most 20", kept)
	}
}

// TestExactBelowRate: just below batch_rate, and soon after a busy time, two CPUs pick as one that is never busy.
func TestExactBelowRate(t *testing.T) {
	need.Root(t)

	for _, scheduler := range []string{"wrr", "wlc"} {
		picks := func(rate string, cpus int) (all []netip.AddrPort) {
			t.Run(scheduler+" "+rate, func(t *testing.T) {
				s := newBusyScene(t, busyCase{scheduler: scheduler}, 0)
				s.tune("batch_rate", rate)

				for i := range 800 { // 4,000 a second
					s.onCPU(i / 7 % cpus)
					server, _ := s.connect(s.next())
					all = append(all, server)
					if i%100 == 99 {
						s.turn(busyTick)
					}
				}
			})

			return all
		}

		want := picks("0", 1)
		if diff := cmp.Diff(want, picks("4001", 2), cmp.Comparer(func(a, b netip.AddrPort) bool { return a == b })); diff != "" {
			t.Errorf("%s (-want +got):\n%s", scheduler, diff)
		}
		if scheduler == "wrr" && slices.Equal(want, picks("1000", 2)) && ebpf.MustPossibleCPU() > 1 {
			t.Error("a busy service picks the same: nothing is tested")
		}
	}
}

// TestBusyEnds: 0.4 s after the last connection, the shared counts are exact again.
func TestBusyEnds(t *testing.T) {
	s := newBusyScene(t, busyCase{scheduler: "lc"}, 0)
	s.tune("batch_rate", "1")
	s.ticks(3, 10, flagSYN)

	shared := func() (sum uint64) {
		for _, n := range s.table.destConns.first(int(s.table.control.at(0).LastDest) + 1) {
			sum += n.Word
		}
		return sum
	}
	if shared() == uint64(s.clients) {
		t.Error("no CPU has a tally: nothing is tested")
	}

	must.NoError(t, s.audited())
	s.ticks(400/busyTick, 0)

	for range 4 {
		s.send(flagSYN)
		if shared() != uint64(s.clients) {
			t.Fatalf("the shared counts add up to %#x, want %d", shared(), s.clients)
		}
	}
}

// TestSlowBusyThresholds: a small threshold holds exactly, and a large one within 400 connections for each CPU.
func TestSlowBusyThresholds(t *testing.T) {
	tier.Slow(t)

	large := 4096 * ebpf.MustPossibleCPU()
	for _, test := range []struct {
		name, scheduler string
		upper, slack    int
	}{{"small", "wrr", 1000, 0}, {"wrr", "wrr", large, 2 * 400}, {"wlc", "wlc", large, 2 * 400}, {"fo", "fo", large, 2 * 400}} {
		t.Run(test.name, func(t *testing.T) {
			s := newBusyScene(t, busyCase{scheduler: test.scheduler, large: true}, uint32(test.upper))
			for _, d := range s.servers()[:3] {
				d.Upper = 0
				d.Weight = 1
				must.NoError(t, s.table.EditDestination(s.service.ServiceKey, d))
			}

			s.ticks(min(100, test.upper/busyRate+4), busyRate, flagSYN)
			got := int(s.servers()[3].ActiveConns)
			if got > test.upper+test.slack || got < min(test.upper, s.clients/2)-test.slack {
				t.Errorf("%d connections, want %d within %d", got, test.upper, test.slack)
			}
		})
	}
}

func TestCountsOf(t *testing.T) {
	open := func(active, templates, inactive uint64) tally {
		return tally(7<<44 | inactive<<32 | templates<<16 | active)
	}
	for _, test := range []struct {
		name             string
		conns, templates uint64
		tallies          []tally
		want             ConnCounts
	}{
		{"no tally", connsOverload | 5<<32 | 3, 2, nil, ConnCounts{3, 5, 2}},
		{"two", 5<<32 | 3, 2, []tally{open(138, 129, 127), open(127, 128, 255)}, ConnCounts{12, 131, 3}},
		{"ends settled first", math.MaxUint64 - 2<<32 - 3, math.MaxUint64, []tally{open(133, 129, 132)}, ConnCounts{1, 2, 0}},
		{"being settled", 0, 0, []tally{open(0, 0, 0)}, ConnCounts{}},
	} {
		if got := countsOf(test.conns, test.templates, test.tallies); got != test.want {
			t.Errorf("%s: %+v, want %+v", test.name, got, test.want)
		}
	}
}

func TestOverloadedBelowZero(t *testing.T) {
	for _, counts := range []int64{0, 7<<32 + 3, -1, -2<<32 + 3} {
		word := uint64(counts)
		for _, want := range []bool{false, true, true, false} {
			setOverloaded(&word, want)
			if isOverloaded(word) != want || (word == uint64(counts)) == want {
				t.Errorf("%#x became %#x, want it overloaded: %t", counts, word, want)
			}
		}
	}
}

// TestCountsBelowZero: one CPU settles the ends of connections whose beginnings are still in the other's tally.
func TestCountsBelowZero(t *testing.T) {
	for _, scheduler := range []string{"wrr", "ovf"} {
		t.Run(scheduler, func(t *testing.T) {
			s := newBusyScene(t, busyCase{scheduler: scheduler}, 1<<30)
			s.tune("batch_rate", "0")

			for _, n := range []int{1, 2, 3, 4} {
				s.table.destConns.at(uint32(n)).Word = math.MaxUint64 - 5<<32 - 5
			}

			if _, served := s.connect(s.next()); !served {
				t.Error("no server takes a connection")
			}
		})
	}
}
