package verdict

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/net/control"
)

// maxLag is how late a client may begin. On a slower machine, a timeout could be the machine's fault.
const maxLag = time.Second

var (
	errOverload = errors.New("the machine is overloaded")
	errClash    = errors.New("the second change can't be made after the first")
)

// A rig plays one scenario in a lab of its own.
type rig struct {
	ctx       context.Context
	lab       *lab.Lab
	directors map[string]*control.Client // by node
	service   Service
	servers   map[string]server
	history   time.Duration  // from began to the change
	tasks     sync.WaitGroup // end with ctx
	idle      atomic.Int64   // a Change's Idle
	changing  time.Duration  // how long it took to make the changes

	mu sync.Mutex // protects Requests, Messages, lag, and the setting of began
	Trial
	began time.Time // of the clients
	lag   time.Duration
}

// play runs a scenario. After an error the trial proves nothing.
func play(ctx context.Context, s Scenario) (Trial, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	r := &rig{
		ctx:       ctx,
		directors: map[string]*control.Client{},
		service:   s.Site.Service,
		servers:   map[string]server{},
		history:   warmUp,
		Trial:     Trial{Scenario: s},
		began:     time.Now(),
	}
	if s.Long {
		r.history = max(warmUp, *longHistory)
	}

	changed, err := r.run()
	cancel()
	r.tasks.Wait()

	r.countFrom(changed)
	err = cmp.Or(r.overload(), err, r.brokenBefore())

	if r.lab != nil {
		err = errors.Join(err, r.lab.Down())
	}

	return r.Trial, err
}

// run builds the site, starts its clients, and watches it. It returns when it made the changes.
func (r *rig) run() (changed time.Duration, err error) {
	if err := r.build(); err != nil {
		return 0, err
	}
	if err := r.awaitCheck(); err != nil {
		return 0, err
	}

	// A change must come at any point of the director's rounds. The first second is for IPv6 addresses that it adds.
	latest := 5000
	if r.Site.Checked {
		latest = 11000
	}

	d := dice{rand.New(rand.NewPCG(r.Seed, 3))}
	r.pause(time.Duration(d.between(1000, latest)) * time.Millisecond)

	r.begin()
	r.startVisitors()
	r.startHabits(false)
	return r.watch()
}

// begin sets the clock to zero. Messages that the director has sent since its start still count.
func (r *rig) begin() {
	r.mu.Lock()
	defer r.mu.Unlock()

	for i := range r.Messages {
		r.Messages[i].At -= time.Since(r.began)
	}

	r.began = time.Now()
}

// countFrom makes all recorded times count from this one.
func (r *rig) countFrom(zero time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for i := range r.Requests {
		r.Requests[i].At -= zero
		r.Requests[i].Ended -= zero
	}

	for i := range r.Polls {
		r.Polls[i].At -= zero
	}

	for i := range r.Messages {
		r.Messages[i].At -= zero
	}
}

// watch polls the verdict before and after the changes, and returns when it made them.
func (r *rig) watch() (changed time.Duration, err error) {
	if err := r.pollUntil(r.history); err != nil {
		return 0, err
	}

	first := time.Now()

	for i, c := range r.Changes {
		if err := r.apply(c); err != nil && i > 0 {
			return 0, fmt.Errorf("%w: %w", errClash, err)
		} else if err != nil {
			return 0, err
		}
	}

	changed = time.Since(r.began)
	r.changing = time.Since(first)
	r.startHabits(true)

	// New clients don't know the path's MTU. ip can't remove an IPv6 entry behind an unreachable
	// route, and keeps trying.
	if err := r.shell(lab.Client, "timeout 1 "+r.Site.ip()+" route flush cache || [ $? = 124 ]"); err != nil {
		return changed, err
	}

	// The last poll of the window, and that of the trial, come just in time to count.
	const margin = 100 * time.Millisecond
	for _, until := range []time.Duration{window - margin, end - margin} {
		if err := r.pollUntil(changed + until); err != nil {
			return changed, err
		}
	}

	// A request that hangs needs this long to fail.
	r.pause(timeout + time.Duration(r.idle.Load()))
	return changed, nil
}

func (r *rig) apply(c Change) (err error) {
	r.idle.Add(int64(c.Idle))

	switch {
	case c.Edit != nil:
		c.Edit(&r.service)
		return r.reload()
	case c.Noise != Noise{}:
		return r.makeNoise(c.Noise)
	case c.ScriptOn != "":
		return r.shell(c.ScriptOn, c.Script)
	}

	for _, node := range c.Machines {
		if c.Script != "" {
			err = errors.Join(err, r.shell(node, c.Script))
		} else {
			err = errors.Join(err, r.servers[node].become(c.Application))
		}
	}

	return err
}

// pollUntil records the verdict each second, and at the end.
func (r *rig) pollUntil(end time.Duration) error {
	for time.Since(r.began) < end && r.pause(min(time.Second, end-time.Since(r.began))) {
		problems, err := r.verdict()
		if err != nil {
			return err
		}
		r.Polls = append(r.Polls, Poll{time.Since(r.began), problems})
	}

	return r.ctx.Err()
}

// verdict returns the problems that make the verdict not ok.
func (r *rig) verdict() ([]Problem, error) {
	ctx, cancel := context.WithTimeout(r.ctx, window)
	defer cancel()

	var v struct{ Problems []Problem }
	err := r.directors[lab.Director].Do(ctx, "GET", "/v1/verdict", nil, &v)
	return slices.DeleteFunc(v.Problems, Problem.isNotice), err
}

// noteLag records how late a client began. In a long history only the last part counts: one stall of the machine would
// else spoil all labs that wait.
func (r *rig) noteLag(lag time.Duration) {
	if time.Since(r.began) < r.history-warmUp {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.lag = max(r.lag, lag)
}

func (r *rig) overload() error {
	if r.lag > maxLag {
		return fmt.Errorf("%w: a client began %v late", errOverload, r.lag)
	}
	return nil
}

// brokenBefore returns an error if a request failed before the change began.
func (r *rig) brokenBefore() error {
	for _, request := range r.Requests {
		if request.Failure != "" && request.Ended < -r.changing {
			return fmt.Errorf("a request failed %v before the change: %s", -request.Ended.Round(time.Second), request.Failure)
		}
	}

	return nil
}

// pause waits, and reports whether the trial goes on.
func (r *rig) pause(d time.Duration) bool {
	select {
	case <-r.ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// closeAtEnd closes c when the trial ends, or when the result is called.
func (r *rig) closeAtEnd(c io.Closer) (closeNow func()) {
	stop := context.AfterFunc(r.ctx, func() { c.Close() })
	return func() {
		stop()
		c.Close()
	}
}
