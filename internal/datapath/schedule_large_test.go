package datapath

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/schedule"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// farApart sets a weight for a few servers only: at the ends of groups and of the list, and where
// mh's share of it begins.
func farApart(position int) int32 {
	return map[int]int32{127: 1, 1024: 2, 4098: 1, 4099: 3, 6015: 2, 8191: 4}[position]
}

// TestScheduleOfMostServers: each scheduler reaches all of the longest list, and picks as its model does.
func TestScheduleOfMostServers(t *testing.T) {
	scheduleLarge(t, maxServers, farApart, 0, 14)
}

func TestSlowScheduleOfMostServers(t *testing.T) {
	tier.Slow(t)

	mixed := func(position int) int32 { return int32(position * 7 % 23) }
	for _, row := range []struct {
		name    string
		servers int
		weight  func(position int) int32
		upper   uint32
	}{
		{"all weights", maxServers, mixed, 0},
		{"thresholds", maxServers, farApart, 8},
		{"one weight", maxServers, func(position int) int32 { return int32(position / (maxServers - 1)) }, 0},
		{"a short last group", 1025, mixed, 1},
	} {
		t.Run(row.name, func(t *testing.T) { scheduleLarge(t, row.servers, row.weight, row.upper, 100) })
	}
}

// scheduleLarge compares each scheduler with its model, for that many connections.
func scheduleLarge(t *testing.T, servers int, weight func(position int) int32, upper uint32, connections int) {
	r := newRig(t, 1<<12)
	w := serviceTwin(r, t, lvs.Service{ServiceKey: ruleKey, Scheduler: "fo", Flags: lvs.SchedFlag1 | lvs.SchedFlag2})
	must.NoError(t, r.table.Begin())

	for n := range servers {
		s := schedule.Server{Addr: w.address(n)}.Reweigh(weight(servers - 1 - n))
		must.NoError(t, r.table.AddDestination(ruleKey, lvs.Destination{Addr: s.Addr, Weight: s.Weight, Forwarding: lvs.Masquerade, Upper: upper}))
		w.servers = append(w.servers, s)
	}

	must.NoError(t, r.table.Commit())
	slices.Reverse(w.servers)
	_, service, err := r.table.find(ruleKey)
	must.NoError(t, err)

	list := r.table.list(service.Block)
	w.countless = true // a listing for each connection would take too long

	for _, name := range schedule.Names() {
		w.reschedule(t, name)

		for i := range connections {
			for at, e := range list {
				s := &w.servers[at]
				conns := r.table.connCounts(e.slot())
				s.Active = conns.Active
				s.Inactive = conns.Inactive
				s.Overloaded = r.table.destConns.at(e.slot()).Word&connsOverload != 0
			}

			w.open = nil
			w.connect(t, netip.AddrFrom4([4]byte{203, 0, 113, byte(i * 31)}))
			if i%3 != 0 && len(w.open) > 0 {
				w.establish(w.open[0])
			}
		}

		r.expireAll()
	}
}
