package filesync

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/agent/filesync/succession"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/remote"
)

// A plan is all that the configuration says about one tree on this server.
type plan struct {
	Tree
	self    string
	servers []Server // that have the tree, this one included
}

func (c *Config) plans() (plans []plan) {
	for _, t := range c.Trees {
		if t.isOn(c.Name) {
			plans = append(plans, plan{t, c.Name, slices.DeleteFunc(slices.Clone(c.Servers), func(s Server) bool {
				return !t.isOn(s.Name)
			})})
		}
	}

	return plans
}

// A tree is a running tree: the local replica, and a link to each other server.
type tree struct {
	plan
	host      daemon.Host
	dialer    *remote.Dialer // shared by all trees
	broken    error          // why it could not start; then it has no replica
	replica   *replica.Replica
	links     []*link
	ctx       context.Context // ends the sessions that other servers have opened
	stop      func()
	releasing sync.Mutex
	keeper    *succession.Keeper    // nil without "failover auto"
	noCluster atomic.Pointer[error] // why the keeper does not run
}

// startTree starts a tree. If that fails, it reports the error unless quiet is set.
func startTree(ctx context.Context, host daemon.Host, dialer *remote.Dialer, p plan, quiet bool) *tree {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	t := &tree{plan: p, host: host, dialer: dialer, ctx: ctx, stop: func() {
		cancel()
		running.Wait()
	}}

	rules := p.Rules
	folder := filepath.Join(host.State, "trees", p.Name)
	folder, t.broken = filepath.Abs(folder)
	if t.broken == nil {
		rules.Work = folder
		if p.Work != "" {
			rules.Work = filepath.Join(p.Work, "drover-"+p.Name)
		}

		t.replica, t.broken = replica.Open(ctx, rules, p.self, folder, replica.Hooks{
			Changed: t.changed,
			Canary:  t.canary,
			Emit:    host.Emit,
		})
	}

	if t.broken != nil {
		if !quiet {
			t.emit("STOPPED", slog.LevelError, "%v", t.broken)
		}
		return t
	}

	for _, s := range p.servers {
		if s.Name != p.self {
			t.links = append(t.links, newLink(t, s))
		}
	}

	if t.Failover {
		t.keeper = t.newKeeper()
		running.Go(func() { t.keep(ctx) })
	}

	if t.Shared && len(t.links) > 0 {
		running.Go(func() { t.keepExpiring(ctx) })
	}

	running.Go(t.replica.Run)
	for _, l := range t.links {
		running.Go(func() { l.run(ctx) })
	}

	return t
}

func (t *tree) changed(paths []string) {
	for _, l := range t.links {
		l.add(paths)
	}
}

func (t *tree) canary(sent time.Time) {
	for _, l := range t.links {
		l.update(func() { l.canary = sent })
		signal(l.wake)
	}
}

func (t *tree) link(server string) (*link, error) {
	for _, l := range t.links {
		if l.Name == server {
			return l, nil
		}
	}
	return nil, fmt.Errorf("on %s, %q is not one of the other servers of the tree %s", t.self, server, t.Name)
}

func (t *tree) claim() replica.Claim { return t.replica.Status().Claim }

// sends reports whether this server sends its changes to the others: either all servers do (Merge),
// or c names this server as the origin.
func (t *tree) sends(c replica.Claim) bool { return t.Merge || c.Origin == t.self }

func (t *tree) emit(state string, level slog.Level, format string, args ...any) {
	t.host.Emit(daemon.Event{State: state, Level: level, Subject: t.Name, Message: fmt.Sprintf(format, args...)})
}
