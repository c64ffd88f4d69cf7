package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/cluster/signed"
)

// rosterName is the document that holds the roster.
const rosterName = "roster"

// maxMachines keeps the roster well below the size of a document.
const maxMachines = 1000

// A Roster says who is in the cluster. It is a document, so only directors change it.
type Roster struct {
	Serial      int64        `json:"-"`
	Machines    []Machine    `json:"machines"`
	Revoked     []string     `json:"revoked,omitempty"`     // the IDs of former members
	Endpoints   []string     `json:"endpoints,omitempty"`   // the user's own etcd, as HOST:PORT
	Paused      bool         `json:"paused,omitempty"`      // no automatic failover
	Voters      int          `json:"voters,omitempty"`      // how many voters the operator asked for
	Generation  int          `json:"generation,omitempty"`  // grows when etcd is rebuilt
	Invitations []Invitation `json:"invitations,omitempty"` // the records of join tokens
	// Vouched has, by name, the hashes of the documents that former directors signed before their removal.
	Vouched     map[string]string `json:"vouched,omitempty"`
	Authorities Authorities       `json:"authorities,omitzero"`

	Unknown map[string]json.RawMessage `json:"-"` // fields that a newer Drover wrote
}

// Find returns the machine with this ID or, failing that, this name.
func (r Roster) Find(idOrName string) (Machine, bool) {
	if m, ok := r.byID(idOrName); ok {
		return m, true
	}
	return r.first(func(m Machine) bool { return strings.EqualFold(m.Name, idOrName) })
}

func (r Roster) byID(id string) (Machine, bool) {
	return r.first(func(m Machine) bool { return m.ID == id })
}

func (r Roster) first(match func(Machine) bool) (Machine, bool) {
	if i := slices.IndexFunc(r.Machines, match); i >= 0 {
		return r.Machines[i], true
	}
	return Machine{}, false
}

// With returns the machines that have any of the roles.
func (r Roster) With(roles ...Role) []Machine {
	return slices.DeleteFunc(slices.Clone(r.Machines), func(m Machine) bool {
		return !slices.ContainsFunc(roles, m.Has)
	})
}

// Remove takes a machine out for good, with the tokens that it made.
func (r *Roster) Remove(id string) {
	r.Machines = slices.DeleteFunc(r.Machines, func(m Machine) bool { return m.ID == id })
	r.Invitations = slices.DeleteFunc(r.Invitations, func(i Invitation) bool { return i.By == id })
	if !slices.Contains(r.Revoked, id) {
		r.Revoked = append(r.Revoked, id)
	}
}

// member returns the machine with this ID, or ErrRevoked or ErrStranger.
func (r Roster) member(id string) (Machine, error) {
	if m, ok := r.byID(id); ok {
		return m, nil
	}

	if slices.Contains(r.Revoked, id) {
		return Machine{}, fmt.Errorf("%s: %w", id, ErrRevoked)
	}

	return Machine{}, ErrStranger
}

func (r Roster) directors() signed.Directors {
	directors := signed.Directors{}
	for _, m := range r.With(Director) {
		directors[m.ID] = m.SigningKey
	}
	return directors
}

// authorizes reports whether a director has signed v, or the roster vouches for it.
func (r Roster) authorizes(v signed.Version) bool {
	return r.Vouched[v.Name] == v.Hash || v.SignedBy(r.directors()[v.By])
}

func (r Roster) clone() Roster {
	r.Machines = slices.Clone(r.Machines)
	r.Invitations = slices.Clone(r.Invitations)
	r.Revoked = slices.Clone(r.Revoked)
	r.Endpoints = slices.Clone(r.Endpoints)
	r.Vouched = maps.Clone(r.Vouched)

	for i := range r.Machines {
		r.Machines[i].Roles = slices.Clone(r.Machines[i].Roles)
	}

	return r
}

// revokeAndCheck revokes the machines that r has dropped since old, and checks that r may follow old.
func (r *Roster) revokeAndCheck(old Roster) error {
	for _, id := range slices.Concat(old.Revoked, r.Revoked) {
		r.Remove(id)
	}

	for _, was := range old.Machines {
		switch m, stays := r.byID(was.ID); {
		case !stays:
			r.Remove(was.ID)
		case was.Has(Director) && !m.Has(Director):
			return fmt.Errorf("%s knows the directors' secrets: remove it, and join it again in its new role", m.Name)
		}
	}

	if len(r.With(Director)) == 0 {
		return errors.New("the cluster needs a director: join another one first")
	}
	if len(r.Machines) > maxMachines {
		return fmt.Errorf("a cluster has at most %d machines", maxMachines)
	}

	for i, m := range r.Machines {
		if was, _ := old.byID(m.ID); was.ID != "" && was.Name == m.Name && was.Address == m.Address {
			continue
		}

		if err := m.check(); err != nil {
			return err
		}

		for j, other := range r.Machines {
			if i == j {
				continue
			}

			sameName := m.ID == other.ID || strings.EqualFold(m.Name, other.Name)
			if sameName || m.Address == other.Address || m.SigningKey.Equal(other.SigningKey) {
				return fmt.Errorf("%s has the name, address or key of %s (%s)", m.Name, other.Name, other.ID)
			}
		}
	}

	return nil
}

// MarshalJSON includes the unknown fields.
func (r Roster) MarshalJSON() ([]byte, error) {
	type plain Roster
	return marshalWith(plain(r), r.Unknown)
}

// UnmarshalJSON keeps the unknown fields.
func (r *Roster) UnmarshalJSON(data []byte) error {
	type plain Roster
	return unmarshalWith(data, (*plain)(r), &r.Unknown)
}
