package schedule

import "github.com/drover-lvs/drover/internal/lvs"

// The service flags that the source hashing scheduler, sh, uses.
const (
	sourceHashFallback = lvs.SchedFlag1 // sh-fallback: an unusable server's clients go to others
	sourceHashPort     = lvs.SchedFlag2 // sh-port: the client's port is hashed, too
)

// sourceHash implements sh: a client address always maps to the same server.
type sourceHash struct {
	fallback, port bool
	table          Table
}

func newSourceHash(flags lvs.ServiceFlags) *sourceHash {
	return &sourceHash{
		fallback: flags&sourceHashFallback != 0,
		port:     flags&sourceHashPort != 0,
		table:    SourceHashTable(nil),
	}
}

// Pick returns the server that the client hashes to, and fails if that server has weight 0 or is
// overloaded. With sh-fallback it searches the buckets for another instead. Like ip_vs it starts at
// twice the hash, which spreads the first server's clients.
func (s *sourceHash) Pick(servers []Server, p Packet) (int, bool) {
	v := Fold(p.Client.Addr())
	if s.port {
		v += uint32(p.Client.Port())
	}

	hash := Hash32(v)
	if i, ok := s.table.at(hash, servers); ok || !s.fallback {
		return i, ok
	}

	for offset := range s.table {
		if i, ok := s.table.at(hash+hash+uint8(offset), servers); ok {
			return i, true
		}
	}

	return 0, false
}

// Changed rebuilds the table that maps hash buckets to servers, from the service's new server list.
func (s *sourceHash) Changed(_, after []Server) { s.table = SourceHashTable(weightsOf(after)) }

// destinationHash implements dh: a destination address always maps to the same server.
type destinationHash struct{ table Table }

func newDestinationHash() *destinationHash {
	return &destinationHash{table: DestinationHashTable(0)}
}

// Pick returns the server that the destination address hashes to. It fails if that server has
// weight 0 or is overloaded.
func (d *destinationHash) Pick(servers []Server, p Packet) (int, bool) {
	return d.table.at(Hash32(Fold(p.Virtual.Addr())), servers)
}

// Changed rebuilds the table that maps hash buckets to servers, from the service's new server list.
func (d *destinationHash) Changed(_, after []Server) { d.table = DestinationHashTable(len(after)) }

// at returns the index of the server in a hash bucket. ok is false if there is none, or it has
// weight 0 or is overloaded.
func (t *Table) at(bucket uint8, servers []Server) (index int, ok bool) {
	i := t[bucket]
	if i == NoServer || !servers[i].usable() {
		return 0, false
	}
	return int(i), true
}
