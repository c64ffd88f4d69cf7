package checker

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/netip"
	"os"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/text/charset"
)

// A Runner runs health checks until it is closed.
type Runner struct {
	report    func(Report)
	ctx       context.Context // cancelled by Close
	cancel    context.CancelFunc
	reports   chan Report
	reporting sync.WaitGroup // the goroutine that calls report
	probing   sync.WaitGroup // one goroutine for each check
	roles     roleGroups
	vips      VIPs

	mu      sync.Mutex // protects running
	running map[Key]*run
}

// A run is a running check and its state.
type run struct {
	check Check
	key   Key
	stop  context.CancelFunc
	hold  hold // of a check with a Role

	mu    sync.Mutex // protects state
	state State
}

// New returns a Runner without checks. It calls report for a check's first result, when the check goes up or down or
// changes its weight, and for each failure if LogAll is set. All calls come from one goroutine, in the order of each
// check's results.
func New(report func(Report)) *Runner {
	ctx, cancel := context.WithCancel(context.Background())
	r := &Runner{report: report, ctx: ctx, cancel: cancel, reports: make(chan Report, 256), running: map[Key]*run{}}
	r.reporting.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case reporting := <-r.reports:
				report(reporting)
			}
		}
	})

	return r
}

// Set replaces the set of running checks. Checks that already run are not disturbed, and equal
// checks run only once. The map known supplies the first state of a new check. A check without an
// entry starts up, or down if Timing.StartDown is set.
func (r *Runner) Set(checks []Check, known map[Key]State) {
	r.mu.Lock()
	defer r.mu.Unlock()

	begin := make(chan struct{}) // checks with a role must know all their peers first
	defer close(begin)

	wanted := make(map[Key]bool, len(checks))
	for i := range checks {
		key := checks[i].Key()
		if wanted[key] {
			continue
		}

		wanted[key] = true

		if r.running[key] == nil {
			state, ok := known[key]
			if !ok {
				state = State{Up: !checks[i].StartDown}
			}
			r.start(checks[i], key, state, begin)
		}
	}

	for key, run := range r.running {
		if !wanted[key] {
			run.stop()
			delete(r.running, key)
		}
	}
}

// SetVIPs replaces the VIPs, which checks avoid as their source address. The map's keys are the
// VIPs, and a value is true if the real servers have that VIP too. The Runner keeps the map, and
// does not copy it.
func (r *Runner) SetVIPs(onServers map[netip.Addr]bool) { r.vips.set(onServers) }

// States returns the current state of each check.
func (r *Runner) States() map[Key]State {
	r.mu.Lock()
	defer r.mu.Unlock()

	states := make(map[Key]State, len(r.running))
	for key, run := range r.running {
		run.mu.Lock()
		states[key] = run.state
		run.mu.Unlock()
	}

	return states
}

// State returns the current state of a check, or false if the Runner does not run it.
func (r *Runner) State(key Key) (State, bool) {
	r.mu.Lock()
	run := r.running[key]
	r.mu.Unlock()

	if run == nil {
		return State{}, false
	}

	run.mu.Lock()
	defer run.mu.Unlock()

	return run.state, true
}

// Close cancels all probes and waits for them to end.
func (r *Runner) Close() {
	r.cancel()
	r.probing.Wait()
	r.reporting.Wait()
}

func (r *Runner) start(c Check, key Key, state State, begin <-chan struct{}) {
	ctx, stop := context.WithCancel(r.ctx)
	c.VIPs = &r.vips
	run := &run{check: c, key: key, stop: stop, state: state}
	r.running[key] = run

	prober := newProber(&run.check)
	if role := c.Role(); role != nil {
		prober = &roleProber{
			check:  &run.check,
			groups: &r.roles,
			hold:   &run.hold,
			member: r.roles.join(role, c.Addr.Addr(), state.Up),
		}
	}

	r.probing.Go(func() {
		defer stop()
		<-begin
		r.loop(ctx, run, prober)
	})
}

