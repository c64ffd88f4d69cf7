package schedule

import "github.com/drover-lvs/drover/internal/lvs"

// The service flags that mh uses. They are the same bits as sh's.
const (
	maglevFallback = lvs.SchedFlag1 // mh-fallback: an unusable server's clients go to others
	maglevPort     = lvs.SchedFlag2 // mh-port: the client's port is hashed, too
)

// maglevHash implements mh. It is like sh, but adding or removing a server moves few of the other servers' clients.
type maglevHash struct {
	fallback, port bool
	servers        []Server
	table          *MaglevTable // of servers; nil: not filled yet
}

func newMaglevHash(flags lvs.ServiceFlags) *maglevHash {
	return &maglevHash{fallback: flags&maglevFallback != 0, port: flags&maglevPort != 0}
}

// Pick returns the server that the client hashes to, and fails if that server has weight 0 or is
// overloaded. With mh-fallback it rehashes the client instead, with a different offset each time,
// until it finds a server that can serve.
func (m *maglevHash) Pick(servers []Server, p Packet) (int, bool) {
	if m.table == nil {
		m.table = NewMaglevTable(m.servers, lvs.FamilyOf(p.Virtual.Addr()))
	}

	v := Fold(p.Client.Addr())
	if m.port {
		v += uint32(p.Client.Port())
	}

	bucket := sipHash13(v, maglevKey) % MaglevBuckets
	if i, ok := m.at(bucket, servers); ok || !m.fallback {
		return i, ok
	}

	for offset := range uint32(MaglevBuckets) {
		again := v + (offset+bucket)%MaglevBuckets
		if i, ok := m.at(sipHash13(again, maglevKey)%MaglevBuckets, servers); ok {
			return i, true
		}
	}

	return 0, false
}

// Changed stores the new server list and discards mh's lookup table. The next Pick rebuilds it,
// because that needs the VIP's address family, which only a packet supplies.
func (m *maglevHash) Changed(_, after []Server) {
	m.servers = after
	m.table = nil
}

// at returns the index of the server in a hash bucket. ok is false if there is none, or it has
// weight 0 or is overloaded.
func (m *maglevHash) at(bucket uint32, servers []Server) (index int, ok bool) {
	i := m.table[bucket]
	if i == NoMaglevServer || !servers[i].usable() {
		return 0, false
	}
	return int(i), true
}
