package notify

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cenkalti/backoff/v5"
	"golang.org/x/time/rate"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

const (
	// outboxLength is how many events can wait for mail or for one web hook.
	outboxLength = 4096
	// retryPeriod is how long an event is retried. DingTalk bars a robot that has sent too much for this long.
	retryPeriod = 10 * time.Minute
	// The delay between attempts doubles from minRetryDelay to maxRetryDelay.
	minRetryDelay = time.Second
	maxRetryDelay = 30 * time.Second
	// batchDelay is how long a receiver that takes batches waits for the events that follow the first.
	batchDelay = 500 * time.Millisecond
)

// A notice is an event on its way to one receiver.
type notice struct {
	status.Event
	router  string // router_id
	queued  time.Time
	refused bool     // the receiver has refused it before
	served  []string // mail: the recipients that need no further attempt
}

// A receiver is a mail relay or a web hook.
type receiver interface {
	// send sends one message, made of the first n notices. n is at least 1, also with an error.
	// throttled means that the rate limit allows no further message at the moment.
	send(ctx context.Context, waiting []*notice, throttled bool) (n int, err error)
}

// A refusal is an error that may concern only one message: the receiver works, but did not take it.
type refusal struct{ error }

// A slowDown is an error with which the receiver asks for a pause.
type slowDown struct {
	error
	pause time.Duration
}

// An outbox delivers the events for one receiver in order. It keeps to the receiver's rate limit, and retries.
type outbox struct {
	name     string // for the log and the metrics; it has no secrets
	receiver receiver
	limiter  *rate.Limiter
	batches  bool
	log      *slog.Logger
	counters counters
	failures *failures

	incoming chan *notice
	closing  chan struct{} // closed after the last notice
	cancel   context.CancelFunc
	dropping bool // the last notice was dropped, and that was logged; Notifier.mu protects it
	repeats  status.RepeatFilter
	waiting  atomic.Int64

	// Only run uses these.
	pending []*notice
	failing bool // the last attempt failed, and that was logged
	hurried bool // closing has cut one pause short
}

// add queues an event, or drops it if the outbox is full.
func (o *outbox) add(e status.Event, router string) {
	e.Origin = status.Origin{} // don't keep an old configuration alive

	full := o.waiting.Load() >= outboxLength
	if full && !o.dropping {
		o.log.Error("events are dropped: the receiver is too slow", "receiver", o.name, "waiting", outboxLength)
	}

	o.dropping = full
	if full {
		o.counters.lost.Inc()
		return
	}

	o.waiting.Add(1)
	o.incoming <- &notice{Event: e, router: router, queued: time.Now()}
}

// retire closes the outbox of a receiver that has left the configuration.
func (o *outbox) retire() {
	close(o.closing)
	time.AfterFunc(shutdownTimeout, o.cancel)
}

// run delivers events until the outbox is closed and empty, or ctx ends.
func (o *outbox) run(ctx context.Context) {
	delays := &backoff.ExponentialBackOff{InitialInterval: minRetryDelay, MaxInterval: maxRetryDelay, Multiplier: 2}
	for ctx.Err() == nil && o.await(ctx) {
		err := o.sendPending(ctx)
		if err == nil {
			delays.Reset()
			continue
		}

		delay := delays.NextBackOff()
		if slow, ok := errors.AsType[slowDown](err); ok {
			delay = max(delay, slow.pause)
		}

		var interrupt chan *notice
		if _, ok := errors.AsType[refusal](err); ok { // the receiver works, so other events need not wait long
			interrupt = o.incoming
			if slices.ContainsFunc(o.pending, func(n *notice) bool { return !n.refused }) {
				delay = minRetryDelay
				interrupt = nil
			}
		}

		if len(o.pending) > 0 {
			o.pause(ctx, delay, interrupt)
		}
	}

	if n := o.waiting.Load(); n > 0 {
		o.counters.lost.Add(float64(n))
		o.log.Error("events were not delivered before the receiver was closed", "receiver", o.name, "events", n)
	}
}

// await waits until the outbox has an event to deliver. It returns false if the outbox is closed and empty, or ctx ends
// first.
func (o *outbox) await(ctx context.Context) bool {
	if len(o.pending) > 0 {
		return true
	}

	select {
	case n := <-o.incoming:
		o.pending = append(o.pending, n)
	case <-o.closing:
		o.collect()
		return len(o.pending) > 0
	case <-ctx.Done():
		return false
	}

	if o.batches {
		select {
		case <-time.After(batchDelay):
		case <-o.closing:
		}
	}

	return true
}

func (o *outbox) collect() {
	for range len(o.incoming) {
		o.pending = append(o.pending, <-o.incoming)
	}
}

// pause waits for the duration d. An event on the channel "interrupt" ends the wait, and joins the
// pending events. Closing the outbox ends one pause early, for a last attempt.
func (o *outbox) pause(ctx context.Context, d time.Duration, interrupt <-chan *notice) {
	if d <= 0 {
		return
	}

	closing := o.closing
	if o.hurried {
		closing = nil
	}

	select {
	case <-time.After(d):
	case n := <-interrupt:
		o.pending = append(o.pending, n)
	case <-closing:
		o.hurried = true
	case <-ctx.Done():
	}
}
