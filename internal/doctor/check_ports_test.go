package doctor

import (
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

func fullNATFacts(services int, local ...netip.Addr) *Facts {
	f := &Facts{Director: Director{LocalPorts: 600}}
	for range services {
		s := &server{path: path{lvs.TCP, vip, netip.MustParseAddrPort("198.51.100.11:80"), lvs.FullNAT}, service: &lvs.ServiceState{}, history: &history{}}
		s.service.Local = lvs.NewLocalAddresses(local...)
		f.servers = append(f.servers, s)
	}

	return f
}

func TestPortReuse(t *testing.T) {
	t.Parallel()

	perSecond := func(n uint64) func(uint64) uint64 { return func(s uint64) uint64 { return 5000 + n*s } }
	a := netip.MustParseAddr("198.51.100.200")
	b := netip.MustParseAddr("198.51.100.201")
	apart, udp := fullNATFacts(2, a), fullNATFacts(1)
	apart.servers[1].service.Local = lvs.NewLocalAddresses(b)
	udp.servers[0].protocol = lvs.UDP

	for name, row := range map[string]struct {
		*Facts
		conns func(second uint64) uint64
		want  int
	}{
		"just enough":          {fullNATFacts(1), perSecond(10), 0},
		"too many":             {fullNATFacts(1), perSecond(11), 1},
		"two addresses":        {fullNATFacts(1, a, b), perSecond(20), 0},
		"two services":         {fullNATFacts(2, a), perSecond(6), 1},
		"each has its address": {apart, perSecond(6), 0},
		"UDP":                  {udp, perSecond(11), 0},
		"a recent burst":       {fullNATFacts(1), func(s uint64) uint64 { return min(s/41, 1) * 601 }, 1},
		"an old burst":         {fullNATFacts(1), func(s uint64) uint64 { return min(s/40, 1) * 601 }, 0},
		"zeroed counters":      {fullNATFacts(1), func(s uint64) uint64 { return s % 90 }, 0},
	} {
		for second := range uint64(101) {
			for _, s := range row.servers {
				s.dest.Stats.Conns = row.conns(second)
				s.countConnections(time.Unix(int64(second), 0))
			}
		}

		if got := checkPortReuse(row.Facts); len(got) != row.want {
			t.Errorf("%s: got %v, want %d problems", name, got, row.want)
		}
	}
}

func TestPortReuseInOneLook(t *testing.T) {
	t.Parallel()

	for stats, want := range map[lvs.Stats]int{{Conns: 601, Rate: lvs.Rate{CPS: 11}}: 1, {Conns: 600, Rate: lvs.Rate{CPS: 11}}: 0, {Conns: 601, Rate: lvs.Rate{CPS: 10}}: 0} {
		f := fullNATFacts(1)
		f.servers[0].dest.Stats = stats
		if len(checkPortReuse(f)) != want {
			t.Errorf("%+v: want %d problems", stats, want)
		}
	}
}

func TestAnnouncedServiceTranslates(t *testing.T) {
	t.Parallel()

	for method, want := range map[lvs.Forwarding]int{lvs.FullNAT: 0, lvs.Masquerade: 1, lvs.DirectRoute: 0, lvs.Tunnel: 0} {
		plain := lvs.ServiceState{Destinations: []lvs.Destination{{Forwarding: method}, {Forwarding: lvs.DirectRoute}}}
		announced := plain
		announced.Flags = lvs.ECMP
		if got := checkAnnouncedMethods(&Facts{Director: Director{Services: []lvs.ServiceState{plain, announced}}}); len(got) != want {
			t.Errorf("%v: got %v, want %d problems", method, got, want)
		}
	}
}
