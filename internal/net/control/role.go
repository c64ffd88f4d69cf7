package control

import (
	"fmt"
	"os"
	"slices"
)

// A Role says what a caller may do. Each role includes the ones before it.
type Role int

// The roles.
const (
	Reader        Role = iota + 1 // reads status
	Operator                      // drains servers, sets weights, moves VIPs
	Administrator                 // changes services, rules and the configuration
	Root                          // may also name programs and files in requests; it can't be granted
)

var roleNames = []string{"none", "read", "operate", "administer", "root"}

func (r Role) String() string { return roleNames[r] }

// MarshalText returns the role's name.
func (r Role) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText reads a role's name.
func (r *Role) UnmarshalText(text []byte) error {
	i := slices.Index(roleNames, string(text))
	if i < 0 {
		return fmt.Errorf("role %.40q: expected read, operate or administer", text)
	}
	*r = Role(i)
	return nil
}

// A Grant gives a role to a local user or group.
type Grant struct {
	ID       uint32
	Group    bool // ID is a group's
	Role     Role
	Delegate bool // the user may act for users of its own, as a console does
}

// owner is the user who has started the daemon. The user that a proxy of root becomes is shared with other programs.
var owner = os.Geteuid()

// caller returns the peer's identity and role. Root and the daemon's own user get Root. Any other user who can connect
// is a Reader, unless a grant has a higher role.
func (p peer) caller(grants []Grant) Caller {
	if !p.known {
		return Caller{Name: "unknown", Role: Reader}
	}

	c := Caller{Name: p.name, From: fmt.Sprintf("pid %d", p.pid), Role: Reader}
	if p.uid == 0 || int(p.uid) == owner {
		c.Role = Root
		c.Delegate = true
		return c
	}

	for _, g := range grants {
		namesGroup := g.Group && slices.Contains(p.groups, g.ID)
		namesUser := !g.Group && g.ID == p.uid
		if namesGroup || namesUser {
			c.Role = max(c.Role, min(g.Role, Administrator))
			c.Delegate = c.Delegate || g.Delegate
		}
	}

	return c
}