// loop probes until ctx ends. The first probe starts at a random time within the warmup, so that checks don't all run
// at once after a start or a reload.
func (r *Runner) loop(ctx context.Context, run *run, prober prober) {
	role, hasRole := prober.(*roleProber)
	if hasRole {
		defer role.close()
	}

	if waits, ok := prober.(interface{ interrupt() }); ok {
		defer context.AfterFunc(ctx, waits.interrupt)()
	}

	due := schedule{every: run.check.Delay, next: time.Now().Add(randomUpTo(run.check.Warmup))}
	timer := time.NewTimer(time.Until(due.next))
	defer timer.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}

		result := runProbe(ctx, prober)
		if ctx.Err() != nil {
			return // a cancelled probe is not a failure
		}

		was := run.state // only this goroutine writes it
		next, report, retry := step(was, result, &run.check.Timing)

		run.mu.Lock()
		run.state = next
		run.mu.Unlock()

		if shouldReport(was, &report, &run.check.Timing) {
			report.Key = run.key
			select {
			case r.reports <- report:
			case <-ctx.Done():
				return
			}
		}

		if hasRole {
			r.roles.setServing(role.member, next.Up)
		}

		if retry {
			timer.Reset(run.check.RetryDelay)
		} else {
			timer.Reset(due.after(time.Now()))
		}
	}
}

// A schedule keeps a check's probes on a fixed grid of times. A stall of the machine, or many servers failing together,
// bunches probes up. They spread out again because each check returns to its own grid.
type schedule struct {
	every time.Duration
	next  time.Time
}

// after moves a check's schedule on to its next probe, and returns the time until then. It skips a
// probe that would come within half of the check's interval.
func (s *schedule) after(now time.Time) time.Duration {
	late := now.Add(s.every / 2).Sub(s.next)
	s.next = s.next.Add((late/s.every + 1) * s.every)
	return s.next.Sub(now)
}

func randomUpTo(d time.Duration) time.Duration {
	if d <= 0 {
		return 0
	}
	return rand.N(d)
}

// A prober probes one server, and may keep state between probes. An error from probe says why the
// server is unhealthy. The returned weight replaces the server's weight if the result named sets is
// true, and is added to it otherwise.
type prober interface {
	probe(ctx context.Context) (weight int, sets bool, err error)
}

// runProbe runs one probe and times it.
func runProbe(ctx context.Context, a prober) Result {
	begin := time.Now()
	weight, sets, err := a.probe(ctx)
	r := Result{At: time.Now(), OK: err == nil, Weight: weight, SetsWeight: sets}
	r.Took = r.At.Sub(begin)

	if notes, ok := a.(interface{ note() string }); ok {
		r.Note = charset.Readable(notes.note())
	}

	if role, ok := a.(*roleProber); ok {
		r.Holds = role.holds
	}
	if dialog, ok := a.(*dialogProber); ok {
		r.Full = dialog.full
	}
	if err != nil {
		r.Reason = reason(err)
		r.TimedOut = errors.Is(err, os.ErrDeadlineExceeded)
		_, r.Final = errors.AsType[wrongRole](err)
	}

	return r
}

// newProber returns the prober for the check's kind.
func newProber(c *Check) prober {
	if helper != nil && c.probesAsRoot() {
		return helperProber{c.id()}
	}

	switch c.Kind {
	case KindHTTP, KindSSL:
		return &httpProber{check: c}
	case KindMisc:
		return &miscProber{check: c}
	case KindFile:
		return &fileProber{check: c}
	case KindSMTP:
		return &smtpProber{check: c}
	case KindDNS:
		return &dnsProber{check: c}
	case KindUDP:
		return &udpProber{check: c}
	case KindPing:
		return &pingProber{check: c}
	case KindDialog:
		return &dialogProber{check: c}
	}

	return newTCPProber(c)
}
