package peersync

import (
	"errors"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/net/connsync"
)

const (
	discoveryTime = time.Second // a running peer is discovered within this time
	maxSyncWait   = time.Minute
)

// Behind reports whether this director should delay preempting a lower-priority master, because it
// doesn't have that master's connections yet. listening is how long this director has been able to
// receive them. After maxSyncWait, Behind returns false even if sync is incomplete.
func (k *Manager) Behind(listening time.Duration) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.peer != nil && isBehind(listening, k.peer.Status().Synced)
}

func isBehind(listening time.Duration, synced bool) bool {
	return listening < maxSyncWait && (listening < discoveryTime || !synced)
}

// CanTakeOver returns nil if a peer could take over from this director without losing connections or services, or if
// connection_sync is not running. Otherwise the error gives the reason.
func (k *Manager) CanTakeOver() error {
	k.mu.Lock()
	defer k.mu.Unlock()

	if k.peer == nil {
		return nil
	}

	return anyCanTakeOver(k.peer.Status().Peers)
}

func anyCanTakeOver(peers []connsync.PeerStatus) error {
	err := errors.New("no messages arrive from another director: none could take over")
	for _, o := range peers {
		switch {
		case !o.HasOurs:
			err = fmt.Errorf("%s does not know all connections yet: some would break", o.Address.Addr())
		case o.Unserved > 0:
			err = fmt.Errorf("%s has no quorum for %d virtual servers: it could not serve them",
				o.Address.Addr(), o.Unserved)
		default:
			return nil
		}
	}

	return err
}

// HasPeers reports whether connection_sync is running, so that other directors may send connections.
func (k *Manager) HasPeers() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.peer != nil
}
