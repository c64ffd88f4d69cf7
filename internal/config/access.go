package config

import (
	"os/user"
	"slices"
	"strconv"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// An Access gives a local user or group a role in the director's API.
type Access struct {
	Name     string
	ID       uint32
	Group    bool
	Role     string // read, operate or administer
	Delegate bool   // the user may act for others
}

func (a Access) String() string {
	switch {
	case a.Group:
		return "group " + a.Name + " " + a.Role
	case a.Delegate:
		return "user " + a.Name + " " + a.Role + " delegate"
	}

	return "user " + a.Name + " " + a.Role
}

func (b *Builder) readAccess(s *syntax.Statement) {
	a := Access{Group: s.Keyword() == "api_group"}
	values := s.Values()
	if !a.Group && len(values) == 3 && values[2] == "delegate" {
		a.Delegate = true
		values = values[:2]
	}

	if len(values) != 2 || !slices.Contains([]string{"read", "operate", "administer"}, values[1]) {
		b.Errorf(s, "expected a name, and read, operate or administer")
		return
	}

	a.Name = values[0]
	a.Role = values[1]

	id, err := strconv.ParseUint(a.number(), 10, 32)
	if err != nil {
		b.Errorf(s, "%q does not exist: create it, or give its number", a.Name)
		return
	}

	a.ID = uint32(id)
	drover(b).Access = append(drover(b).Access, a)
}

// number returns the numeric ID of the user or group. An unknown name is returned unchanged, because it may be a
// number.
func (a Access) number() string {
	if a.Group {
		if g, err := user.LookupGroup(a.Name); err == nil {
			return g.Gid
		}
	} else if u, err := user.Lookup(a.Name); err == nil {
		return u.Uid
	}

	return a.Name
}
