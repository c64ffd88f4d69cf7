package active

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/ipvs"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/ipvsadm"
	"github.com/drover-lvs/drover/internal/net/connsync"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A Mirror gives connection sync access to the connection table. datapath.Mirror documents the methods.
type Mirror interface {
	connsync.Table
	Len() int
	Close() error
}

// NewMirror returns a Mirror of whichever data path is the current one at each call.
func NewMirror() Mirror { return &following{} }

// MirrorOf returns a Mirror of one data path.
func MirrorOf(k Kind) Mirror { return pathOf(k).mirror() }

// A following is a Mirror that follows the choice.
type following struct {
	kind   Kind
	mirror Mirror
	count  atomic.Int64
	lacks  atomic.Int64 // see Stranded
}

func (m *following) follow() Mirror {
	if k := Current().Kind; k != m.kind {
		_ = m.Close() // it was only read
		m.kind = k
		m.mirror = MirrorOf(k)
	}
	return m.mirror
}

func (m *following) Changes(f func(lvs.SyncedConnection)) error {
	err := m.follow().Changes(f)
	m.count.Store(int64(m.mirror.Len()))
	return err
}

func (m *following) Page(from int, f func(lvs.SyncedConnection)) (int, error) {
	return m.follow().Page(from, f)
}

func (m *following) Adopt(connections []lvs.SyncedConnection) (int, error) {
	n, err := m.follow().Adopt(connections)
	if bpf, ok := m.mirror.(*datapath.Mirror); ok {
		m.lacks.Store(int64(bpf.Stranded()))
	}
	return n, err
}

// Stranded is datapath.Mirror.Stranded. ip_vs has no ECMP services.
func (m *following) Stranded() int { return int(m.lacks.Load()) }

func (m *following) Len() int { return int(m.count.Load()) }

func (m *following) Close() error {
	if m.mirror == nil {
		return nil
	}
	return m.mirror.Close()
}

// WithDaemons returns the table that ipvsadm works on. On ip_vs its sync daemons are the kernel's. Otherwise it returns
// own, whose daemons are Drover's processes.
func WithDaemons(store ipvsadm.Store, own ipvsadm.Table) ipvsadm.Table {
	if _, ok := store.(kernelTable); !ok {
		return own
	}

	return struct {
		ipvsadm.Store
		ipvsadm.DaemonTable
	}{store, ipvs.SyncDaemons{}}
}

// daemonPoll is how often a running sync daemon checks that it is still the right one.
const daemonPoll = time.Second

// RunSyncDaemon runs a daemon of the IPVS sync protocol until ctx ends. On ip_vs it is the kernel's, which keeps no
// counters. On BPF it is connsync.Run.
func RunSyncDaemon(ctx context.Context, d lvs.SyncDaemon, o connsync.Options) error {
	for ctx.Err() == nil {
		if err := runDaemonOn(ctx, Current().Kind, d, o); err != nil {
			return err
		}
	}
	return nil
}

// runDaemonOn runs a daemon until ctx ends or k is replaced as the data path.
func runDaemonOn(ctx context.Context, k Kind, d lvs.SyncDaemon, o connsync.Options) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()

	go func() {
		for sleep.For(ctx, daemonPoll) == nil && Current().Kind == k {
		}
		stop()
	}()

	if k == IPVS {
		return runKernelDaemon(ctx, d)
	}

	return connsync.Run(ctx, d, o)
}

func runKernelDaemon(ctx context.Context, d lvs.SyncDaemon) error {
	d, err := connsync.Complete(d)
	if err != nil {
		return err
	}

	keeper := ipvs.NewDaemonKeeper(d)
	for ended := error(nil); ended == nil; ended = sleep.For(ctx, daemonPoll) { // a command may stop it
		if err := keeper.Ensure(); err != nil {
			return fmt.Errorf("start the kernel's %s daemon on %s: %w", d.Role, d.Interface, err)
		}
	}

	if err := (ipvs.SyncDaemons{}).StopDaemon(d.Role); !errors.Is(err, lvs.ErrNoDaemon) {
		return err
	}

	return nil
}
