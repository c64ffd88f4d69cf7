package drain

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A Target is a real server of a service, in the data path of the caller's network namespace.
type Target struct {
	Service lvs.ServiceKey
	Server  netip.AddrPort
}

// State says how far a server is drained.
type State struct {
	Draining   bool  `json:"draining"` // it gets no new connections, and persistent clients leave it
	Left       int   `json:"left"`     // connections that are still open
	Weight     int32 `json:"weight"`
	LastWeight int32 `json:"last_weight"` // its last weight above 0; 0 if it never had one
}

func (s Target) fail(err error) error {
	return fmt.Errorf("%s: server %s: %w", s.Service, s.Server, err)
}

// server returns one real server of a service, and the service's other servers.
func server(t active.Table, k lvs.ServiceKey, addr netip.AddrPort) (lvs.Destination, []lvs.Destination, error) {
	s, err := t.Service(k)
	if err != nil {
		return lvs.Destination{}, nil, fmt.Errorf("%s: %w", k, err)
	}

	i := slices.IndexFunc(s.Destinations, func(d lvs.Destination) bool { return d.Addr == addr })
	if i < 0 {
		return lvs.Destination{}, nil, fmt.Errorf("%s: server %s: %w", k, addr, lvs.ErrNoDestination)
	}

	return s.Destinations[i], slices.Delete(slices.Clone(s.Destinations), i, i+1), nil
}

// Stop sets the server's weight to 0 and marks it as draining. If it is the only server of its service that accepts
// connections, Stop changes nothing and returns ErrLast, unless last is true.
func (s Target) Stop(last bool) error {
	return active.With(true, func(t active.Table) error {
		d, others, err := server(t, s.Service, s.Server)
		if err != nil {
			return err
		}

		takes := func(d lvs.Destination) bool { return d.Weight > 0 }
		if takes(d) && !last && !slices.ContainsFunc(others, takes) {
			return s.fail(ErrLast)
		}

		d.Weight = 0
		d.Drain = true
		return t.EditDestination(s.Service, d)
	})
}

// Look returns the server's drain state: whether it is draining, its weights, and how many connections are still open.
func (s Target) Look() (state State, err error) {
	err = active.With(false, func(t active.Table) error {
		d, _, err := server(t, s.Service, s.Server)
		if err != nil {
			return err
		}

		state = State{Draining: d.Drain, Weight: d.Weight}
		if state.LastWeight, err = t.LastWeight(s.Service, s.Server); err != nil {
			return err
		}

		state.Left, err = t.CountOpen(s.Service, s.Server)
		return err
	})

	return state, err
}

// stillOpen returns the open connections of a draining server, or ErrWeightChanged if its weight is no longer 0.
func stillOpen(state State, err error) (int, error) {
	if err == nil && state.Weight != 0 {
		return 0, ErrWeightChanged
	}
	return state.Left, err
}

// SetWeight sets the server's weight, and ends a drain. If the expected current weight (from) is
// not nil and differs from the actual one, it changes nothing and returns ErrWeightChanged.
func (s Target) SetWeight(from *int32, to int32) error {
	return active.With(true, func(t active.Table) error {
		d, _, err := server(t, s.Service, s.Server)
		if err != nil {
			return err
		}
		if from != nil && d.Weight != *from {
			return s.fail(ErrWeightChanged)
		}

		d.Weight = to
		d.Drain = false
		return t.EditDestination(s.Service, d)
	})
}
