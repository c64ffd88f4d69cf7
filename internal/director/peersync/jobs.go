package peersync

import (
	"context"
	"fmt"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/syncconf"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/connsync"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// desiredJobs returns what should run for connection sync, given the configuration and the current
// VRRP states: a job for Drover's own protocol (connection_sync), and one for each IPVS sync
// daemon.
func (k *Manager) desiredJobs() (all []*job) {
	if k.config == nil {
		return nil
	}

	if s := syncconf.Of(k.config); s != nil {
		all = append(all, &job{
			name: fmt.Sprintf("peer %+v", withoutPosition(*s)),
			run:  func(ctx context.Context) error { return k.runPeer(ctx, s) },
		})
	}

	s := k.config.Global.Sync
	if s == nil {
		return all
	}

	for _, d := range k.daemons(s) {
		stats := &connsync.Stats{}
		all = append(all, &job{
			name:  fmt.Sprintf("daemon %+v", d),
			stats: stats,
			role:  d.Role,
			run:   func(ctx context.Context) error { return k.runDaemon(ctx, d, stats) },
		})
	}

	return all
}

func withoutPosition(s syncconf.ConnectionSync) syncconf.ConnectionSync {
	s.At = syntax.Position{}
	return s
}

// daemons returns the IPVS sync daemons to run. With a VRRP instance, that is the master daemon in state MASTER and the
// backup daemon otherwise. Without an instance, both run.
func (k *Manager) daemons(s *config.SyncDaemon) []lvs.SyncDaemon {
	d := s.Daemon
	if s.Instance == "" {
		master, backup := d, d
		master.Role = lvs.SyncMaster
		backup.Role = lvs.SyncBackup
		return []lvs.SyncDaemon{master, backup}
	}

	d.Role = lvs.SyncBackup
	if k.states[s.Instance] == vrrp.Master {
		d.Role = lvs.SyncMaster
	}

	for i := range k.config.VRRP.Instances {
		if in := &k.config.VRRP.Instances[i]; in.Name == s.Instance && !s.HasID {
			d.SyncID = uint8(in.VRID)
		}
	}

	return []lvs.SyncDaemon{d}
}

func (k *Manager) runDaemon(ctx context.Context, d lvs.SyncDaemon, stats *connsync.Stats) error {
	table := k.open()
	defer table.Close() //nolint:errcheck // it was read
	return k.RunDaemon(ctx, d, connsync.Options{Table: table, Log: k.log, Stats: stats})
}

func (k *Manager) runPeer(ctx context.Context, s *syncconf.ConnectionSync) error {
	var key []byte
	if s.KeyFile != "" {
		var err error
		if key, err = connsync.ReadKey(s.KeyFile); err != nil {
			return err
		}
	}

	table := k.open()
	defer table.Close() //nolint:errcheck // it was read

	peer, err := connsync.NewPeer(connsync.PeerOptions{
		Table:       table,
		Log:         k.log,
		Interface:   s.Interface,
		Group:       s.Group,
		Peers:       s.Peers,
		Port:        s.Port,
		Key:         key,
		NoKey:       s.NoKey,
		KeyFile:     s.KeyFile,
		Count:       table.Len,
		Withdrawn:   k.withdrawn.Load,
		Local:       func() []netipx.IPRange { return *k.local.Load() },
		Unserved:    func() int { return int(k.unserved.Load()) },
		Overrides:   k.overrides.Load,
		OnOverrides: k.pools.ReceiveOverrides,
	})
	if err != nil {
		return err
	}

	k.setPeer(peer, table)
	defer k.setPeer(nil, nil)

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	go k.reportBehind(ctx, peer.Status)
	return peer.Run(ctx)
}

func (k *Manager) setPeer(p *connsync.Peer, t Table) {
	k.mu.Lock()
	defer k.mu.Unlock()

	k.peer = p
	k.table = t
}
