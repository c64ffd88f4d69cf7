// Package director is the daemon: one event loop joins what the configuration wants, what the checks find and what
// the operator says, and puts the services that come of it into the data path. The data path forwards on its own:
// when the director ends, by will or not, nothing is lost but the checks.
package director

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"time"

	"github.com/drover-lvs/drover/internal/bfd"
	"github.com/drover-lvs/drover/internal/checker"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/connsync"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/pool"
	"github.com/drover-lvs/drover/internal/status"
	"github.com/drover-lvs/drover/internal/vrrp"
)

// Director is a running daemon. Its methods may be called from any goroutine while Run runs; the state is the loop's
// alone.
type Director struct {
	options    Options
	reports    chan checker.Report
	changes    chan vrrp.Change
	neighbours chan bfd.Change
	requests   chan func()
	heard      chan []connsync.Word
	done       chan struct{} // closed when the loop has ended
	events     *journal

	// What follows belongs to the loop.
	checks      *checker.Runner
	config      *config.Config
	before      []config.Instance // of the configuration before
	pools       []*poolState
	byCheck     map[checker.Key][]place
	known       map[checker.Key]checker.State
	words       map[status.ServerID]lastWord         // of operators
	more        extra                                // of what is kept, for a later version
	managed     map[lvs.ServiceKey][]destinationAddr // what is in the data path because of us
	restored    kept                                 // by an earlier director, until the first configuration is in use
	leaving     []netip.Addr                         // see SetLeaving
	holding     pool.Holding
	failed      error         // why the data path is not as it should be; nil: it is
	retryAt     time.Time     // of the next try, where failed or something was refused,
	pause       time.Duration // and how long that was put off
	lookedAt    time.Time     // whether the services are there
	reloaded    status.Reloaded
	unsaved     bool
	saver       saver
	warnedAlone bool
	saveError   error
	startedAt   time.Time
}

// New gives a director that has not begun.
func New(o Options) *Director {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Addresses == nil {
		o.Addresses = hostAddresses
	}
	return &Director{
		options:    o,
		reports:    make(chan checker.Report, 1024),
		changes:    make(chan vrrp.Change, 1024),
		neighbours: make(chan bfd.Change, 1024),
		requests:   make(chan func()),
		done:       make(chan struct{}),
		events:     newJournal(),
		byCheck:    map[checker.Key][]place{},
		known:      map[checker.Key]checker.State{},
		words:      map[status.ServerID]lastWord{},
		heard:      make(chan []connsync.Word, 256),
		saver:      saver{done: make(chan error, 1)},
		managed:    map[lvs.ServiceKey][]destinationAddr{},
	}
}

// Run loads the configuration, and then keeps the data path to it until ctx ends. ready is called when the services
// are in force; beat each time the loop has gone round, at least every second. The error is that of a configuration
// which can't be used at start; later ones are told and survived.
func (d *Director) Run(ctx context.Context, ready, beat func()) error {
	d.startedAt = d.options.Now()
	if err := d.begin(); err != nil {
		close(d.done)
		return err
	}
	d.suspend()
	d.checks = checker.New(d.report)
	defer d.checks.Close()
	defer close(d.done) // before that, or a check that reports would wait for the loop
	d.startChecks()
	stopSync := d.startSync(ctx)
	stopNeighbours := d.startNeighbours(ctx)
	stopRouter := d.startRouter(ctx)
	ready()
	d.loop(ctx, beat)
	stopRouter()
	stopSync()
	stopNeighbours()
	d.end()
	return nil
}

// report is called by the checks. It waits for the loop, which never waits for the checks.
func (d *Director) report(r checker.Report) {
	select {
	case d.reports <- r:
	case <-d.done:
	}
}

// do has the loop call f, and waits until it has.
func (d *Director) do(ctx context.Context, f func()) error {
	finished := make(chan struct{})
	select {
	case d.requests <- func() { defer close(finished); f() }:
	case <-d.done:
		return status.ErrEnded
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case <-finished:
		return nil
	case <-d.done:
		return status.ErrEnded
	}
}

// tick is how often the loop looks at what time alone changes: overrides that expire, servers that start slowly,
// a data path that is to be tried again.
const tick = time.Second

func (d *Director) loop(ctx context.Context, beat func()) {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for {
		beat()
		select {
		case <-ctx.Done():
			return
		case r := <-d.reports:
			d.takeReports(r)
		case c := <-d.changes:
			d.tellRouter(c)
		case c := <-d.neighbours:
			d.takeNeighbour(c)
		case f := <-d.requests:
			f()
		case words := <-d.heard:
			d.hear(words)
		case err := <-d.saver.done:
			d.saved(err)
		case <-ticker.C:
			d.pass()
		}
	}
}

// takeReports takes a report and those that wait behind it: what fails together is judged together, and reaches the
// data path in one change.
func (d *Director) takeReports(r checker.Report) {
	d.take(r)
	for range len(d.reports) {
		d.take(<-d.reports)
	}
	d.settle()
}

func (d *Director) take(r checker.Report) {
	places := d.byCheck[r.Key]
	if len(places) == 0 {
		return // of a check that has gone while its report waited
	}
	was := d.known[r.Key]
	d.known[r.Key] = r.State
	for _, at := range places {
		p := d.pools[at.pool]
		d.tellCheck(p, at, was, r)
		p.touched = p.touched || r.Changed
	}
	d.unsaved = d.unsaved || r.Changed
}

