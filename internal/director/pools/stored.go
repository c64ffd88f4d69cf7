package pools

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// storedState is the content of the state file. A later version may add fields, which this version
// preserves. A version that changes the meaning of a field must increase Version, and must keep the
// overrides readable in their present form.
type storedState struct {
	Version   int                    `json:"version"`
	Boot      string                 `json:"boot"`
	Namespace uint64                 `json:"namespace,omitempty"` // network namespace cookie; version 1 had it in the file name
	Checks    map[string]storedCheck `json:"checks"`              // by hash of the check's key
	Pools     map[string]pool.State  `json:"pools"`               // by virtual server name
	Servers   map[string][]string    `json:"servers"`
	Omega     []string               `json:"omega,omitempty"` // virtual servers that a stop notifies as down
	Managed   []managedService       `json:"managed"`
	Overrides []storedOverride       `json:"overrides"`
	Cleared   []storedOverride       `json:"cleared,omitempty"` // overrides that peers may not have cleared yet

	unknown unknownFields
}

const stateVersion = 1

type storedCheck struct {
	Up         bool      `json:"up"`
	HasRun     bool      `json:"has_run"`
	Failures   int       `json:"failures,omitempty"`
	Weight     int       `json:"weight,omitempty"`
	SetsWeight bool      `json:"sets_weight,omitempty"`
	Since      time.Time `json:"since,omitzero"`
	Reason     string    `json:"reason,omitempty"`
}

type managedService struct {
	Service lvs.ServiceKey    `json:"service"`
	Servers []destinationAddr `json:"servers"`
}

// A storedOverride is the JSON form of an override, in the state file and in messages to other directors.
type storedOverride struct {
	status.ServerID
	status.Override

	unknown unknownFields
}

// UnmarshalJSON decodes the state and preserves unknown fields.
func (s *storedState) UnmarshalJSON(b []byte) error {
	type plain storedState
	return unmarshalWithUnknown(b, (*plain)(s), &s.unknown)
}

// MarshalJSON encodes the state, including the preserved unknown fields.
func (s storedState) MarshalJSON() ([]byte, error) {
	type plain storedState
	return marshalWithUnknown(plain(s), s.unknown)
}

// UnmarshalJSON decodes the override and preserves unknown fields.
func (o *storedOverride) UnmarshalJSON(b []byte) error {
	type plain storedOverride
	return unmarshalWithUnknown(b, (*plain)(o), &o.unknown)
}

// MarshalJSON encodes the override, including the preserved unknown fields.
func (o storedOverride) MarshalJSON() ([]byte, error) {
	type plain storedOverride
	return marshalWithUnknown(plain(o), o.unknown)
}

// checkID returns a short ID for a check. The key itself is long, because it holds all of the check's settings.
func checkID(key checker.Key) string {
	sum := sha256.Sum256([]byte(key))
	return hex.EncodeToString(sum[:16])
}

// marshalState returns the current state as the JSON of the state file.
func (d *Director) marshalState() ([]byte, error) {
	stored := storedState{
		Version:   stateVersion,
		Boot:      d.options.Store.Boot,
		Namespace: d.options.Store.Namespace,
		unknown:   d.unknown,
		Checks:    map[string]storedCheck{},
		Pools:     map[string]pool.State{},
		Servers:   map[string][]string{},
		Overrides: []storedOverride{},
	}

	for key, s := range d.checkStates {
		stored.Checks[checkID(key)] = storedCheck{
			Up:         s.Up,
			HasRun:     s.HasRun,
			Failures:   s.Failures,
			Weight:     s.Weight,
			SetsWeight: s.Last.SetsWeight,
			Since:      s.Since,
			Reason:     s.Last.Reason,
		}
	}

	for _, p := range d.pools {
		stored.Pools[p.vs.Name] = p.state
		if p.vs.Omega {
			stored.Omega = append(stored.Omega, p.vs.Name)
		}

		for i := range p.vs.RealServers {
			stored.Servers[p.vs.Name] = append(stored.Servers[p.vs.Name], p.vs.RealServers[i].Name)
		}
	}

	for key, servers := range d.managed {
		stored.Managed = append(stored.Managed, managedService{key, servers})
	}

	for id, o := range d.overrides {
		if o.Empty() {
			stored.Cleared = append(stored.Cleared, storedOverride{id, o.Override, o.unknown})
		} else {
			stored.Overrides = append(stored.Overrides, storedOverride{id, o.Override, o.unknown})
		}
	}

	return json.Marshal(stored)
}

// restore loads the previous director's state. The first configuration then inherits from it, as it
// would from the old configuration in a reload.
func (d *Director) restore(stored storedState) {
	d.restored = stored
	d.unknown = stored.unknown

	for _, o := range slices.Concat(stored.Overrides, stored.Cleared) {
		d.overrides[o.ServerID] = overrideEntry{o.Override, o.unknown}
	}

	for _, m := range stored.Managed {
		d.managed[m.Service] = m.Servers
	}
}

// checkState returns the stored state of a check, and whether there is one.
func (s *storedState) checkState(key checker.Key) (checker.State, bool) {
	c, ok := s.Checks[checkID(key)]
	return checker.State{
		Up:       c.Up,
		HasRun:   c.HasRun,
		Failures: c.Failures,
		Weight:   c.Weight,
		Since:    c.Since,
		Last:     checker.Result{OK: c.Up, Reason: c.Reason, Weight: c.Weight, SetsWeight: c.SetsWeight},
	}, ok
}

// inheritStored copies the pool's quorum and server states from the state file, matching by name.
func (p *poolState) inheritStored(stored *storedState) {
	state, ok := stored.Pools[p.vs.Name]
	if !ok {
		return
	}

	p.state.Quorum = state.Quorum
	p.state.Sorry = state.Sorry && p.vs.Sorry != nil

	byName := map[string]pool.ServerState{}
	for i, name := range stored.Servers[p.vs.Name] {
		if i < len(state.Servers) {
			byName[name] = state.Servers[i]
		}
	}

	for i := range p.vs.RealServers {
		p.state.Servers[i] = byName[p.vs.RealServers[i].Name]
	}
}

// Clear removes the services that a stopped director left in the data path, and returns their
// number. Overrides and check results stay in the state file.
func Clear(s Store, open func() (Table, error)) (int, error) {
	stored, _, err := s.read(nil)
	if err != nil || len(stored.Managed) == 0 {
		return 0, err
	}

	gone := map[lvs.ServiceKey][]destinationAddr{}
	for _, m := range stored.Managed {
		gone[m.Service] = m.Servers
	}

	if err := removeAll(open, gone); err != nil {
		return 0, err
	}

	stored.Managed = nil
	stored.Pools = nil
	stored.Servers = nil

	text, err := json.Marshal(stored)
	if err != nil {
		return len(gone), err
	}

	return len(gone), s.write(text)
}
