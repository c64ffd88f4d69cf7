package mariadb

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// watchEvery is the interval between polls of the servers, and between checks of the VIPs.
const watchEvery = time.Second

// A part is the agent's part for the database. It writes the heartbeat, emits events about
// problems, holds the VIPs and makes safe automatic repairs. With failover auto, it also runs a
// pilot.
type part struct {
	host   daemon.Host
	config atomic.Pointer[Config]
	status atomic.Pointer[Status]
	vipErr atomic.Pointer[error]
	alarms alarms

	followed atomic.Pointer[followed]
	started  time.Time
}

func newPart(h daemon.Host) daemon.Part[Config] {
	p := &part{host: h, alarms: alarms{emit: h.Emit}, started: time.Now()}
	p.status.Store(&Status{})
	p.vipErr.Store(new(error))
	return p
}

func (p *part) Set(c Config) { p.config.Store(&c) }

// Status returns the latest status of the database cluster, as a value of type Status.
func (p *part) Status() any { return *p.status.Load() }

// Routes returns the API routes that serve the latest status of the database cluster, and that move the primary away.
func (p *part) Routes() []control.Route {
	op := control.Op{
		Pattern: "GET /v1/mariadb",
		Name:    "getDatabase",
		Role:    control.Reader,
		Summary: "Show the database cluster",
	}

	return []control.Route{control.Typed(op, func(context.Context, control.None) (Status, error) { return *p.status.Load(), nil }), p.stepDownRoute()}
}

// Remove removes the VIPs from this machine. Replication continues. If the expiry of binary logs is suspended, it resumes
// at the server's next start.
func (p *part) Remove() error {
	config := p.config.Load()
	if config == nil { // drover agent --clear reads no configuration
		config = new(installedDefaults())
	}

	_, err := holdVIPs(p.host.State, nil)
	return errors.Join(err, dropKeepOption(config.SettingsFile))
}

// Run watches the servers and holds the VIPs until ctx ends. It reports a problem until drover mariadb init has run.
func (p *part) Run(ctx context.Context) error {
	var vips sync.WaitGroup
	defer vips.Wait()

	ctx, stop := context.WithCancel(ctx)
	defer stop()

	vips.Go(func() { p.keepVIPs(ctx) })

	var pause time.Duration
	for ok := true; ok; ok = sleep.For(ctx, pause) == nil && ctx.Err() == nil {
		config := p.config.Load()
		pause = watchEvery
		switch c, err := Open(*config, nil); {
		case errors.Is(err, errNoSecret):
			p.publish(Status{
				Writes: WritesStopped,
				Problems: problem("this server", "NEW", Reword(config.Flavor(), "run: drover mariadb init"),
					"is not set up"),
			})
		case err != nil:
			return err
		default:
			p.watch(ctx, c, config)
			pause = 0 // the heartbeat and the lease must go on
		}
	}

	return nil
}

// keepVIPs reconciles the VIPs at each tick, and at once when an address changes, as when VRRP moves a VIP.
func (p *part) keepVIPs(ctx context.Context) {
	addresses, _ := rtnl.Watch(rtnl.Address, nil) // without it, the tick notices
	defer addresses.Close()

	keeper := newVIPKeeper(p.host.State, p.config.Load)
	defer keeper.changes.Close()

	for ctx.Err() == nil {
		keeper.reconcile(addresses.Take() != 0)
		p.vipErr.Store(new(keeper.err))

		select {
		case <-ctx.Done():
		case <-sleep.Tick(watchEvery):
		case <-addresses.Changed():
		}
	}
}

// watch writes the heartbeat, polls the servers, runs due repairs and publishes the status. It
// returns when ctx ends, or when the configuration or the secret changes.
func (p *part) watch(ctx context.Context, c *Cluster, config *Config) {
	defer c.Close()

	var heart sync.WaitGroup
	defer heart.Wait()

	ctx, stop := context.WithCancel(ctx)
	defer stop()

	heart.Go(func() { c.beat(ctx) })
	auto := newPilot(c, p.host.Emit)
	auto.unused = p.lastUnused

	if config.AutoFailover {
		heart.Go(func() { auto.run(ctx) })
	}

	long := jobs{emit: p.host.Emit, started: p.started}
	defer func() {
		stop()
		long.running.Wait()
	}()

	logs := logKeeper{name: c.self.Name, file: config.SettingsFile, emit: p.host.Emit}

	var calm calmWatch
	var beat time.Duration
	var beatAt time.Time
	for ok := true; ok && p.config.Load() == config; ok = sleep.For(ctx, watchEvery) == nil {
		if s, _ := readSecret(config.SecretFile); s != c.secret {
			return
		}

		calm.poll(ctx, c)
		if now := c.servers.latest().Heartbeat; now != beat {
			beat = now
			beatAt = time.Now()
		}

		status := c.describe(time.Since(beatAt) < topology.HeartbeatLimit)
		c.borrowQuorum(auto.session.Load())
		c.explainFailover(ctx, &status, *auto.failure.Load(), func(*quorum) store.State { return *auto.state.Load() })
		c.inspectSelf(ctx)
		long.startDue(ctx, c)
		status.Problems = append(status.Problems, p.followSecrets(ctx, c)...)

		name := c.self.Name
		if done, err := c.runRepair(ctx); err != nil {
			status.Problems = append(status.Problems,
				problem(name, "FAILED", "see drover mariadb status", "needs a step that fails: %v", err)...)
		} else if done.state != "" {
			p.host.Emit(daemon.Event{State: done.state, Subject: name, Message: name + " " + done.message})
		}

		status.Problems = append(status.Problems, logs.keep(ctx, c.self, p.whoNeedsLogs(config, &status))...)

		if err := *p.vipErr.Load(); err != nil {
			status.Problems = append(status.Problems,
				problem(name, "NO_VIP", "check the vip lines of drover.conf", "can't hold a VIP: %v", err)...)
		}

		calm.note(c, &status)
		if ctx.Err() == nil {
			c.reword(&status)
			p.publish(status)
		}
	}
}

func (p *part) publish(s Status) {
	p.status.Store(&s)
	p.alarms.update(time.Now(), &s)
}
