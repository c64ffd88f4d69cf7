package doctor

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// dropping returns a second's traffic: a client's two new connections are dropped, and those of the last second are
// dropped again if it repeats its packets. As many connections of another client as served says get through.
func dropping(counter string, client byte, repeats bool, served int) func(*site) {
	var incidents []Incident
	port := uint16(1024)

	return func(s *site) {
		sampling(served, func(int) (exchange, byte) { return isServed, 99 })(s)
		first := port
		if repeats {
			first -= 2
		}

		for port += 2; first < port; first++ {
			from := netip.AddrPortFrom(netip.AddrFrom4([4]byte{203, 0, 113, client}), first)
			i := Incident{At: time.Now(), Counter: counter, Protocol: s.Services[0].Protocol, From: from, To: vip}
			if counter == "no_route" { // for a reply
				i.From = s.Services[0].Destinations[0].Addr
				i.To = from
				i.Server = s.Services[0].Destinations[0].Addr
			}

			incidents = append(incidents, i)
		}

		s.IncidentCount = uint64(len(incidents))
		s.Incidents = func() ([]Incident, error) { return incidents, nil }
	}
}

func TestDrops(t *testing.T) {
	const regular, unknown = 10, 66
	udp := func(s *site) { s.Services[0].Protocol = lvs.UDP }
	for _, row := range []struct {
		name    string
		setUp   func(*site)
		traffic func(*site)
		seconds time.Duration
		want    string
	}{
		{"all are denied", idle, dropping("access", regular, true, 0), 8, "critical access_denies director1"},
		{"for a moment", idle, dropping("access", regular, true, 0), 3, ""},
		{"only new clients come", idle, dropping("access", unknown, true, 0), 8, ""},
		{"no client has ever come", func(s *site) { s.neverServed = true }, dropping("access", unknown, true, 0), 8, "notice only_denied_clients director1"},
		{"all are denied for long", idle, dropping("access", regular, true, 0), 125, "critical access_denies director1"},
		{"a scan", idle, dropping("access", unknown, false, 0), 8, ""},
		{"a new client beside clients", idle, dropping("access", unknown, true, 1), 8, ""},
		{"a regular beside clients", idle, dropping("access", regular, true, 3), 8, "warning access_denies director1"},
		{"a regular beside many", idle, dropping("access", regular, true, 12), 8, ""},
		{"an old ban", idle, dropping("access", regular, true, 3), 125, ""},
		{"the limit", idle, dropping("limit", regular, true, 3), 8, "warning limit_denies director1"},
		{"no route back", idle, dropping("no_route", regular, true, 0), 8, "critical director_drops director1"},
		{"a full table", idle, dropping("table_full", unknown, true, 3), 8, "warning director_drops director1"},
		{"a full table in a flood", idle, dropping("table_full", unknown, false, 3), 8, ""},
		{"another counter", idle, dropping("await", regular, true, 0), 8, ""},
		{"no server accepts", idle, dropping("unreachable", regular, false, 3), 8, "critical no_server_accepts director1"},
		{"all UDP is denied", udp, dropping("access", unknown, true, 0), 10, "warning access_denies director1"},
		{"some UDP is denied", udp, dropping("access", unknown, true, 1), 8, ""},
		{"standby", func(s *site) { dropVIP(s); s.Standby = []netip.Addr{vip.Addr()} }, dropping("access", regular, true, 0), 8, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := dr()
			row.setUp(s)

			w := s.watch()
			switch {
			case s.Services[0].Protocol == lvs.UDP: // only its traffic shows that it had clients
				run(t, w, s, sampling(3, always(isServed)), 15*time.Second, false)
			case !s.neverServed:
				run(t, w, s, sampling(3, always(isServed)), 3*time.Second, false)
			}

			run(t, w, s, row.traffic, row.seconds*time.Second, false)
			if got := outline(t, w); got != row.want {
				t.Errorf("%s: got %q, want %q", row.name, got, row.want)
			}
			if _, last := run(t, w, s, sampling(3, always(isServed)), 4*time.Second, false); last != nil {
				t.Errorf("%s: got %q after the drops have ended", row.name, last)
			}
		})
	}
}

func TestDropsOfFewClientsDontFlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := dr()
		w := s.watch()
		refuses := dropping("unreachable", 10, false, 0)

		run(t, w, s, sampling(3, always(isServed)), 3*time.Second, false)
		run(t, w, s, refuses, 8*time.Second, false)

		for range 5 {
			run(t, w, s, idle, recently+time.Second, false)
			run(t, w, s, refuses, time.Second, false)
			if got := outline(t, w); got != "critical no_server_accepts director1" {
				t.Fatalf("got %q while clients are refused", got)
			}
		}

		if _, last := run(t, w, s, sampling(3, always(isServed)), 4*time.Second, false); last != nil {
			t.Errorf("got %q after the drops have ended", last)
		}
	})
}

// TestDropsNearTheThresholdDontFlap has a share of drops that falls from above a fifth to below it, and then far below.
func TestDropsNearTheThresholdDontFlap(t *testing.T) {
	for counter, want := range map[string]string{
		"limit":      "warning limit_denies director1",
		"table_full": "critical director_drops director1",
	} {
		synctest.Test(t, func(t *testing.T) {
			s := dr()
			w := s.watch()
			drops := dropping(counter, 10, true, 0)
			beside := func(served int) func(*site) {
				return func(s *site) {
					sampling(served, func(int) (exchange, byte) { return isServed, 99 })(s)
					drops(s)
				}
			}

			run(t, w, s, sampling(3, always(isServed)), 3*time.Second, false)
			run(t, w, s, beside(3), 5*time.Second, false)
			run(t, w, s, beside(13), 5*time.Second, false)
			if got := outline(t, w); got != want {
				t.Errorf("%s: got %q, want %q", counter, got, want)
			}

			run(t, w, s, beside(60), 4*time.Second, false)
			if got := outline(t, w); got != "" {
				t.Errorf("%s: got %q, although few clients are dropped", counter, got)
			}
		})
	}
}

func TestEmptyPoolIsNotBlamedOnTheScheduler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := dr()
		w := s.watch()
		setWeights := func(weight int32) {
			for i := range s.Services[0].Destinations {
				s.Services[0].Destinations[i].Weight = weight
			}
		}

		run(t, w, s, sampling(3, always(isServed)), 3*time.Second, false)
		setWeights(0)
		run(t, w, s, dropping("unreachable", 10, false, 0), 8*time.Second, false)
		if got := outline(t, w); got != "critical no_server director1" {
			t.Errorf("got %q while the pool is empty", got)
		}

		setWeights(1)
		run(t, w, s, idle, 4*time.Second, false)
		if got := outline(t, w); got != "" {
			t.Errorf("got %q after its servers have returned", got)
		}
	})
}

func TestExpiredConnections(t *testing.T) {
	for name, row := range map[string]struct {
		exchange exchange
		closes   bool
		want     string
	}{
		"it goes on":       {isServed, false, "warning connections_expire director1"},
		"it only closes":   {isServed, true, ""},
		"it had closed":    {sides(request(300, fin), unseen), false, ""},
		"the server had":   {sides(request(300), answer("200", rst)), false, ""},
		"it never came in": {isForged, false, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := dr()
			var incidents []Incident
			s.Incidents = func() ([]Incident, error) { return incidents, nil }

			w := s.watch()
			run(t, w, s, func(s *site) {
				sampling(1, always(row.exchange))(s)
				c := &s.samples[len(s.samples)-1]
				c.Client = netip.AddrPortFrom(c.Client.Addr(), uint16(len(s.samples)))
				incidents = append(incidents, Incident{At: time.Now(), Counter: "no_connection", Protocol: lvs.TCP, From: c.Client, To: vip, Closes: row.closes})
			}, 6*time.Second, false)

			if got := outline(t, w); got != row.want {
				t.Errorf("%s: got %q, want %q", name, got, row.want)
			}
		})
	}
}

func TestUDPPassesUnlessAWatchSawItStop(t *testing.T) {
	s := dr()
	since := time.Now()
	s.Services[0].Protocol = lvs.UDP

	f := &Facts{Director: s.Director, Host: s.host}
	f.derive()

	for past, want := range map[*arrivals]int{nil: 1, {last: since}: 0, {last: since.Add(3 * time.Second)}: 1} {
		f.arrivals = map[string]*arrivals{s.Services[0].ServiceKey.String(): past}
		if got := f.passedSince(f.servers[0], since); got != want {
			t.Errorf("after %+v: got %d, want %d", past, got, want)
		}
	}
}
