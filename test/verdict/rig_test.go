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
	servers   map[string]*server
	began     time.Time      // of the clients
	tasks     sync.WaitGroup // end with ctx
	visitors  sync.WaitGroup
	idle      atomic.Int64  // a Change's Idle
	changing  time.Duration // how long it took to make the changes

	mu sync.Mutex // protects Requests and lag
	Trial
	lag time.Duration
}

// play runs a scenario. After an error the trial proves nothing.
func play(ctx context.Context, s Scenario) (_ Trial, err error) {
	ctx, cancel := context.WithCancel(ctx)
	r := &rig{ctx: ctx, service: s.Site.Service, servers: map[string]*server{}, directors: map[string]*control.Client{}, Trial: Trial{Scenario: s}}
	defer func() {
		cancel()
		r.tasks.Wait()
		if r.lab != nil {
			err = errors.Join(err, r.lab.Down())
		}
	}()

	if err := r.build(); err != nil {
		return r.Trial, err
	}
	if err := r.awaitCheck(); err != nil {
		return r.Trial, err
	}

	// A change must come at any point of the director's rounds. The first second is for IPv6 addresses that it adds.
	d := dice{rand.New(rand.NewPCG(s.Seed, 3))}
	r.pause(time.Duration(d.between(1000, map[bool]int{false: 5000, true: 11000}[s.Site.Checked])) * time.Millisecond)
	r.began = time.Now()

	stop := make(chan struct{})
	r.visitors.Go(func() { r.visit(stop) })
	changed, err := r.watch()
	close(stop)
	r.visitors.Wait()

	for i := range r.Requests {
		r.Requests[i].At -= changed
	}

	for i := range r.Polls {
		r.Polls[i].At -= changed
	}

	return r.Trial, cmp.Or(r.overload(), err, r.brokenBefore())
}

// watch polls the verdict before and after the changes, and returns when it made them.
func (r *rig) watch() (changed time.Duration, err error) {
	if err := r.pollUntil(warmUp); err != nil {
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

	// New clients don't know the path's MTU. ip can't remove an IPv6 entry behind an unreachable
	// route, and keeps trying.
	err = r.shell(lab.Client, "timeout 1 "+r.Site.ip()+" route flush cache || [ $? = 124 ]")
	return changed, cmp.Or(err, r.pollUntil(changed+window-100*time.Millisecond))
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
			err = errors.Join(err, r.run(node, c.Application))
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
	return slices.DeleteFunc(v.Problems, func(p Problem) bool { return p.Level == "notice" }), err
}

func (r *rig) noteLag(lag time.Duration) {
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

// brokenBefore returns an error if a request failed that the change can't have hit.
func (r *rig) brokenBefore() error {
	if failed, all := r.count(-2*warmUp, -r.changing-timeout-maxLag); failed > 0 {
		return fmt.Errorf("%d of %d requests failed before the change", failed, all)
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
