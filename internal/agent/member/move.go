package member

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A MoveRequest asks the agent of a machine that has lost its address to tell the cluster the new one.
type MoveRequest struct {
	Address  netip.Addr `json:"address,omitzero"`  // by default, the one that leads to the other machines
	Director netip.Addr `json:"director,omitzero"` // the new address of a director that has moved too
	Force    bool       `json:"force,omitempty"`   // without a quorum, recover the cluster on this director
}

// move returns the machine's address in the cluster. The machine keeps its identity, and gives up its seat in etcd.
func (p *part) move(ctx context.Context, request MoveRequest) (netip.Addr, error) {
	p.moving.Lock()
	defer p.moving.Unlock()

	s, err := cluster.Open(p.folder)
	if err != nil {
		return netip.Addr{}, control.Conflict("%v", err)
	}
	defer s.Close()

	m := newMember(p, s)
	old := s.Self().Address.Addr()

	if request.Director.IsValid() {
		err = retry(ctx, func() error { return m.findDirector(ctx, request.Director) }) // it may have moved a moment ago
	}

	switch {
	case err != nil:
	case s.CheckAddress() != nil:
		err = m.moveSelf(ctx, request)
	case request.Force:
		err = errors.New("this machine has not moved: if the cluster has no quorum, run drover cluster recover")
	case cmp.Or(request.Address, old) != old:
		err = fmt.Errorf("this machine still has %v: take that address away first", old)
	}

	if err != nil {
		return netip.Addr{}, control.Conflict("%v", err)
	}

	control.Did(ctx, "set its address in the cluster to %v", s.Self().Address.Addr())
	return s.Self().Address.Addr(), nil
}

// findDirector gets the roster from whichever director is at an address.
func (m *member) findDirector(ctx context.Context, at netip.Addr) (err error) {
	for _, d := range m.session.Roster().With(cluster.Director) {
		var roster []byte
		d.Address = netip.AddrPortFrom(at, d.Address.Port())
		err = callMember(ctx, m.session, d, "/v1/roster", []byte{}, &roster)
		if err == nil {
			return m.session.AcceptRoster(roster)
		}
	}

	return fmt.Errorf("no director answers at %v: %w; first run drover cluster move there", at, err)
}

func (m *member) moveSelf(ctx context.Context, request MoveRequest) error {
	_ = m.fetchRosters(ctx, m.session.Roster().Machines) // it has heard nothing since it lost its address
	self := m.session.Self()

	roster := m.session.Roster()
	to, err := chooseAddress(request.Address.Unmap(), self, roster)
	if err != nil {
		return err
	}

	if !self.Has(cluster.Director) {
		var signed []byte
		if err := callDirector(ctx, m.session, "/v1/move", to, &signed); err != nil {
			return fmt.Errorf("%w; if the director has moved too, add --director with its new address", err)
		}
		return m.session.AcceptRoster(signed)
	}

	if err := m.renew(ctx); err != nil { // etcd refuses an expired certificate
		return err
	}

	if err := m.moveMachine(ctx, self, to); !errors.Is(err, store.ErrUnavailable) || len(roster.Endpoints) > 0 {
		return err
	}

	others := slices.ContainsFunc(roster.Machines, func(o cluster.Machine) bool { return o.Voter && o.ID != self.ID })
	if others && !request.Force {
		return errors.New("the other voters have no quorum: start them, or if they have moved too, add --force on one director")
	}

	return m.moveAlone(context.WithoutCancel(ctx), to, others)
}

// chooseAddress checks the address that the operator has named, or returns the one that leads to a director.
func chooseAddress(named netip.Addr, self cluster.Machine, r cluster.Roster) (netip.Addr, error) {
	if !named.IsValid() {
		others := slices.DeleteFunc(slices.Concat(r.With(cluster.Director), r.Machines), func(o cluster.Machine) bool {
			return o.ID == self.ID
		})
		route, err := net.Dial("udp", append(others, self)[0].Address.String()) // it sends nothing
		if err != nil {
			return named, fmt.Errorf("%w: name the new address with --address, or that of a director with --director", err)
		}

		named = route.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()
		route.Close()
	}

	own, err := net.InterfaceAddrs()
	if err != nil {
		return named, err
	}
	if !named.IsGlobalUnicast() ||
		!slices.ContainsFunc(own, func(a net.Addr) bool { return strings.HasPrefix(a.String(), named.String()+"/") }) {
		return named, fmt.Errorf("%v: expected an --address of this machine that the others can reach", named)
	}

	return named, checkPorts(netip.AddrPortFrom(named, self.Address.Port()))
}

