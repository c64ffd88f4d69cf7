// Package cluster gives a machine its identity in a cluster, and a session on the cluster's shared state.
//
// A voter may be a web server, so the store has no authority. Directors sign documents, each machine signs its own
// statements, and every member keeps the newest documents on disk. See docs/design/cluster.md.
package cluster

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A Role says what a machine does, and so what it may sign and read.
type Role string

// The roles. A machine may have several.
const (
	Director Role = "director"
	Server   Role = "server"   // a real server: web and files
	Database Role = "database" // a server that also has the database's account and the backups' key
	Witness  Role = "witness"  // only votes
	Proxy    Role = "proxy"
)

var allRoles = []Role{Director, Server, Database, Witness, Proxy}

// ParseRoles parses a list such as "director,server".
func ParseRoles(list string) ([]Role, error) {
	var roles []Role
	for word := range strings.SplitSeq(list, ",") {
		if role := Role(strings.TrimSpace(word)); !slices.Contains(roles, role) {
			roles = append(roles, role)
		}
	}

	if err := checkRoles(roles); err != nil {
		return nil, err
	}

	return roles, nil
}

func checkRoles(roles []Role) error {
	const expected = "expected director, server, database, witness or proxy"
	if len(roles) == 0 {
		return errors.New("no role: " + expected)
	}

	for _, role := range roles {
		if !slices.Contains(allRoles, role) {
			return fmt.Errorf("role %.40q: %s", role, expected)
		}
	}

	return nil
}

// A Machine is a member of the cluster. Its ID and keys never change; its name is a label.
type Machine struct {
	ID            string            `json:"id"`
	Name          string            `json:"name"`
	Address       netip.AddrPort    `json:"address"` // of the cluster port
	Roles         []Role            `json:"roles"`
	Voter         bool              `json:"voter,omitempty"`
	Joined        time.Time         `json:"joined"`
	SigningKey    ed25519.PublicKey `json:"signing_key"`    // also the key of its certificate
	EncryptionKey string            `json:"encryption_key"` // an age recipient

	Unknown map[string]json.RawMessage `json:"-"` // fields that a newer Drover wrote
}

// Has reports whether the machine has the role. Database includes Server.
func (m Machine) Has(role Role) bool {
	return slices.Contains(m.Roles, role) || role == Server && slices.Contains(m.Roles, Database)
}

// EtcdAddress returns where the machine serves etcd while it is a voter.
func (m Machine) EtcdAddress() netip.AddrPort {
	return netip.AddrPortFrom(m.Address.Addr(), m.Address.Port()+1)
}

var machineName = lazy.Compile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// CheckName returns an error if a machine can't have this name.
func CheckName(name string) error {
	if !machineName.MatchString(name) {
		return fmt.Errorf("name %.70q: expected up to 64 letters, digits, dots, dashes and underscores", name)
	}
	return nil
}

func (m Machine) check() error {
	if err := CheckName(m.Name); err != nil {
		return err
	}

	a := m.Address
	if !a.IsValid() ||
		a.Addr().IsUnspecified() ||
		a.Addr().IsMulticast() ||
		a.Addr().Zone() != "" ||
		a.Port() == 0 ||
		a.Port() == 65535 {
		return fmt.Errorf("address %.70q: expected an address and a port that other machines can reach", a)
	}

	_, err := age.ParseX25519Recipient(m.EncryptionKey)
	if err != nil || len(m.SigningKey) != ed25519.PublicKeySize {
		return fmt.Errorf("the keys of %s are damaged", m.Name)
	}

	// age finds a point of low order only when it encrypts, and one such key would block every encrypted document.
	if _, err := Encrypt(nil, m); err != nil {
		return fmt.Errorf("the keys of %s are damaged", m.Name)
	}

	return nil
}

// MarshalJSON includes the unknown fields.
func (m Machine) MarshalJSON() ([]byte, error) {
	type plain Machine
	return marshalWith(plain(m), m.Unknown)
}

// UnmarshalJSON keeps the unknown fields.
func (m *Machine) UnmarshalJSON(data []byte) error {
	type plain Machine
	return unmarshalWith(data, (*plain)(m), &m.Unknown)
}
