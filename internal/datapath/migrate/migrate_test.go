package migrate

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
)

var (
	kinds     = []active.Kind{active.BPF, active.IPVS}
	errKilled = errors.New("killed")
	errFault  = errors.New("a fault")
)

// run moves the site. It returns errKilled if the fault panics.
func (s *site) run(ctx context.Context, to active.Kind) (r Result, err error) {
	defer func() {
		if p := recover(); p == errKilled {
			err = errKilled
		} else if p != nil {
			panic(p)
		}
	}()

	m := Move{Host: s, To: to, Access: []lvs.AccessRule{{Deny: true}}, Say: func(string) {}}
	return m.Run(ctx)
}

func TestMoves(t *testing.T) {
	s := newSite(t, active.IPVS)
	for _, to := range []active.Kind{active.BPF, active.IPVS, active.BPF} {
		r, err := s.run(t.Context(), to)
		if err != nil || r.On != to || r.Templates != 1 || r.Connections == 0 || r.Services[0].Verdict != Works {
			t.Fatalf("to %s: %+v, %v", to, r, err)
		}
		s.expectOn(to)
	}

	if len(s.paths[active.BPF].access) != 1 {
		t.Error("BPF lacks the access rule")
	}
}

// TestKilledAtEachStep also kills the way back from a data path that does not work.
func TestKilledAtEachStep(t *testing.T) {
	for _, to := range kinds {
		for _, then := range kinds {
			for _, broken := range []active.Kind{active.Auto, to} {
				t.Run(fmt.Sprintf("to %s, broken %q, then to %s", to, broken, then), func(t *testing.T) {
					for at := 1; ; at++ {
						s := newSite(t, Other(to))
						s.at = at
						s.fault = func() error { panic(errKilled) }
						s.broken = broken
						if _, err := s.run(t.Context(), to); err != errKilled {
							break
						}

						s.broken = active.Auto
						if s.journal == nil {
							s.expectOn(Other(to))
							continue
						}

						if _, err := s.run(t.Context(), then); err != nil {
							t.Fatalf("killed at call %d: %v", at, err)
						}

						s.expectOn(then)
					}
				})
			}
		}
	}
}

func TestFailureAtEachStep(t *testing.T) {
	for _, to := range kinds {
		for at := 1; ; at++ {
			s := newSite(t, Other(to))
			s.at = at
			s.fault = func() error { return errFault }

			r, err := s.run(t.Context(), to)
			if err == nil {
				break
			}
			if errors.Is(err, ErrUnfinished) {
				r, err = s.run(t.Context(), to)
			} else if errors.Is(err, errFault) && r.On == Other(to) {
				err = nil
			}
			if err != nil {
				t.Fatalf("to %s, with a fault at call %d: on %s, %v", to, at, r.On, err)
			}

			s.expectOn(r.On)
		}
	}
}

func TestGoesBack(t *testing.T) {
	for _, to := range kinds {
		s := newSite(t, Other(to))
		s.broken = to
		if r, err := s.run(t.Context(), to); !errors.Is(err, ErrStopped) || r.On != Other(to) {
			t.Fatalf("to a broken %s: on %s, %v", to, r.On, err)
		}
		s.expectOn(Other(to))

		ctx, cancel := context.WithCancel(t.Context())
		s.broken = active.Auto
		s.at = s.calls + 12
		s.fault = func() error {
			cancel()
			return nil
		}
		if _, err := s.run(ctx, to); !errors.Is(err, context.Canceled) {
			t.Fatalf("interrupted on the way to %s: %v", to, err)
		}
		s.expectOn(Other(to))
	}
}

func TestForeignTableStaysForeign(t *testing.T) {
	s := newSite(t, active.IPVS)

	// Nothing is recorded, and BPF is not loaded.
	s.current = active.BPF
	s.broken = active.BPF
	if _, err := s.run(t.Context(), active.BPF); !errors.Is(err, ErrStopped) || s.current != active.BPF {
		t.Fatalf("%v; recorded: %s", err, s.current)
	}

	s.broken = active.Auto
	if _, err := s.run(t.Context(), active.BPF); err != nil {
		t.Fatal(err)
	}

	s.expectOn(active.BPF)
}

func TestListingsSkipEntries(t *testing.T) {
	for _, to := range kinds {
		s := newSite(t, Other(to))
		s.skips = true
		if _, err := s.run(t.Context(), to); err != nil {
			t.Fatal(err)
		}
		s.expectOn(to)
	}
}

