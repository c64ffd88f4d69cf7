package director

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/director/failover"
	"github.com/drover-lvs/drover/internal/director/plan"
	"github.com/drover-lvs/drover/internal/director/pools"
)

// The longest waits of Foretell. The packages' script allows for their sum.
const (
	askTimeout = 5 * time.Second // for the running director, which it may ask twice
	runTimeout = time.Minute     // for scripts and health checks
)

// A Running is what the running director has said of itself.
type Running struct {
	Snapshot *status.Snapshot // nil if none runs
	Version  string
	Err      error // why it could not be asked
}

// Reads reports whether a director runs with this configuration file.
func (r *Running) Reads(file string) bool {
	return r.Snapshot != nil && sameFile(r.Snapshot.Config, file)
}

// QueryRunning asks the director of this network namespace, whichever release it is.
func QueryRunning(ctx context.Context) Running {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()

	socket, err := RunFile(".sock")
	if err != nil {
		return Running{Err: err}
	}

	client := api.NewClient(socket)
	now, err := client.Status(ctx)
	switch {
	case errors.Is(err, api.ErrNotRunning), errors.Is(err, os.ErrPermission) && modTime(socket).IsZero():
		return Running{}
	case err != nil:
		return Running{Err: err}
	}

	version, err := client.Version(ctx)
	return Running{now, version, err}
}

// Foretell says what would happen if a director started with c, in place of the running one. With
// run, it runs the tracked scripts and the health checks.
func Foretell(ctx context.Context, c *config.Config, running Running, run bool) *plan.Restart {
	f := foresee(ctx, c, running.Snapshot, run)
	r := plan.Foretell(c, &f, running.Snapshot)
	if run && r.Harm == plan.Loses && running.Snapshot != nil {
		// The checks take seconds. What the running director has lost meanwhile is no cost of a restart.
		if later := QueryRunning(ctx).Snapshot; later != nil {
			r = plan.Foretell(c, &f, later)
		}
	}

	for _, d := range discoverconf.Of(c) {
		r.Found(d.Name, d.At, d.Refuses)
	}

	if run {
		r.Untried(c, &f)
	}

	if s := c.Global.Process.Startup.Script; s != nil && r.Harm != plan.Harmless {
		r.Add(plan.Harmless, s.At, "startup_script", "the check does not run it: it may create what is missing here")
	}

	if running.Reads(c.File) {
		r.Dropped(c)
	}
	if running.Err != nil {
		r.Add(plan.Harmless, syntax.Position{File: c.File, Line: 1}, "", "can't compare with the running director: %v", running.Err)
	}

	r.Findings = append(r.Findings, c.Changes(running.Version)...)
	return r
}

func foresee(ctx context.Context, c *config.Config, now *status.Snapshot, run bool) (f status.Forecast) {
	ctx, cancel := context.WithTimeout(ctx, runTimeout)
	defer cancel()

	bfd := func(name string) *status.NeighbourStatus { return sessionOf(c, now, name) }
	var both sync.WaitGroup
	both.Go(func() { f.Pools = pools.Foresee(ctx, c, run, bfd) })
	f.Routers = failover.Foresee(ctx, c, run, bfd)
	both.Wait()

	return f
}

// sessionOf returns the running director's BFD session that has the name and the neighbour of a bfd_instance, or nil.
func sessionOf(c *config.Config, now *status.Snapshot, name string) *status.NeighbourStatus {
	for i := 0; now != nil && i < len(now.BFD); i++ {
		for j := range c.BFD {
			s := &now.BFD[i]
			b := &c.BFD[j]
			if s.Name == name && b.Name == name && s.Neighbour == b.Neighbour {
				return s
			}
		}
	}

	return nil
}

func sameFile(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}
