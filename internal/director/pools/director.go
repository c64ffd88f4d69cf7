// Package pools maintains a director's pools of real servers. One loop combines the configuration,
// the health checks and the operator's overrides, and writes the resulting services to the data
// path. The data path forwards on its own: if the director stops or crashes, only the health checks
// stop.
package pools

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/net/connsync"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A Director maintains the pools of all virtual servers. It is a vital part of the director process, which can't run
// without it. Its methods are safe for concurrent use while Run is running.
type Director struct {
	host          daemon.DirectorHost
	options       Options
	configs       chan *config.Config
	reports       chan checker.Report
	requests      chan func()
	peerOverrides chan []connsync.Override
	quick         *quickProbes
	done          chan struct{} // closed when the loop has ended

	// Optional callbacks, which other parts set before Run.
	sendOverrides func(*connsync.Overrides)
	sendUnserved  func(int)
	onRepair      func()

	// Only the loop's goroutine may use the remaining fields.
	checks      *checker.Runner
	config      *config.Config
	pools       []*poolState
	byCheck     map[checker.Key][]checkRef
	checkStates map[checker.Key]checker.State

	overrides   map[status.ServerID]overrideEntry // including the cleared overrides
	leaving     []netip.Addr                      // see SetLeaving
	lastStandby map[status.ServerID]time.Time     // see dateFailures
	guardState  pool.GuardState                   // of the mass failure guard

	// These fields describe the data path.
	managed     map[lvs.ServiceKey][]destinationAddr // the services and servers that we added
	dataPathErr error                                // why the last update failed, or nil
	retryAt     time.Time                            // when to retry a failed update or refused entries
	retryDelay  time.Duration                        // current backoff for retryAt
	verifiedAt  time.Time                            // when repair last checked that the services exist

	// These fields describe the state file.
	restored storedState   // the previous director's state, until the first configuration is applied
	unknown  unknownFields // preserved for a later version
	unsaved  bool          // the file is out of date
	saver    saver
	saveErr  error

	added        int // virtual servers that the last reload added
	removed      int // virtual servers that it removed
	warnedNoSync bool
	startedAt    time.Time
}

// New returns a Director. Call Run to start it, and Set to configure it.
func New(host daemon.DirectorHost, o Options) *Director {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Addresses == nil {
		o.Addresses = hostAddresses
	}

	return &Director{
		host:          host,
		configs:       make(chan *config.Config),
		options:       o,
		reports:       make(chan checker.Report, 1024),
		requests:      make(chan func()),
		quick:         newQuickProbes(),
		done:          make(chan struct{}),
		byCheck:       map[checker.Key][]checkRef{},
		checkStates:   map[checker.Key]checker.State{},
		overrides:     map[status.ServerID]overrideEntry{},
		peerOverrides: make(chan []connsync.Override, 256),
		saver:         saver{done: make(chan error, 1)},
		managed:       map[lvs.ServiceKey][]destinationAddr{},
	}
}

// Run waits for the first configuration, and then maintains the pools until the director stops.
func (d *Director) Run(ctx context.Context) error {
	d.startedAt = d.options.Now()
	d.checks = checker.New(d.report)
	defer d.checks.Close()

	d.start(<-d.configs)
	d.updateSuspended()
	d.startChecks()

	d.loop()

	d.quick.replace(nil)
	close(d.done)

	// Let VRRP give up the VIPs before the services are removed.
	<-ctx.Done()
	d.stop()

	return nil
}

// report passes a health check's result to the loop. It may block, which is safe because the loop never waits for the
// checks.
func (d *Director) report(r checker.Report) {
	select {
	case d.reports <- r:
	case <-d.done:
	}
}