func TestNoTrafficProvesNothing(t *testing.T) {
	s := newSite(t, active.IPVS)
	s.quiet = true
	if r, err := s.run(t.Context(), active.BPF); err != nil || r.Services[0].Verdict != Unproven {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestVerdicts(t *testing.T) {
	for name, c := range map[string]struct {
		before, after Traffic
		want          Verdict
	}{
		"one handshake":                {Traffic{}, Traffic{TCP: true, Attempts: 1, Handshakes: 1}, Works},
		"only SYNs":                    {Traffic{}, Traffic{TCP: true, Attempts: 3, Packets: 9}, Stopped},
		"only SYNs, before too":        {Traffic{Attempts: 500, Packets: 900}, Traffic{TCP: true, Attempts: 500, Packets: 900}, Unproven},
		"nothing arrives":              {Traffic{Attempts: 10, Handshakes: 10}, Traffic{TCP: true}, Stopped},
		"a rare client stays away":     {Traffic{Attempts: 1, Handshakes: 1, Packets: 6}, Traffic{TCP: true}, Unproven},
		"downloads go on":              {Traffic{Packets: 9000}, Traffic{TCP: true, Packets: 8000, Open: 200}, Works},
		"downloads stall":              {Traffic{Packets: 9000}, Traffic{TCP: true, Packets: 800, Open: 200}, Stopped},
		"these may be repeats":         {Traffic{Packets: 1000}, Traffic{TCP: true, Packets: 1000, Replies: 900, Open: 200}, Unproven},
		"only INITs":                   {Traffic{}, Traffic{SCTP: true, Attempts: 3, Packets: 9}, Stopped},
		"associations go on":           {Traffic{Packets: 9000}, Traffic{SCTP: true, Packets: 8000, Open: 2}, Works},
		"SCTP's replies may be ABORTs": {Traffic{}, Traffic{SCTP: true, Attempts: 1, Packets: 1, Replies: 1}, Unproven},
		"UDP is answered":              {Traffic{}, Traffic{Packets: 1, Replies: 1}, Works},
		"UDP loses its answers":        {Traffic{Packets: 20, Replies: 20}, Traffic{Packets: 40}, Stopped},
		"UDP's answers go directly":    {Traffic{Packets: 9000}, Traffic{Attempts: 50, Packets: 9000}, Unproven},
	} {
		if got, why := verdictOf(c.before, c.after); got != c.want {
			t.Errorf("%s: %s (%s), want %s", name, got, why, c.want)
		}
	}
}

func TestHandshakes(t *testing.T) {
	sctp := web
	mark := lvs.ServiceKey{Mark: 7, Family: lvs.IPv4}
	sctp.Protocol = lvs.SCTP

	for name, row := range map[string]struct {
		service  lvs.ServiceKey
		protocol lvs.Protocol
		state    lvs.State
		want     Traffic
	}{
		"TCP, established":      {web, lvs.TCP, lvs.StateEstablished, Traffic{TCP: true, Handshakes: 1, Open: 1}},
		"TCP, refused":          {web, lvs.TCP, lvs.StateClose, Traffic{TCP: true, Open: 1}},
		"SCTP, established":     {sctp, lvs.SCTP, lvs.SCTPEstablished, Traffic{SCTP: true, Handshakes: 1, Open: 1}},
		"SCTP, shut down":       {sctp, lvs.SCTP, lvs.SCTPClosed, Traffic{SCTP: true, Handshakes: 1, Open: 1}},
		"SCTP, refused":         {sctp, lvs.SCTP, lvs.SCTPRejected, Traffic{SCTP: true, Open: 1}},
		"SCTP, unanswered":      {sctp, lvs.SCTP, lvs.SCTPInit, Traffic{SCTP: true, Open: 1}},
		"SCTP, idle beside TCP": {sctp, lvs.TCP, lvs.StateEstablished, Traffic{SCTP: true}},
		"SCTP by a mark":        {mark, lvs.SCTP, lvs.SCTPEstablished, Traffic{SCTP: true, Handshakes: 1, Open: 1}},
		"TCP by a mark":         {mark, lvs.TCP, lvs.StateSynRecv, Traffic{TCP: true, Open: 1}},
		"UDP by a mark":         {mark, lvs.UDP, lvs.StateEstablished, Traffic{Open: 1}},
	} {
		c := lvs.Connection{Protocol: row.protocol, Virtual: web.Addr, Destination: servers[0], State: row.state}
		services := []lvs.ServiceState{{Service: lvs.Service{ServiceKey: row.service}, Destinations: []lvs.Destination{{Addr: servers[0]}}}}
		if got := between(&sample{}, &sample{services, map[flow]lvs.Connection{flowOf(&c): c}})[row.service.String()]; got != row.want {
			t.Errorf("%s: got %+v, want %+v", name, got, row.want)
		}
	}
}

func TestTemplateFindsItsMark(t *testing.T) {
	pool := []lvs.Destination{{Addr: netip.AddrPortFrom(servers[0].Addr(), 0)}}
	x := indexOf([]lvs.ServiceState{
		{Service: lvs.Service{ServiceKey: lvs.ServiceKey{Mark: 1, Family: lvs.IPv4}}, Destinations: pool},
		{Service: lvs.Service{ServiceKey: lvs.ServiceKey{Mark: 258, Family: lvs.IPv4}}, Destinations: pool},
	})

	s, _ := x.find(&lvs.Connection{Virtual: netip.MustParseAddrPort("0.0.1.2:0"), Destination: pool[0].Addr, Template: true})
	if s == nil || s.Mark != 258 {
		t.Errorf("found %v", s)
	}
}

func TestJournalOfFormat1Opens(t *testing.T) {
	j, err := (&Machine{folder: "testdata"}).Journal()
	if err != nil || j.To != active.BPF || !j.Claimed || j.Tunes[sloppyTCP] != 1 || j.Before["TCP 192.0.2.100:80"].Handshakes != 12 {
		t.Errorf("%+v, %v", j, err)
	}
}