// pass does what time alone asks for.
func (d *Director) pass() {
	now := d.options.Now()
	d.expireOverrides(now)
	for _, p := range d.pools {
		p.touched = p.touched || p.ramping
	}
	if d.holding.Held() {
		d.touchAll()
	}
	if d.failed != nil && !now.Before(d.retryAt) {
		d.touchAll()
	}
	for _, p := range d.pools {
		p.touched = p.touched || len(p.refused) > 0 && !now.Before(d.retryAt)
	}
	d.look(now)
	if d.suspend() {
		d.startChecks()
	}
	d.settle()
	d.save()
}

// lookEvery is how often the director looks whether its services are there.
const lookEvery = 5 * time.Second

// look has the services put back if they have gone, as when the data path was unloaded.
func (d *Director) look(now time.Time) {
	if d.options.Look == nil || now.Sub(d.lookedAt) < lookEvery {
		return
	}
	d.lookedAt = now
	for _, p := range d.pools {
		if len(p.applied) == 0 {
			continue
		}
		if err := d.options.Look(p.applied[0].ServiceKey); errors.Is(err, lvs.ErrNoService) {
			d.log(slog.LevelWarn, status.Event{Kind: status.KindDataPath, State: "GONE", Message: "Services are missing from the data path: adding them again"})
			for _, p := range d.pools {
				p.wanted, p.applied = nil, nil
			}
			d.managed = map[lvs.ServiceKey][]destinationAddr{}
			d.touchAll()
			d.settle()
			if d.options.Router != nil {
				d.options.Router.Refresh()
			}
		}
		return // one stands for all
	}
}

func (d *Director) touchAll() {
	for _, p := range d.pools {
		p.touched = true
	}
}

// begin takes over what an earlier director has left, and puts the configuration's services into the data path.
func (d *Director) begin() error {
	c, err := d.options.Load()
	if err != nil {
		return err
	}
	served := map[string]bool{}
	for i := range c.VirtualServers {
		served[c.VirtualServers[i].Name] = true
	}
	kept, news, err := d.options.Keep.read(served)
	for _, line := range news {
		d.options.Log.Warn(line)
	}
	if err != nil { // and it must not be overwritten
		d.options.Log.Error("can't read the state file: this director will not save its state", "error", err)
		d.options.Keep.lost, d.saveError = err, err
	}
	d.restore(kept)
	d.use(c)
	if c.Global.Flush {
		if err := d.flush(); err != nil {
			d.dataPathFailed(err)
		}
	}
	d.initFiles()
	d.setTimeouts()
	d.settle()
	d.spread()
	d.options.Log.Info("the director has started", "config", c.File, "virtual_servers", len(d.pools), "checks", len(d.byCheck))
	return nil
}

// setTimeouts sets lvs_timeouts; what it does not name is left as it is.
func (d *Director) setTimeouts() {
	if d.config.Global.Timeouts == (lvs.Timeouts{}) {
		return
	}
	t, err := d.options.Open()
	if err == nil {
		err = joinClose(t.SetTimeouts(d.config.Global.Timeouts), t)
	}
	if err != nil {
		d.options.Log.Error("can't set lvs_timeouts", "error", err)
	}
}

// initFiles writes the track_files that are to have a number from the start.
func (d *Director) initFiles() {
	for _, f := range d.config.Files {
		mode := os.O_WRONLY | os.O_CREATE | os.O_EXCL
		if f.Overwrite {
			mode = os.O_WRONLY | os.O_CREATE | os.O_TRUNC
		}
		file, err := os.OpenFile(f.Path, mode, 0o644)
		if errors.Is(err, fs.ErrExist) {
			continue
		}
		if err == nil {
			_, err = fmt.Fprintln(file, f.Number)
			err = errors.Join(err, file.Close())
		}
		if err != nil {
			d.options.Log.Error("can't write a track_file", "file", f.Path, "error", err)
		}
	}
}

func (d *Director) flush() error {
	t, err := d.options.Open()
	if err != nil {
		return err
	}
	d.managed = map[lvs.ServiceKey][]destinationAddr{}
	return joinClose(t.Flush(), t)
}

// end leaves the services as they are, unless the configuration says otherwise.
func (d *Director) end() {
	d.farewell()
	if d.config.Global.FlushOnStop != config.FlushNothing {
		if err := d.clear(); err != nil {
			d.options.Log.Error("the services stay in the data path", "error", err)
		}
	}
	d.saveNow()
	d.options.Log.Info("the director has stopped", "ran", d.options.Now().Sub(d.startedAt).Round(time.Second))
}

// clear takes all that the director has put into the data path out of it.
func (d *Director) clear() error {
	if err := removeAll(d.options.Open, d.managed); err != nil {
		return err
	}
	d.managed = map[lvs.ServiceKey][]destinationAddr{}
	return nil
}

// removeAll takes services out of the data path, all in one change.
func removeAll(open func() (Table, error), gone map[lvs.ServiceKey][]destinationAddr) error {
	t, err := open()
	if err != nil {
		return err
	}
	if err := t.Begin(); err != nil {
		return joinClose(err, t)
	}
	if err := remove(t, gone); err != nil {
		return joinClose(err, t)
	}
	return joinClose(t.Commit(), t)
}

func joinClose(err error, t Table) error {
	if closing := t.Close(); err == nil && closing != nil {
		return fmt.Errorf("close the table: %w", closing)
	}
	return err
}
