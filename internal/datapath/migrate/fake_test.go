package migrate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/ipvsadm"
)

var (
	web     = lvs.ServiceKey{Protocol: lvs.TCP, Addr: netip.MustParseAddrPort("192.0.2.100:80"), Family: lvs.IPv4}
	servers = []netip.AddrPort{netip.MustParseAddrPort("192.0.2.11:80"), netip.MustParseAddrPort("192.0.2.12:80"), netip.MustParseAddrPort("192.0.2.13:80")}
	// The regular is a persistent client with no open connection.
	regular = flow{lvs.TCP, netip.MustParseAddrPort("203.0.113.9:0"), web.Addr}
)

// A site is a Host with one service, and with clients that act before each of its calls. It models
// how packets pass BPF, ip_vs and the host, which resets a connection that neither of them knows.
type site struct {
	*testing.T
	current active.Kind
	paths   map[active.Kind]*path
	journal *Journal
	leases  bool
	clients []*client
	turn    int

	calls  int
	at     int          // the call at which fault runs
	fault  func() error // may panic
	broken active.Kind  // its servers' answers are lost
	quiet  bool         // no client sends
	skips  bool         // each listing of ip_vs lacks another entry
	lossy  bool         // ip_vs loses the next batch
}

type client struct {
	flow
	server netip.AddrPort
}

// A path is one data path and its Table. Changes of a transaction take effect at its commit.
type path struct {
	ipvsadm.Store
	site     *site
	loaded   bool
	standby  bool
	services []lvs.ServiceState
	staged   *[]lvs.ServiceState
	entries  map[flow]lvs.Connection
	tunes    map[string]int32
	access   []lvs.AccessRule
	stats    lvs.Stats
	listings int
}

func newSite(t *testing.T, on active.Kind) *site {
	s := &site{T: t, current: on, paths: map[active.Kind]*path{}, leases: on == active.BPF, lossy: true}
	for _, k := range []active.Kind{active.BPF, active.IPVS} {
		s.paths[k] = &path{site: s, entries: map[flow]lvs.Connection{}, tunes: map[string]int32{}, loaded: k == on || k == active.IPVS}
	}

	p := s.paths[on]
	p.services = []lvs.ServiceState{{Service: lvs.Service{ServiceKey: web, Scheduler: "rr"}}}
	for _, addr := range servers {
		p.services[0].Destinations = append(p.services[0].Destinations, lvs.Destination{Addr: addr, Weight: 1})
	}

	p.tunes[sloppyTCP] = 1
	p.entries[regular] = lvs.Connection{Protocol: lvs.TCP, Client: regular.client, Virtual: web.Addr, Destination: servers[1], Template: true, Expires: time.Minute}
	s.act()

	return s
}

func (s *site) call() error {
	s.act()
	s.calls++
	if s.calls == s.at {
		return s.fault()
	}
	return nil
}

// act has each client send a packet, and a new one send its SYN.
func (s *site) act() {
	if s.quiet {
		return
	}

	for _, c := range s.clients {
		s.send(c, false)
	}

	c := &client{flow: flow{lvs.TCP, netip.AddrPortFrom(netip.MustParseAddr("203.0.113.1"), uint16(1000+len(s.clients))), web.Addr}}
	s.clients = append(s.clients, c)
	s.send(c, true)
}

// send reports whether the packet has reached a server.
func (s *site) send(c *client, syn bool) bool {
	for _, k := range []active.Kind{active.BPF, active.IPVS} {
		p := s.paths[k]
		e, known := p.entries[c.flow]
		switch {
		case !p.loaded || p.standby:
			continue

		case known && len(p.services) == 0 && p.tunes[expireOrphans] == 0:
			return false

		case len(p.services) == 0:
			delete(p.entries, c.flow)
			continue

		case !known && !syn && p.tunes[sloppyTCP] == 0:
			continue

		case !known:
			if p.entries[regular].Destination != servers[1] {
				s.Fatalf("call %d: %s schedules without the template", s.calls, k)
			}

			s.turn++
			p.stats.Conns++
			e = lvs.Connection{Protocol: lvs.TCP, Client: c.client, Virtual: c.virtual, Destination: servers[s.turn%len(servers)], State: lvs.StateSynRecv, Expires: time.Minute}
			if !syn {
				s.Fatalf("call %d: %s schedules the open connection %s again", s.calls, k, c.client)
			}

			c.server = e.Destination

		case s.broken != k:
			e.State = lvs.StateEstablished
		}

		p.entries[c.flow] = e
		if e.Destination != c.server {
			s.Fatalf("call %d: %s sends %s to another server", s.calls, k, c.client)
		}

		return true
	}

	s.Fatalf("call %d: the host resets %s", s.calls, c.client)
	return false
}

// expectOn checks that one data path serves all clients, and that nothing else is left.
func (s *site) expectOn(k active.Kind) {
	s.Helper()

	p, other := s.paths[k], s.paths[Other(k)]
	if s.current != k || s.journal != nil || len(other.services) > 0 || p.standby || k == active.IPVS && (other.loaded || s.leases) {
		s.Fatalf("on %s, want only %s; journal %v, other %+v", s.current, k, s.journal, other)
	}
	if len(p.services) != 1 || !slices.EqualFunc(p.services[0].Destinations, servers, func(d lvs.Destination, a netip.AddrPort) bool { return d.Addr == a }) {
		s.Fatalf("%s has %+v", k, p.services)
	}
	if p.tunes[sloppyTCP] != 1 || p.tunes[expireOrphans] != 0 {
		s.Fatalf("%s has the tunes %v", k, p.tunes)
	}

	for _, c := range s.clients {
		if !s.send(c, false) {
			s.Fatalf("%s is stalled", c.client)
		}
	}
}

