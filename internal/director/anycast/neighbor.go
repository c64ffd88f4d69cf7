package anycast

import (
	"cmp"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/bgp"
	"github.com/drover-lvs/drover/internal/text/input"
)

// reopenDelay is the pause after a session could not be opened.
const reopenDelay = time.Second

// A neighbor is a router and the session with it.
type neighbor struct {
	status.BGPNeighbor
	config   *bgpconf.BGPNeighbor
	settings bgp.Settings // of the session
	session  session      // nil until it is open
	state    bgp.State
	openAt   time.Time
}

func (n *neighbor) close(restarting bool) {
	if n.session != nil {
		n.session.Close(restarting)
	}
	n.session = nil
	n.state = bgp.State{}
}

// takes reports whether the neighbor can get a route to the VIP at present.
func (n *neighbor) takes(vip netip.Addr) bool {
	hasFamily := vip.Is4() && n.state.IPv4 || vip.Is6() && n.state.IPv6
	return n.Up && n.config.Carries(vip) && hasFamily
}

// settingsOf reads a neighbor's password, and returns the settings of its session.
func settingsOf(c *bgpconf.BGP, n *bgpconf.BGPNeighbor) (s bgp.Settings, err error) {
	s = bgp.Settings{
		Neighbor:        n.Addr,
		LocalAS:         c.AS,
		RemoteAS:        n.AS,
		RouterID:        c.RouterID,
		Source:          n.Source,
		HoldTime:        n.HoldTime,
		TTL:             n.Multihop,
		IPv4:            n.Carries(netip.IPv4Unspecified()),
		IPv6:            n.Carries(netip.IPv6Unspecified()),
		GracefulRestart: c.GracefulRestart,
	}

	if n.PasswordFile == "" {
		return s, nil
	}

	if info, err := os.Stat(n.PasswordFile); err == nil && !info.Mode().IsRegular() { // a FIFO would block the part
		return s, fmt.Errorf("password_file %s: expected a regular file", n.PasswordFile)
	}

	if s.Password, err = input.ReadPassword(n.PasswordFile); err != nil {
		return s, fmt.Errorf("password_file: %w", err)
	}

	if s.Password == "" || len(s.Password) > bgp.MaxPassword || strings.ContainsAny(s.Password, "\r\n") {
		return s, fmt.Errorf("password_file %s: expected one line of 1 to %d bytes", n.PasswordFile, bgp.MaxPassword)
	}

	return s, nil
}

// setNeighbors closes the sessions that the configuration has removed or changed. A password that
// can't be read ends none.
func (p *Part) setNeighbors() {
	var unread []status.LeftOut
	defer func() { p.unread.Store(&unread) }()

	old := p.neighbors
	p.neighbors = map[netip.Addr]*neighbor{}
	for i := 0; p.config != nil && i < len(p.config.Neighbors); i++ {
		c := &p.config.Neighbors[i]
		n := cmp.Or(old[c.Addr.Addr()], &neighbor{BGPNeighbor: status.BGPNeighbor{
			Address: c.Addr.Addr(),
			Since:   time.Now(),
		}})

		n.config = c
		n.AS = c.AS
		n.BFD = c.BFD
		p.neighbors[n.Address] = n
		delete(old, n.Address)

		if n.session == nil {
			continue
		}

		settings, err := settingsOf(p.config, c)
		if err != nil {
			p.host.Log.Error("a BGP session keeps its password", "neighbor", n.Address, "error", err)
			settings.Password = n.settings.Password

			unread = append(unread, status.LeftOut{
				Where: fmt.Sprintf("%s:%d", p.config.At.File, p.config.At.Line),
				Reason: fmt.Sprintf("neighbor %s: %v: the session keeps its password until it is opened again",
					n.Address, err),
			})
		}

		if settings != n.settings {
			p.reset(n, "its settings have changed")
			n.Since = time.Now()
		}
	}

	for _, n := range old {
		n.close(false)
	}
}

// reset ends a session. The next reconcile opens another.
func (p *Part) reset(n *neighbor, reason string) {
	n.close(false)
	p.setState(n, bgp.State{Reason: reason})
}

// followNeighbors opens the missing sessions, and records the states of all. BFD only ends a
// session that is up: one that a router does not answer must not keep BGP from starting (RFC 5882,
// Section 4.1).
func (p *Part) followNeighbors(mayOpen bool) {
	lost := map[string]string{}
	p.bfdLost.Range(func(name, why any) bool {
		p.bfdLost.Delete(name)
		lost[name.(string)] = why.(string)
		return true
	})

	for _, n := range p.neighbors {
		if why, ok := lost[n.BFD]; ok && n.Up {
			p.reset(n, "BFD is down: "+why)
		}

		if n.session == nil && mayOpen && !time.Now().Before(n.openAt) {
			p.open(n)
		}
		if n.session != nil {
			p.setState(n, n.session.State())
		}
	}
}

func (p *Part) open(n *neighbor) {
	settings, err := settingsOf(p.config, n.config)
	var opened session
	if err == nil {
		opened, err = p.options.open(settings, p.notify)
	}
	if err != nil {
		n.Reason = err.Error()
		n.openAt = time.Now().Add(reopenDelay)
		return
	}

	n.session = opened
	n.settings = settings
}

func (p *Part) setState(n *neighbor, s bgp.State) {
	n.state = s
	n.Reason = cmp.Or(s.Reason, n.Reason, "connecting")
	if s.Up {
		n.Reason = ""
	}
	if s.Up == n.Up {
		return
	}

	n.Up = s.Up
	n.Since = time.Now()

	e := status.Event{
		Kind:     status.KindBGP,
		State:    "UP",
		Instance: n.Address.String(),
		Message:  fmt.Sprintf("BGP session with %s is up", n.Address),
	}

	if !n.Up {
		n.Falls++
		e.State = "DOWN"
		e.Message = fmt.Sprintf("BGP session with %s is down", n.Address)
		e.Reason = n.Reason
		e.Level = slog.LevelWarn
	}

	p.host.Emit(e)
}

// anyNeighbor reports whether f holds for a neighbor.
func (p *Part) anyNeighbor(f func(*neighbor) bool) bool {
	return slices.ContainsFunc(p.config.Neighbors, func(c bgpconf.BGPNeighbor) bool {
		return f(p.neighbors[c.Addr.Addr()])
	})
}
