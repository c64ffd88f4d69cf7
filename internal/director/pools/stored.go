package pools

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"time"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// storedState is the content of the state file. A later version may add fields, which this one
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
	Cleared   []storedOverride       `json:"cleared,omitempty"` // cleared overrides, which peers may still have to learn of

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
func (k *storedState) UnmarshalJSON(b []byte) error {
	type plain storedState
	return unmarshalWithUnknown(b, (*plain)(k), &k.unknown)
}

// MarshalJSON encodes the state, including the preserved unknown fields.
func (k storedState) MarshalJSON() ([]byte, error) {
	type plain storedState
	return marshalWithUnknown(plain(k), k.unknown)
}

// UnmarshalJSON decodes the override and preserves unknown fields.
func (w *storedOverride) UnmarshalJSON(b []byte) error {
	type plain storedOverride
	return unmarshalWithUnknown(b, (*plain)(w), &w.unknown)
}

// MarshalJSON encodes the override, including the preserved unknown fields.
func (w storedOverride) MarshalJSON() ([]byte, error) {
	type plain storedOverride
	return marshalWithUnknown(plain(w), w.unknown)
}

// hash returns a short ID for a check. The key itself is long, because it holds all of the check's settings.
func hash(key checker.Key) string {
	sum := sha256.Sum256([]byte(key))
	return hex.EncodeToString(sum[:16])
}

// marshalState returns the current state as the JSON of the state file.
func (d *Director) marshalState() ([]byte, error) {
	k := storedState{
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
		k.Checks[hash(key)] = storedCheck{s.Up, s.HasRun, s.Failures, s.Weight, s.Last.SetsWeight, s.Since, s.Last.Reason}
	}

	for _, p := range d.pools {
		k.Pools[p.vs.Name] = p.state
		if p.vs.Omega {
			k.Omega = append(k.Omega, p.vs.Name)
		}

		for i := range p.vs.RealServers {
			k.Servers[p.vs.Name] = append(k.Servers[p.vs.Name], p.vs.RealServers[i].Name)
		}
	}

	for key, servers := range d.managed {
		k.Managed = append(k.Managed, managedService{key, servers})
	}

	for id, w := range d.overrides {
		if w.Empty() {
			k.Cleared = append(k.Cleared, storedOverride{id, w.Override, w.unknown})
		} else {
			k.Overrides = append(k.Overrides, storedOverride{id, w.Override, w.unknown})
		}
	}

	return json.Marshal(k)
}

// restore loads the previous director's state. The first configuration then inherits from it, as it
// would from the old one in a reload.
func (d *Director) restore(k storedState) {
	d.restored = k
	d.unknown = k.unknown

	for _, list := range [][]storedOverride{k.Overrides, k.Cleared} {
		for _, w := range list {
			d.overrides[w.ServerID] = overrideEntry{w.Override, w.unknown}
		}
	}

	for _, m := range k.Managed {
		d.managed[m.Service] = m.Servers
	}
}

// checkState returns the stored state of a check, and whether there is one.
func (k *storedState) checkState(key checker.Key) (checker.State, bool) {
	c, ok := k.Checks[hash(key)]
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
func (p *poolState) inheritStored(k *storedState) {
	state, ok := k.Pools[p.vs.Name]
	if !ok {
		return
	}

	p.state.Quorum = state.Quorum
	p.state.Sorry = state.Sorry && p.vs.Sorry != nil

	standing := map[string]pool.ServerState{}
	for i, name := range k.Servers[p.vs.Name] {
		if i < len(state.Servers) {
			standing[name] = state.Servers[i]
		}
	}

	for i := range p.vs.RealServers {
		p.state.Servers[i] = standing[p.vs.RealServers[i].Name]
	}
}

// Clear removes the services that a stopped director left in the data path, and returns their
// number. Overrides and check results stay in the state file.
func Clear(s Store, open func() (Table, error)) (int, error) {
	k, _, err := s.read(nil)
	if err != nil || len(k.Managed) == 0 {
		return 0, err
	}

	gone := map[lvs.ServiceKey][]destinationAddr{}
	for _, m := range k.Managed {
		gone[m.Service] = m.Servers
	}

	if err := removeAll(open, gone); err != nil {
		return 0, err
	}

	k.Managed = nil
	k.Pools = nil
	k.Servers = nil

	text, err := json.Marshal(k)
	if err != nil {
		return len(gone), err
	}

	return len(gone), s.write(text)
}
