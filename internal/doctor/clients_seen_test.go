package doctor

import (
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

func TestClientsSeen(t *testing.T) {
	const seen, none, standby = status.ClientsSeen, status.ClientsNone, status.ClientsStandby
	type poll struct {
		second           int
		packets          uint64
		active, inactive uint32
		standby          int // of the two VIPs
		want             status.Clients
	}

	for name, polls := range map[string][]poll{
		"no packet":                   {{want: none}, {second: 1, want: none}},
		"a packet counts for a while": {{want: none}, {1, 1, 0, 0, 0, seen}, {300, 1, 1, 0, 0, seen}, {301, 1, 1, 0, 0, none}},
		"old counters":                {{packets: 9, want: none}, {second: 1, packets: 9, want: none}},
		"open at the start":           {{packets: 9, active: 1, want: seen}},
		"closed at the start":         {{packets: 9, inactive: 1, want: seen}},
		"synced connections":          {{active: 1, want: none}},
		"zeroed counters":             {{packets: 9, want: none}, {second: 1, want: none}, {second: 2, packets: 1, want: seen}},
		"a BACKUP takes over":         {{0, 9, 1, 0, 2, standby}, {1, 9, 1, 0, 0, none}},
		"a MASTER gives way":          {{0, 9, 1, 0, 0, seen}, {1, 10, 1, 0, 2, standby}},
		"MASTER of one VIP":           {{standby: 1, want: none}},
	} {
		var w clientWatch
		for _, p := range polls {
			f := &Facts{At: time.Unix(int64(p.second), 0), vips: map[netip.Addr]vipState{}}
			for i, text := range []string{"192.0.2.100:80", "192.0.2.101:80"} {
				s := lvs.ServiceState{Destinations: []lvs.Destination{{ActiveConns: p.active, InactConns: p.inactive}}}
				s.Addr = netip.MustParseAddrPort(text)
				s.Stats.InPkts = p.packets
				f.Services = append(f.Services, s)
				f.vips[s.Addr.Addr()] = vipState{standby: i < p.standby}
			}

			if _, got := w.update(f, nil); got != p.want {
				t.Errorf("%s, second %d: got %q, want %q", name, p.second, got, p.want)
			}
		}
	}

	if got := new(Facts).Clients(); got != "" {
		t.Errorf("without a service: got %q", got)
	}

	marked := &Facts{Director: Director{Services: make([]lvs.ServiceState, 1)}}
	marked.Services[0].Mark = 1
	if marked.Clients() != none {
		t.Errorf("a mark whose VIPs are unknown: got %q", marked.Clients())
	}
}
