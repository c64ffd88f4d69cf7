package peersync

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/config/parts/syncconf"
	"github.com/drover-lvs/drover/internal/net/connsync"
)

// A strandedCounter is a Table that knows how many of the peers' open connections lead to a server that it lacks.
type strandedCounter interface{ Stranded() int }

func (k *Manager) stranded() int {
	if t, ok := k.table.(strandedCounter); ok {
		return t.Stranded()
	}
	return 0
}

// Synced returns nil if this director can carry the connections of all other active directors, or
// has found none. Otherwise the error gives the reason. A peer that joins later makes it fail again
// for a moment, so it is a condition for attracting traffic, and no reason to give traffic up.
func (k *Manager) Synced() error {
	k.mu.Lock()
	defer k.mu.Unlock()

	switch {
	case k.config != nil && syncconf.Of(k.config) == nil:
		return nil
	case k.peer == nil:
		return errors.New("connection sync is not running")
	}

	return synced(k.peer.Status(), k.stranded())
}

func synced(s connsync.Status, stranded int) error {
	if !s.Discovered {
		return errors.New("looking for other directors")
	}

	for _, o := range s.Peers {
		if !o.Synced {
			return fmt.Errorf("waiting for the connections of %s", o.Address.Addr())
		}
	}

	if !s.Synced {
		return errors.New("waiting for the other directors' overrides")
	}
	if stranded > 0 {
		return errors.New("other directors have connections to a real server that this one lacks")
	}

	return nil
}

// SetWithdrawn sets whether this director has a VIP that it does not announce, or only as a last resort. Its peers
// don't drain in its favour then.
func (k *Manager) SetWithdrawn(withdrawn bool) { k.withdrawn.Store(withdrawn) }

// PeerAnnounces reports whether another director announces all its VIPs, and none as a last resort.
func (k *Manager) PeerAnnounces() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.peer != nil && anyAnnounces(able(k.peer.Status().Peers, k.forOwners))
}

// Peers returns the number of other directors, which is known only while connection sync runs.
func (k *Manager) Peers() (n int, known bool) {
	k.mu.Lock()
	defer k.mu.Unlock()

	if k.peer == nil {
		return 0, false
	}

	return len(k.peer.Status().Peers), true
}

// anyAnnounces counts only a peer that has our table: until it lists us in its hello, it reports no withdrawal.
func anyAnnounces(peers []connsync.PeerStatus) bool {
	return slices.ContainsFunc(peers, func(o connsync.PeerStatus) bool { return o.HasOurs && !o.Withdrawn })
}

// CanDrain returns nil if another director announces all its VIPs, and could take over. Otherwise
// it returns the reason.
func (k *Manager) CanDrain() error {
	k.mu.Lock()
	defer k.mu.Unlock()

	if k.peer == nil {
		return errors.New("connection sync is not running")
	}

	return canDrain(k.peer.Status().Peers, k.forOwners)
}

func canDrain(all []connsync.PeerStatus, forOwners bool) error {
	peers := able(all, forOwners)
	if len(all) > 0 && len(peers) == 0 {
		return errors.New("the other directors run 0.3.0 or earlier, which has no FULLNAT with BGP")
	}

	announcing := slices.DeleteFunc(slices.Clone(peers), func(o connsync.PeerStatus) bool { return o.Withdrawn })
	if len(peers) > 0 && len(announcing) == 0 {
		return errors.New("no other director announces all VIPs: clients would have no route")
	}

	return anyCanTakeOver(announcing)
}

// able returns the peers whose version can serve our VIPs.
func able(peers []connsync.PeerStatus, forOwners bool) []connsync.PeerStatus {
	return slices.DeleteFunc(slices.Clone(peers), func(o connsync.PeerStatus) bool { return o.Old && forOwners })
}

// SetLocal sets the local addresses of FULLNAT that this director announces, for its peers to know.
func (k *Manager) SetLocal(ranges []netipx.IPRange) { k.local.Store(&ranges) }

// PeersLocal returns the local addresses that other directors announce, each range with the address of its director.
func (k *Manager) PeersLocal() map[netipx.IPRange]netip.Addr {
	k.mu.Lock()
	defer k.mu.Unlock()

	if k.peer == nil {
		return nil
	}

	return localOf(k.peer.Status().Peers)
}

func localOf(peers []connsync.PeerStatus) map[netipx.IPRange]netip.Addr {
	owners := map[netipx.IPRange]netip.Addr{}
	for i := range peers {
		for _, r := range peers[i].Local {
			owners[r] = peers[i].Address.Addr()
		}
	}

	return owners
}
