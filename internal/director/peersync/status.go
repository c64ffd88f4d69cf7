package peersync

import (
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/syncconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/connsync"
)

// Status returns the snapshot's section on connection sync, or nil if the configuration has none.
func (k *Manager) Status() any {
	out := k.status()
	if out == nil {
		return nil
	}
	k.skips.mark(time.Now(), out, k.Services) // without k.mu, for which VRRP waits
	return status.Section(func(s *status.Snapshot) { s.Sync = out })
}

func (k *Manager) status() *status.SyncStatus {
	k.mu.Lock()
	defer k.mu.Unlock()

	if k.config == nil || syncconf.Of(k.config) == nil && k.config.Global.Sync == nil {
		return nil
	}

	out := &status.SyncStatus{Synced: true}
	if k.peer != nil {
		out = peerStatus(k.peer.Status(), k.needsOptions)
		out.Stranded = k.stranded()
	}

	for _, role := range []lvs.SyncRole{lvs.SyncMaster, lvs.SyncBackup} {
		for _, j := range k.jobs {
			if j.stats != nil && j.role == role {
				out.Daemons = append(out.Daemons, status.SyncDaemonStatus{
					Role:     role.String(),
					Counters: countersOf(new(j.stats.Counts())),
				})
			}
		}
	}

	return out
}

func peerStatus(s connsync.Status, needsOptions bool) *status.SyncStatus {
	out := &status.SyncStatus{
		Synced:      s.Synced,
		Connections: s.Connections,
		Counters:    countersOf(&s.Counts),
		Keys:        s.Keys,
	}

	for _, p := range s.Peers {
		out.Peers = append(out.Peers, status.SyncPeer{
			Address:     p.Address,
			Since:       p.Since,
			LastSeen:    p.LastSeen,
			Synced:      p.Synced,
			HasOurs:     p.HasOurs,
			Overrides:   p.OverridesSynced,
			Connections: p.Connections,
			Unserved:    p.Unserved,
			Withdrawn:   p.Withdrawn,
			Behind:      lagOf(p.Behind),
			Lag:         lagOf(p.Lag),
			Old:         p.Old && needsOptions,
		})
	}

	return out
}

func lagOf(l connsync.Lag) status.SyncLag {
	return status.SyncLag{Datagrams: l.Datagrams, Seconds: l.Time.Seconds()}
}

func countersOf(c *connsync.Counts) map[string]uint64 {
	counters := map[string]uint64{
		"sent":                 c.Sent,
		"sent_connections":     c.SentConnections,
		"unsent":               c.Unsent,
		"received":             c.Received,
		"received_connections": c.ReceivedConnections,
		"adopted":              c.Adopted,
		"waiting":              c.Waiting,
		"left_out":             c.LeftOut,
		"table_failures":       c.TableFailures,
	}

	for reason, n := range c.Refused {
		counters["refused_"+reason] = n
	}

	return counters
}
