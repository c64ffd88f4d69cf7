package wire

import (
	"fmt"
	"math"
	"slices"
)

// An UnusedServer is a database server that would get no writes from a director if it became the primary.
type UnusedServer struct {
	Server   string `json:"server"`   // its name in the mariadb block
	Director string `json:"director"` // its router_id
	Reason   string `json:"reason"`
	Advice   string `json:"advice"`
}

// Unused lists the database servers that a director would send no writes to. A switchover must not make one of them the
// primary.
type Unused []UnusedServer

// Check returns why the named server must not become the primary, or nil.
func (list Unused) Check(name string) error {
	if why := list.Explain(name); why != "" {
		return fmt.Errorf("%s, or choose another server", why)
	}
	return nil
}

// Explain returns why the named server would get no writes and what to do about it, or "".
func (list Unused) Explain(name string) string {
	i := slices.IndexFunc(list, func(u UnusedServer) bool { return u.Server == name })
	if i < 0 {
		return ""
	}

	u := list[i]
	director := "the director"
	if u.Director != "" {
		director = u.Director
	}

	return fmt.Sprintf("%s would send no writes to %s: %s; %s", director, name, u.Reason, u.Advice)
}

// Target returns the database server to switch over to, or an error if a director would send it no
// writes. to is the server that the user named. If to is "", Target picks the most up-to-date
// replica that all directors would write to. If no replica is ruled out, it returns "" and leaves
// the choice to the caller.
func (list Unused) Target(s *DatabaseStatus, to string) (string, error) {
	switch to {
	case "":
	case s.Primary: // this finishes an interrupted move
		return to, nil
	default:
		return to, list.Check(to)
	}

	var refusal error
	var least uint64
	for i := range s.Servers {
		server := &s.Servers[i]
		if server.Role != RoleReplica || !server.Replicating {
			continue
		}

		behind := uint64(math.MaxUint64)
		if server.Behind != nil {
			behind = *server.Behind
		}

		if err := list.Check(server.Name); err != nil {
			refusal = err
		} else if to == "" || behind < least {
			to = server.Name
			least = behind
		}
	}

	if refusal == nil || to == "" {
		return "", refusal
	}

	return to, nil
}
