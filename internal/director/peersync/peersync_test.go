package peersync

import (
	"context"
	"log/slog"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/syncconf"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/connsync"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

var quiet = daemon.DirectorHost{Log: slog.New(slog.DiscardHandler)}

type noPools struct{}

func (noPools) Share(func(*connsync.Overrides), func(int)) {}
func (noPools) ReceiveOverrides([]connsync.Override)       {}

// TestRoles: the IPVS sync daemons follow a VRRP instance's state, or both run if there is no instance.
func TestRoles(t *testing.T) {
	t.Parallel()

	c := &config.Config{}
	c.VRRP.Instances = []vrrpconf.Instance{{Name: "VI_1", VRID: 51}}
	k := New(quiet, nil, noPools{})
	k.config = c

	as := func(role lvs.SyncRole, id uint8) lvs.SyncDaemon {
		return lvs.SyncDaemon{Role: role, Interface: "eth0", SyncID: id}
	}
	of := func(instance string, id int) *config.SyncDaemon {
		s := &config.SyncDaemon{Daemon: lvs.SyncDaemon{Interface: "eth0"}, Instance: instance}
		if id >= 0 {
			s.Daemon.SyncID = uint8(id)
			s.HasID = true
		}
		return s
	}

	for _, row := range []struct {
		name  string
		state vrrp.State
		sync  *config.SyncDaemon
		want  []lvs.SyncDaemon
	}{
		{"without an instance", vrrp.Master, of("", 3), []lvs.SyncDaemon{as(lvs.SyncMaster, 3), as(lvs.SyncBackup, 3)}},
		{"MASTER", vrrp.Master, of("VI_1", 3), []lvs.SyncDaemon{as(lvs.SyncMaster, 3)}},
		{"BACKUP", vrrp.Backup, of("VI_1", 0), []lvs.SyncDaemon{as(lvs.SyncBackup, 0)}},
		{"FAULT, with the instance's number", vrrp.Failed, of("VI_1", -1), []lvs.SyncDaemon{as(lvs.SyncBackup, 51)}},
	} {
		k.Changed(vrrp.Change{Name: "VI_1", To: row.state})
		if diff := cmp.Diff(row.want, k.daemons(row.sync), cmpopts.EquateComparable(netip.Addr{})); diff != "" {
			t.Errorf("%s (-want +got):\n%s", row.name, diff)
		}
	}

	k.Changed(vrrp.Change{Name: "VI_1", To: vrrp.Master})
	stopping := make(chan struct{})
	k.stopping = stopping
	close(stopping)
	k.Changed(vrrp.Change{Name: "VI_1", To: vrrp.Init})
	if got := k.daemons(of("VI_1", 3)); got[0].Role != lvs.SyncMaster {
		t.Errorf("a director that stops starts %+v", got)
	}
}

// TestJobs: unchanged jobs survive a reload, a changed job stops before its replacement starts, and a failed job is
// retried.
func TestJobs(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		k := New(quiet, func() Table {
			t.Error("a table is opened without a key")
			return nil
		}, noPools{})

		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			_ = k.Run(ctx)
		}()

		with := func(file string) *config.Config {
			return config.Set(&config.Config{}, &syncconf.ConnectionSync{Interface: "none0", KeyFile: file})
		}
		jobs := func() map[string]*job {
			synctest.Wait()

			k.mu.Lock()
			defer k.mu.Unlock()

			all := map[string]*job{}
			for name, j := range k.jobs {
				all[name] = j
			}

			return all
		}

		k.Set(with("/no/key"))
		first := jobs()
		k.Set(with("/no/key"))

		again := jobs()
		if len(first) != 1 || !cmp.Equal(first, again, cmp.Comparer(func(a, b *job) bool { return a == b })) {
			t.Errorf("the same configuration: %v, before %v", again, first)
		}

		k.Set(with("/no/other"))

		for name, j := range first {
			if jobs()[name] != nil {
				t.Errorf("%s goes on", name)
			}
			<-j.ended
		}

		k.Set(&config.Config{})
		if left := jobs(); len(left) != 0 || k.Status() != nil {
			t.Errorf("without connection sync: %v, %v", left, k.Status())
		}

		stop()
		<-ended
	})
}

func TestBehind(t *testing.T) {
	t.Parallel()

	for _, row := range []struct {
		standing time.Duration
		synced   bool
		want     bool
	}{
		{500 * time.Millisecond, true, true}, // peers may not have been discovered yet
		{2 * time.Second, true, false},
		{2 * time.Second, false, true},
		{time.Minute, false, false}, // sync never completes
	} {
		if got := isBehind(row.standing, row.synced); got != row.want {
			t.Errorf("for %v, in step %v: behind %v", row.standing, row.synced, got)
		}
	}
}

func TestCanTakeOver(t *testing.T) {
	t.Parallel()

	other := func(host string, has bool, unserved int) connsync.PeerStatus {
		return connsync.PeerStatus{Address: netip.MustParseAddrPort(host + ":8849"), HasOurs: has, Unserved: unserved}
	}
	for _, row := range []struct {
		others []connsync.PeerStatus
		want   string
	}{
		{nil, "no messages arrive from another director: none could take over"},
		{[]connsync.PeerStatus{other("192.0.2.2", false, 0)}, "192.0.2.2 does not know all connections yet: some would break"},
		{[]connsync.PeerStatus{other("192.0.2.2", true, 2)}, "192.0.2.2 has no quorum for 2 virtual servers: it could not serve them"},
		{[]connsync.PeerStatus{other("192.0.2.2", true, 2), other("192.0.2.3", true, 0)}, ""},
	} {
		got := ""
		if err := anyCanTakeOver(row.others); err != nil {
			got = err.Error()
		}
		if got != row.want {
			t.Errorf("%v: %q, want %q", row.others, got, row.want)
		}
	}
}
