package peersync

import (
	"context"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/net/connsync"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// usualLag is the lag of sync that the data path's wait of two seconds covers, although we look only once a second.
const usualLag = 500 * time.Millisecond

// lacksConnections reports whether a peer may have a connection that takes long to arrive. Changes
// also wait while a whole table goes to another peer, because all share one stream.
func lacksConnections(s connsync.Status) bool {
	return !s.Discovered || slices.ContainsFunc(s.Peers, func(o connsync.PeerStatus) bool {
		return !o.Synced || !o.HasOurs || o.Behind.Time > usualLag
	})
}

// reportBehind calls NoteBehind each second in which sync lacks connections, until ctx ends.
func (k *Manager) reportBehind(ctx context.Context, status func() connsync.Status) {
	for {
		if lacksConnections(status()) {
			k.NoteBehind()
		}
		if sleep.ToTick(ctx, time.Second) != nil {
			return
		}
	}
}
