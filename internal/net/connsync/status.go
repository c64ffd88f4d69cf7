package connsync

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/sys/keyring"
)

// Status is a snapshot of the sync state of this director and its peers.
type Status struct {
	// Synced means that this host knows its peers' connections: it has received a full table, or it
	// has no peers and has been running for a second.
	Synced      bool
	Discovered  bool // it has listened for long enough to know every running peer
	Connections int  // in our table
	Peers       []PeerStatus
	Counts      Counts
	Keys        []string // the IDs of the keys that it accepts; the first signs
}

// PeerStatus is our view of one peer director.
type PeerStatus struct {
	Address         netip.AddrPort
	Since           time.Time
	LastSeen        time.Time
	Synced          bool             // we have its full table
	OverridesSynced bool             // it has the same overrides as we do
	HasOurs         bool             // it has our full table
	Connections     int              // in its table, by its last hello
	Unserved        int              // its virtual servers without quorum, by its last hello
	Withdrawn       bool             // it has a VIP that it does not announce by BGP
	Old             bool             // it runs 0.3.0 or earlier
	Behind          Lag              // how far we are behind the peer
	Lag             Lag              // how far the peer is behind us, as of its last hello
	Local           []netipx.IPRange // the local addresses of FULLNAT that it announces by BGP
}

// Lag is how far one director's table is behind another's.
type Lag struct {
	Datagrams uint64
	Time      time.Duration
}

// status returns a snapshot that lists the verified peers, sorted by address.
func (n *node) status(now time.Time) *Status {
	s := &Status{Connections: n.count(), Counts: n.stats.Counts(), Discovered: now.Sub(n.started) >= discoveryTimeout}
	for _, key := range append([][]byte{n.key}, n.otherKeys...) {
		s.Keys = append(s.Keys, keyring.ID(string(key)))
	}

	for _, o := range n.remotes {
		if !o.verified {
			continue
		}

		s.Peers = append(s.Peers, PeerStatus{
			Address:         o.address,
			Since:           o.since,
			LastSeen:        o.lastSeen,
			Synced:          o.synced,
			HasOurs:         o.hasOurTable,
			OverridesSynced: n.overrides != nil && o.acceptsOverrides && n.overrides().checksum == o.checksum,
			Connections:     int(o.connections),
			Unserved:        int(o.unserved),
			Withdrawn:       o.withdrawn,
			Old:             o.old,
			Behind:          o.lag(),
			Lag:             n.stream.lag(now, o.acked),
			Local:           o.currentLocal(now),
		})

		awaitsOverrides := !o.overridesSynced && o.acceptsOverrides && n.overrides != nil &&
			now.Sub(o.since) <= overrideSyncTimeout
		s.Synced = s.Synced || o.synced && !awaitsOverrides
	}

	slices.SortFunc(s.Peers, func(a, b PeerStatus) int { return cmp.Compare(a.Address.String(), b.Address.String()) })
	if len(s.Peers) == 0 {
		s.Synced = s.Discovered
	}

	return s
}

func (o *remote) lag() Lag {
	if o.applied >= o.last {
		return Lag{}
	}
	return Lag{o.last - o.applied, o.lastStamp.Sub(o.behindSince)}
}

func (s *stream) lag(now time.Time, acked uint64) Lag {
	if acked >= s.last {
		return Lag{}
	}

	l := Lag{Datagrams: s.last - acked}
	if p, kept := s.at(max(acked+1, s.oldest())); kept {
		l.Time = now.Sub(p.at)
	}

	return l
}