// moveAlone rebuilds etcd at the new address. The data of the only voter is complete, so only with
// other voters does it pause the cluster.
func (m *member) moveAlone(ctx context.Context, to netip.Addr, pause bool) error {
	err := retry(ctx, func() error {
		if m.elsewhere.Load() == nil {
			return errors.New("etcd has not stopped yet: try again")
		}
		return nil
	})

	self := m.session.Self()
	if err := cmp.Or(err, readdress(new(m.session.Roster()), self.ID, to)); err != nil {
		return err
	}

	self.Address = netip.AddrPortFrom(to, self.Address.Port())
	return m.rebuild(ctx, rebuilding{self: self, pause: pause})
}

// moveMachine records a member's new address, on a director.
func (m *member) moveMachine(ctx context.Context, which cluster.Machine, to netip.Addr) error {
	if m.answers(ctx, which) {
		return fmt.Errorf("%s still answers at %v, so this is a copy: run drover cluster leave --force, and join again",
			which.Name, which.Address.Addr())
	}

	move := func(r *cluster.Roster) error { return readdress(r, which.ID, to) }
	if _, err := m.session.ChangeRoster(ctx, move); err != nil {
		return err
	}

	m.host.Emit(daemon.Event{
		State:   "MOVED",
		Subject: which.Name,
		Message: fmt.Sprintf("%s has moved from %v to %v", which.Name, which.Address.Addr(), to),
	})

	return nil
}

func readdress(r *cluster.Roster, id string, to netip.Addr) error {
	for i, other := range r.Machines {
		switch {
		case other.ID == id:
			r.Machines[i].Address = netip.AddrPortFrom(to, other.Address.Port())
			r.Machines[i].Voter = false
		case other.Address.Addr() == to:
			return fmt.Errorf("%s has the address %v: move that machine first, if need be by way of a spare address",
				other.Name, to)
		}
	}

	return nil
}

// letMove moves the machine that asks, and returns the roster. A member can only take the address that it asks from.
func (m *member) letMove(ctx context.Context, cs tls.ConnectionState, to netip.Addr) ([]byte, error) {
	peer, err := m.session.Identify(cs)
	if err != nil {
		return nil, err
	}

	if from := sourceOf(ctx); from != to {
		return nil, fmt.Errorf("the request came from %v: expected that as the new address", from)
	}

	err = m.moveMachine(ctx, peer, to)
	return m.session.SignedRoster(), err
}

// callAbsent tells the machines that are away where this director is. They may know only its old address, and no voter.
func (m *member) callAbsent(ctx context.Context) error {
	self := m.session.Self()
	report := m.newest.Load()
	for _, row := range report.Members {
		other, ok := m.session.Roster().Find(row.ID)
		if ok && !row.Present && report.Quorum && self.Has(cluster.Director) {
			call, cancel := context.WithTimeout(ctx, rosterTimeout+time.Second)
			_ = callMember(call, m.session, other, "/v1/moved", self.Address, &control.None{}) // the census reports it
			cancel()
		}
	}

	return nil
}

// followDirector gets the roster from the director that asks, if that has another address than this machine knows.
func (m *member) followDirector(ctx context.Context, cs tls.ConnectionState, at netip.AddrPort) (control.None, error) {
	peer, err := m.session.Identify(cs)
	if err == nil && peer.Has(cluster.Director) && peer.Address != at {
		peer.Address = at
		err = m.fetchRosters(ctx, []cluster.Machine{peer})
	}
	return control.None{}, err
}
