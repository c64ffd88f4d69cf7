package pools

import (
	"errors"
	"net/netip"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

type fakeCounter struct {
	service      lvs.ServiceState
	open         int
	err, walkErr error
}

func (f *fakeCounter) Service(lvs.ServiceKey) (lvs.ServiceState, error) { return f.service, f.err }
func (f *fakeCounter) CountOpen(lvs.ServiceKey, netip.AddrPort) (int, error) {
	return f.open, f.walkErr
}

func TestLeaversInUse(t *testing.T) {
	broken := errors.New("broken")
	for _, row := range []struct {
		name             string
		protocol         lvs.Protocol
		servers          int
		active, inactive uint32
		counter          fakeCounter
		want             int // -1 for an error
	}{
		{"idle", lvs.TCP, 1, 0, 0, fakeCounter{open: 1}, 0},
		{"established", lvs.TCP, 1, 1, 0, fakeCounter{}, 1},
		{"closed", lvs.TCP, 1, 0, maxConnectionsToWalk - 1, fakeCounter{}, 0},
		{"half closed", lvs.TCP, 1, 0, 1, fakeCounter{open: 1}, 1},
		{"a UDP flow", lvs.UDP, 1, 0, 1, fakeCounter{}, 1},
		{"too many connections to walk", lvs.TCP, 1, 0, maxConnectionsToWalk, fakeCounter{}, 1},
		{"too many walks", lvs.TCP, maxWalks + 2, 0, 1, fakeCounter{}, 2},
		{"the walk fails", lvs.TCP, 1, 0, 1, fakeCounter{walkErr: broken}, 1},
		{"no service", lvs.TCP, 0, 0, 0, fakeCounter{err: lvs.ErrNoService}, 0},
		{"no table", lvs.TCP, 0, 0, 0, fakeCounter{err: broken}, -1},
	} {
		leaving := map[netip.AddrPort]netip.AddrPort{}
		to := &row.counter.service.Destinations
		*to = []lvs.Destination{{ActiveConns: 1}} // one that stays
		for i := range row.servers {
			at := netip.AddrPortFrom(netip.MustParseAddr("198.51.100.11"), uint16(1+i))
			leaving[at] = at
			*to = append(*to, lvs.Destination{Addr: at, ActiveConns: row.active, InactConns: row.inactive})
		}

		used, err := Leavers{{Protocol: row.protocol}: leaving}.InUse(&row.counter)
		if len(used) != max(row.want, 0) || (err != nil) != (row.want < 0) {
			t.Errorf("%s: got %v, %v; want %d", row.name, used, err, row.want)
		}
	}
}

func TestLeavingServerIsDrained(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		vs := virtual(1, 11, 12)
		listed := netip.MustParseAddrPort("198.51.100.12:0")
		vs.RealServers[0].Found = "web"

		rs := &vs.RealServers[1]
		rs.Found = "web"
		rs.Listed = listed
		rs.Leaving = true

		mark := lvs.ServiceKey{Mark: 7, Family: lvs.IPv4}
		vs.Group = "web"
		vs.Services = append(vs.Services, mark)
		rs.Destination.Forwarding = lvs.DirectRoute

		s := newScene(t, vs)
		s.run()
		defer s.end()

		_, err := s.director.Override(t.Context(), status.ServerQuery{RealServer: "198.51.100.12"}, status.Cause{}, func(o status.Override) status.Override {
			o.Weight = new(int32(5))
			return o
		})

		if d := s.table.services[0].Destinations; err != nil || len(d) != 2 {
			t.Fatalf("got %+v, %v", d, err)
		}

		for _, d := range s.table.services[0].Destinations {
			if leaves := d.Addr == rs.Destination.Addr; d.Drain != leaves || (d.Weight == 0) != leaves {
				t.Errorf("got %+v", d)
			}
		}

		want := Leavers{vs.Services[0]: {rs.Destination.Addr: listed}, mark: {listed: listed}}
		if diff := cmp.Diff(want, s.director.FoundLeavers("web"), cmp.Comparer(func(a, b netip.AddrPort) bool { return a == b })); diff != "" {
			t.Errorf("leavers (-want +got):\n%s", diff)
		}
		if other := s.director.FoundLeavers("other"); len(other) > 0 {
			t.Errorf("another block has %v", other)
		}
	})
}
