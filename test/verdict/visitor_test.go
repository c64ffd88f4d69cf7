package verdict

import (
	"errors"
	"math/rand/v2"
	"net/netip"
	"time"
)

const maxRedirects = 5

// The WebSocket of a visitor carries a few more messages after the first.
const (
	laterMessages = 2
	messageGap    = 500 * time.Millisecond
)

// startVisitors sends the site's steady visitors.
func (r *rig) startVisitors() {
	if r.Site.Rate == 0 {
		return
	}

	d := dice{rand.New(rand.NewPCG(r.Seed, 1))}
	r.tasks.Go(func() {
		r.repeat(d, r.Site.Rate, func() bool {
			from := pick(d, r.Site.clients()...)
			q := r.drawQuestion(d)
			q.isLast = d.percent(50)

			r.tasks.Go(func() { r.record(func() error { return r.visit(from, q) }) })
			return true
		})
	})
}

// repeat calls step at once, and then at uneven times, rate times a second. It ends with the trial, or when step returns false.
func (r *rig) repeat(d dice, rate float64, step func() bool) {
	for due := time.Now(); step(); {
		gap := float64(time.Second) / rate * (0.5 + d.Float64())
		due = due.Add(time.Duration(gap))
		if !r.pause(time.Until(due)) {
			return
		}

		r.noteLag(time.Since(due))
	}
}

// record makes a request, and adds its result to the trial. One that the trial's end cuts short has no result.
func (r *rig) record(request func() error) {
	result := Request{At: time.Since(r.began)}
	if err := request(); err != nil {
		result.Failure = err.Error()
	}

	result.Ended = time.Since(r.began)
	if r.ctx.Err() != nil {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.Requests = append(r.Requests, result)
}

// visit asks a question on a new connection, and follows a few redirects.
func (r *rig) visit(from netip.Addr, q question) error {
	for range maxRedirects {
		if err := r.visitOnce(from, q); !errors.Is(err, errRedirected) {
			return err
		}
	}
	return errors.New("too many redirects")
}

func (r *rig) visitOnce(from netip.Addr, q question) error {
	deadline := soon()
	idle := time.Duration(r.idle.Load())

	s, err := r.open(from, deadline)
	if err != nil {
		return err
	}
	defer s.close()

	r.pause(idle)
	err = s.ask(q, deadline.Add(idle))
	if err != nil || r.Site.Protocol != WebSocket {
		return err
	}

	for range laterMessages {
		r.pause(messageGap)
		if err := s.ask(smallQuestion, soon()); err != nil {
			return err
		}
	}

	return nil
}
