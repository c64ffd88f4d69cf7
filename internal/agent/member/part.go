// Package member is the part of the agent that keeps a machine in its cluster. It serves the
// cluster port, runs etcd on a voter, announces the machine, renews its certificate and makes
// backups. On a director, it also picks the voters.
//
// The package also has the work of the commands that found, join and change a cluster.
package member

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/remote"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// Name is the name of the part, and of its block in drover.conf.
const Name = "cluster"

// Kind describes the part. version is the program's version.
func Kind(version string, director DirectorStatus) daemon.Kind {
	return daemon.NewKind(Name, "keep this machine in a cluster; drover cluster init and join write it", keywords, Defaults, (*Settings).check,
		func(h daemon.Host) daemon.Part[Settings] {
			return &part{
				host:      h,
				version:   version,
				director:  director,
				authorize: authorizeBackups,
				folder:    cluster.Folder(os.Getenv),
			}
		})
}

type part struct {
	host            daemon.Host
	version, folder string
	director        DirectorStatus
	authorize       func(s *remote.Succession, retire bool) error
	settings        atomic.Pointer[Settings]
	current         atomic.Pointer[member]         // nil while the machine is in no cluster
	elsewhere       atomic.Pointer[daemon.Failure] // set while the machine lacks its address
	moving          sync.Mutex                     // one move at a time
}

func (p *part) Set(s Settings) { p.settings.Store(&s) }

// Run waits until the machine has joined a cluster, and again after it has left.
func (p *part) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		s, err := cluster.Open(p.folder)
		switch {
		case err == nil:
			err = p.runAtHome(ctx, s)
		case errors.Is(err, cluster.ErrRemoved): // another process has learned of it while the agent was stopped
			err = cluster.Wipe(p.folder)
		case errors.Is(err, cluster.ErrNotMember):
			err = sleep.ToTick(ctx, quickly)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// runAtHome waits until the machine has its address, and then does a member's work. So a copy of a
// member's disk does not vote or announce itself in the member's name. It closes s.
func (p *part) runAtHome(ctx context.Context, s *cluster.Session) error {
	for err := s.CheckAddress(); err != nil; err = s.CheckAddress() {
		if p.elsewhere.CompareAndSwap(nil, &daemon.Failure{Reason: err.Error(), Since: time.Now()}) {
			p.host.Emit(daemon.Event{State: "FAILED", Level: slog.LevelError, Message: err.Error()})
		}

		if sleep.For(ctx, quickly) != nil || s.Err() != nil {
			p.elsewhere.Store(nil)
			s.Close()
			return ctx.Err()
		}
	}

	if p.elsewhere.Swap(nil) != nil {
		p.host.Emit(daemon.Event{State: "HEALED", Message: "this machine has its address in the cluster again"})
	}

	return newMember(p, s).run(ctx)
}

// Status returns a *daemon.Failure while a task fails, and else the cluster's status.
func (p *part) Status() any {
	if f := p.elsewhere.Load(); f != nil {
		return f
	}

	if m := p.current.Load(); m != nil {
		if f := m.failure(); f != nil {
			return f
		}
	}

	return p.report()
}

func (p *part) report() status.Cluster {
	if m := p.current.Load(); m != nil {
		return *m.newest.Load()
	}
	return census.NotJoined()
}

func (*part) Describe(out chan<- *prometheus.Desc) { census.Describe(out) }

func (p *part) Collect(out chan<- prometheus.Metric) { census.Collect(p.report(), out) }

// The pauses between the rounds of a task.
const (
	quickly   = 250 * time.Millisecond // for what reads only memory, as long as nothing changes
	regularly = time.Second
	seldom    = 5 * time.Second
)