// do runs a change unless the call fails.
func (s *site) do(change func()) error {
	err := s.call()
	if err == nil {
		change()
	}
	return err
}

func (s *site) Current() active.Kind       { return s.current }
func (s *site) Switch(k active.Kind) error { return s.do(func() { s.current = k }) }
func (s *site) Forget() error              { return s.do(func() { s.current = active.BPF }) }
func (s *site) Load(k active.Kind) error   { return s.do(func() { s.paths[k].loaded = true }) }
func (s *site) EndLeases() error           { return s.do(func() { s.leases = false }) }
func (s *site) Journal() (*Journal, error) { return clone(s.journal), nil }
func (s *site) Record(j *Journal) error    { return s.do(func() { s.journal = clone(j) }) }

func clone(j *Journal) *Journal {
	if j == nil {
		return nil
	}
	copied := *j
	return &copied
}

func (s *site) Unload(k active.Kind) error {
	return s.do(func() {
		s.paths[k].services = nil
		if k == active.BPF {
			s.paths[k] = &path{site: s, entries: map[flow]lvs.Connection{}, tunes: map[string]int32{}}
		}
	})
}

func (s *site) Open(k active.Kind, _ bool) (Table, error) {
	if !s.paths[k].loaded {
		return nil, datapath.ErrNotLoaded
	}
	return s.paths[k], s.call()
}

func (s *site) Adopt(k active.Kind, all []lvs.SyncedConnection) error {
	return s.do(func() {
		for _, c := range all {
			if k == active.IPVS && s.lossy && !c.Template {
				continue
			}
			s.paths[k].entries[flow{c.Protocol, c.Client, c.Virtual}] = lvs.Connection{
				Protocol: c.Protocol, Client: c.Client, Virtual: c.Virtual, Destination: c.Destination, State: c.State, Template: c.Template, Expires: c.Timeout,
			}
		}

		s.lossy = s.lossy && (k != active.IPVS || s.current != active.IPVS)
	})
}

func (s *site) Sleep(ctx context.Context, _ time.Duration) error {
	for range fewAttempts {
		s.act()
	}
	return ctx.Err()
}

func (p *path) Close() error {
	p.staged = nil
	return nil
}

func (p *path) Begin() error {
	p.staged = &[]lvs.ServiceState{}
	return nil
}

func (p *path) Commit() error {
	return p.site.do(func() {
		p.services = *p.staged
		p.staged = nil
	})
}

func (p *path) Flush() error {
	if p.staged != nil {
		return nil
	}

	return p.site.do(func() {
		p.services = nil
		if p.tunes[expireOrphans] != 0 {
			clear(p.entries)
		}
	})
}

func (p *path) AddService(s lvs.Service) error {
	*p.staged = append(*p.staged, lvs.ServiceState{Service: s})
	return nil
}

func (p *path) AddDestination(_ lvs.ServiceKey, d lvs.Destination) error {
	s := &(*p.staged)[0]
	s.Destinations = slices.Insert(s.Destinations, 0, d)
	return nil
}

func (p *path) Services() ([]lvs.ServiceState, error) {
	all := slices.Clone(p.services)
	for i := range all {
		all[i].Stats = p.stats
	}
	return all, nil
}

func (p *path) Connections() ([]lvs.Connection, error) {
	all := slices.Collect(maps.Values(p.entries))
	p.listings++
	if p.site.skips && p == p.site.paths[active.IPVS] && len(all) > 8 {
		slices.SortFunc(all, func(a, b lvs.Connection) int { return a.Client.Compare(b.Client) })
		all = slices.Delete(all, p.listings%8, p.listings%8+1)
	}

	return all, p.site.call()
}

func (p *path) Tunes() []datapath.Tune {
	return tunes(map[string]int32{sloppyTCP: p.tunes[sloppyTCP], expireOrphans: p.tunes[expireOrphans]})
}

func (p *path) SetTunes(to ...datapath.Tune) error {
	return p.site.do(func() { maps.Copy(p.tunes, valuesOf(to)) })
}

func (p *path) SetVIPs(vips []datapath.VIP) error {
	return p.site.do(func() { p.standby = vips[0].Standby })
}

func (p *path) PrepareAccessRules(rules []lvs.AccessRule) (func() error, error) {
	return func() error { return p.site.do(func() { p.access = rules }) }, nil
}

func (*path) Timeouts() (lvs.Timeouts, error) { return lvs.DefaultTimeouts, nil }
func (*path) SetTimeouts(lvs.Timeouts) error  { return nil }
func (*path) SetMarks([]lvs.MarkRule) error   { return errors.ErrUnsupported }

func (*path) LastWeight(k lvs.ServiceKey, _ netip.AddrPort) (int32, error) {
	return 0, fmt.Errorf("%s has no drained server", k)
}
