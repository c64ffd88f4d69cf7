package store

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// withdrawTimeout bounds the request that takes a contender out of the queue after its context has ended.
const withdrawTimeout = 2 * time.Second

// HoldOptions say how to contend for a name.
type HoldOptions struct {
	Data   []byte // shown to all who list the holders
	Shared bool   // hold it together with other shared holders
	NoWait bool   // fail with a *BusyError or ErrUnavailable instead of waiting

	// Delay is how long the name stays taken after the lease of a holder that has not released it. All contenders for a
	// name must use the same delay, and some process must call Sweep. Without a delay, the name has two holders if the
	// store ends a lease early.
	Delay time.Duration
}

// A BusyError says that others have the name, or wait for it.
type BusyError struct {
	Name  string
	Ahead []Holder
}

func (e *BusyError) Error() string { return fmt.Sprintf("%q is held by another process", e.Name) }

// Hold waits until it has name, in the order of arrival. The name is free again when it is released, or o.Delay after
// the lease has ended. Hold may return ErrLeaseLost, or the error of ctx.
//
// A lease serves one Hold at a time. If a request goes unanswered, only the lease's end is sure to remove the key. Hold
// or Release then end the lease, and the caller needs a new one.
func Hold(ctx context.Context, s Store, lease *Lease, name string, o HoldOptions) (*Held, error) {
	h := &Held{Key: name + "/" + rand.Text(), store: s, name: name, options: o, lease: lease}
	bounded, cancel := lease.bound(ctx)
	defer cancel()

	entry, err := h.contend(bounded)
	if lease.ended() {
		err = ErrLeaseLost
	}
	if err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), withdrawTimeout)
		defer cancel()

		_ = h.withdraw(ctx) // The lease has ended if this fails.
		return nil, err
	}

	h.begin(entry)
	return h, nil
}

// contend joins the queue, and returns this contender's entry once it has the name.
func (h *Held) contend(ctx context.Context) (Holder, error) {
	queue, err := h.readQueue(ctx, h.join)
	for err == nil {
		place := slices.IndexFunc(queue, func(c Holder) bool { return c.Key == h.Key })
		switch {
		case place < 0 || queue[place].Lapsed:
			return Holder{}, ErrLeaseLost
		case !queue[place].Waiting:
			return queue[place], nil
		case h.options.NoWait:
			return Holder{}, &BusyError{h.name, queue[:place]}
		}

		if ahead := blocker(queue, place); ahead.Lapsed {
			err = h.awaitClaim(ctx, ahead, queue[:place])
		} else {
			err = h.store.Await(ctx, ahead.Key, ahead.Version)
		}

		if err == nil {
			queue, err = h.readQueue(ctx, h.list)
		}
	}

	return Holder{}, err
}

// readQueue sends a request that returns the queue. A contender that may wait repeats it until the store answers.
func (h *Held) readQueue(ctx context.Context, request func(context.Context) (State, error)) ([]Holder, error) {
	for {
		h.confirmed = time.Now()
		state, err := request(ctx)
		if h.options.NoWait || !errors.Is(err, ErrUnavailable) {
			return queueOf(state, h.name), err
		}

		if sleep.For(ctx, retryPause) != nil {
			return nil, errors.Join(ctx.Err(), err)
		}
	}
}

func (h *Held) list(ctx context.Context) (State, error) { return h.store.List(ctx, h.name+"/") }

// join adds this contender's keys unless they exist, and lists the queue.
func (h *Held) join(ctx context.Context) (State, error) {
	t := h.putKeys(h.lease)
	t.If = map[string]Version{h.Key: 0}

	state, err := h.store.Commit(ctx, t)
	if errors.Is(err, ErrForbidden) {
		// A voter of Drover 0.4.0 refuses claims. Beside such a voter, all voters filter early expiries instead.
		t.PutUnleased = nil
		state, err = h.store.Commit(ctx, t)
	}
	if errors.Is(err, ErrChanged) {
		state, err = h.list(ctx)
	}

	h.unsure = h.unsure || err != nil
	return state, err
}

// putKeys returns a transaction that writes this contender's entry and its claim, and lists the queue.
func (h *Held) putKeys(lease *Lease) Txn {
	mark := byte(markExclusive)
	if h.options.Shared {
		mark = markShared
	}
	entry := append([]byte{mark}, h.options.Data...)

	t := Txn{Put: map[string][]byte{h.Key: entry}, Lease: lease.id, List: h.name + "/"}
	if h.options.Delay > 0 {
		t.PutUnleased = map[string][]byte{h.Key + ClaimSuffix: append([]byte{markClaim}, entry...)}
	}

	return t
}

// withdraw removes this contender's keys. If that fails, it ends the lease.
func (h *Held) withdraw(ctx context.Context) error {
	deletion := Txn{Delete: []string{h.Key}}
	if h.options.Delay > 0 {
		deletion.Delete = append(deletion.Delete, h.Key+ClaimSuffix)
	}

	if !h.unsure {
		if _, err := h.store.Commit(ctx, deletion); err == nil {
			return nil
		}
	}

	// The lease ends first, so that a late request to join can't bring the claim back.
	if err := h.lease.Revoke(ctx); err != nil || h.options.Delay == 0 {
		return err
	}

	_, err := h.store.Commit(ctx, deletion)
	return err
}
