package notify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// sendPending sends messages until nothing is pending or one fails, and returns the last error. It
// goes on past a message that is refused for a second time, so that one bad event doesn't hold back
// the others.
func (o *outbox) sendPending(ctx context.Context) (failure error) {
	for next := 0; next < len(o.pending); {
		o.pause(ctx, o.limiter.Reserve().Delay(), nil)
		o.collect()
		began := time.Now()

		n, err := o.attempt(ctx, o.pending[next:])
		if ctx.Err() != nil && err != nil {
			return err
		}
		if err == nil {
			o.pending = slices.Delete(o.pending, next, next+n)
			o.delivered(n)
			continue
		}

		if !o.failing {
			o.log.Warn("a notification was not delivered: retrying for 10 minutes",
				"receiver", o.name, "error", brief(err))
		}

		o.failures.record(o.name, brief(err))
		o.failing = true
		failure = err

		_, refused := errors.AsType[refusal](err)
		again := refused && o.pending[next].refused

		for _, m := range o.pending[next : next+n] {
			m.refused = m.refused || refused
		}

		next += n
		if !again {
			if !refused {
				next = len(o.pending) // the others would have failed too
			}
			o.expire(next, began, err)
			return err
		}

		next -= o.expire(next, began, err)
	}

	return failure
}

// attempt sends one message. A panic only fails the attempt: the director must outlive its notifications.
func (o *outbox) attempt(ctx context.Context, waiting []*notice) (n int, err error) {
	defer func() {
		if fault := recover(); fault != nil {
			n = 1
			err = refusal{fmt.Errorf("panic: %v", fault)}
		}
	}()

	return o.receiver.send(ctx, waiting, o.limiter.Tokens() < 1)
}

func (o *outbox) delivered(n int) {
	o.waiting.Add(int64(-n))
	o.counters.delivered.Add(float64(n))
	o.failures.record(o.name, nil)

	if o.failing && !slices.ContainsFunc(o.pending, func(n *notice) bool { return n.refused }) {
		o.failing = false
		o.log.Info("notifications are delivered again", "receiver", o.name)
	}
}

// expire gives up on old events after a failed delivery. Of the first n pending events, it drops the events that had
// been queued for at least retryPeriod when the attempt began. It returns how many it dropped.
func (o *outbox) expire(n int, began time.Time, err error) (expired int) {
	for expired < n && began.Sub(o.pending[expired].queued) >= retryPeriod {
		expired++
	}

	if expired > 0 {
		o.log.Error("gave up on notifications after 10 minutes",
			"receiver", o.name, "events", expired, "first", o.pending[0].Message, "error", brief(err))
		o.pending = slices.Delete(o.pending, 0, expired)
		o.waiting.Add(int64(-expired))
		o.counters.lost.Add(float64(expired))
	}

	return expired
}