// do runs f on the goroutine of the Director's event loop, and waits for f to finish. It returns
// status.ErrEnded if the loop has stopped.
func (d *Director) do(ctx context.Context, f func()) error {
	finished := make(chan struct{})
	request := func() {
		defer close(finished)
		f()
	}

	select {
	case d.requests <- request:
	case <-d.done:
		return status.ErrEnded
	case <-ctx.Done():
		return ctx.Err()
	}

	// From here on ctx no longer counts, because f may be writing to the caller's variables.
	select {
	case <-finished:
		return nil
	case <-d.done:
		return status.ErrEnded
	}
}

// tickInterval is how often the loop does time-driven work, such as expiring overrides, advancing
// slow start and retrying the data path. Without any, it ticks at sleep.Slow.
const tickInterval = time.Second

func (d *Director) loop() {
	var tick <-chan time.Time
	busy := false // the tick comes within a second

	for {
		// A tick that is due stays as it is, or a steady stream of reports could put it off for ever.
		if tick == nil || !busy && d.hasTimedWork() {
			busy = d.hasTimedWork()
			tick = sleep.Tick(sleep.SlowUnless(busy, tickInterval))
		}

		select {
		case <-d.host.Stopping:
			return
		case r := <-d.reports:
			d.handleReports(r)
		case <-d.quick.changed:
			d.markProbedDirty()
			d.reconcile()
		case c := <-d.configs:
			d.reload(c)
		case f := <-d.requests:
			f()
		case overrides := <-d.peerOverrides:
			d.mergeOverrides(overrides)
		case err := <-d.saver.done:
			d.finishSave(err)
		case <-tick:
			tick = nil
			d.tick()
		}
	}
}

// handleReports handles r and all queued reports as one batch, so that simultaneous failures are evaluated together and
// cause one update of the data path.
func (d *Director) handleReports(r checker.Report) {
	d.handleReport(r)
	for range len(d.reports) {
		d.handleReport(<-d.reports)
	}

	d.reconcile()
}

func (d *Director) handleReport(r checker.Report) {
	refs := d.byCheck[r.Key]
	if len(refs) == 0 {
		// The check was removed while its report was queued.
		return
	}

	previous := d.checkStates[r.Key]
	d.checkStates[r.Key] = r.State

	for _, ref := range refs {
		p := d.pools[ref.pool]
		d.emitCheck(p, ref, previous, r)
		if !r.State.Up {
			d.emitStaysDown(p, ref)
		}

		if r.Changed {
			p.dirty = true
			d.unsaved = true
		}
	}
}

// tick does the periodic work: it expires overrides, advances slow start, retries and repairs the
// data path, and saves the state.
func (d *Director) tick() {
	now := d.options.Now()
	d.expireOverrides(now)

	retryDue := !now.Before(d.retryAt)
	for _, p := range d.pools {
		retriesRefused := retryDue && len(p.refused) > 0
		if retriesRefused || p.changesWithTime() {
			p.dirty = true
		}
	}

	retriesUpdate := retryDue && d.dataPathErr != nil
	if retriesUpdate || d.guardState.Active() {
		d.markAllDirty()
	}

	d.repair(now)

	if d.updateSuspended() {
		d.startChecks()
	}

	d.reconcile()
	d.save()
}

// hasTimedWork reports whether tick has more to do than to look for lost services.
func (d *Director) hasTimedWork() bool {
	if d.unsaved || d.dataPathErr != nil || d.guardState.Active() {
		return true
	}

	for _, o := range d.overrides {
		if !o.Empty() && !o.Until.IsZero() {
			return true
		}
	}

	return slices.ContainsFunc(d.pools, func(p *poolState) bool {
		return len(p.refused) > 0 || p.changesWithTime() || p.vs.HASuspend
	})
}

// checkAt returns the configuration of the check that ref locates.
func (d *Director) checkAt(ref checkRef) *checker.Check {
	return &d.pools[ref.pool].vs.RealServers[ref.server].Checks[ref.check]
}

func (d *Director) markAllDirty() {
	for _, p := range d.pools {
		p.dirty = true
	}
}
