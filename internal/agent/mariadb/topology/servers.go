package topology

import (
	"slices"
	"strings"
)

// Servers has the state of each configured server.
type Servers []*State

// Where returns the servers for which keep reports true.
func (l Servers) Where(keep func(*State) bool) Servers {
	return slices.DeleteFunc(slices.Clone(l), func(s *State) bool { return !keep(s) })
}

// Usable returns the servers that answer and have the cluster's data.
func (l Servers) Usable() Servers { return l.Where((*State).Usable) }

// Silent returns the servers that don't answer.
func (l Servers) Silent() Servers {
	return l.Where(func(s *State) bool { return s.Err != nil })
}

// String returns the servers' names, with commas between them.
func (l Servers) String() string {
	names := make([]string, len(l))
	for i, s := range l {
		names[i] = s.Name
	}
	return strings.Join(names, ", ")
}

// At returns the server with the IP address, or nil.
func (l Servers) At(address string) *State {
	if i := slices.IndexFunc(l, func(s *State) bool { return s.Address.String() == address }); i >= 0 {
		return l[i]
	}
	return nil
}

// HasMajority reports whether more than half of the servers are usable.
func (l Servers) HasMajority() bool { return 2*len(l.Usable()) > len(l) }

// Latest returns the record with the highest epoch among the usable servers. Within an epoch, it prefers the primary's
// own copy.
func (l Servers) Latest() Record {
	var latest Record
	for _, s := range l.Usable() {
		newer := s.Record.Epoch > latest.Epoch
		original := s.Record.Epoch == latest.Epoch && s.ClaimsPrimary()
		if newer || original {
			latest = s.Record
		}
	}

	return latest
}

// Primary returns the server that the newest row of drover.state names as the primary, writable or
// not. It returns nil if that server is down, or has become a replica.
func (l Servers) Primary() *State {
	for _, s := range l {
		if s.ClaimsPrimary() && s.Record.Epoch == l.Latest().Epoch && !s.Source.Exists() {
			return s
		}
	}
	return nil
}

// Writer returns the primary if it is writable, or else nil.
func (l Servers) Writer() *State {
	if p := l.Primary(); p != nil && p.Writable {
		return p
	}
	return nil
}

// Witnesses returns the replicas that acknowledge the commits of primary.
func (l Servers) Witnesses(primary *State) Servers {
	return l.Where(func(s *State) bool {
		return s.Follows(primary.Address) && s.Witness && s.Acking && s.Source.Connected() && !s.Stranded()
	})
}

// Healthy reports whether the primary takes writes, and all other servers acknowledge and apply its commits.
func (l Servers) Healthy() bool {
	p := l.Writer()
	if p == nil || !p.Protected() {
		return false
	}

	sound := l.Witnesses(p).Where(func(s *State) bool { return s.Usable() && s.Source.Applying && !s.Broken() })
	replicas := len(l) - 1
	return len(sound) == replicas && p.AckerCount >= replicas
}

// Unlisted returns the addresses that have Drover's replication account (a.Servers) but are not in drover.conf.
func (l Servers) Unlisted(a Ackers) []string {
	return slices.DeleteFunc(slices.Clone(a.Servers), func(host string) bool { return l.At(host) != nil })
}
