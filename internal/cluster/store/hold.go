package store

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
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
	ID     string // without "/". With the same ID and a resumed lease, a restarted process keeps its place. Default: random
}

// A BusyError says that others have the name, or wait for it.
type BusyError struct {
	Name  string
	Ahead []Holder
}

func (e *BusyError) Error() string { return fmt.Sprintf("%q is held by another process", e.Name) }

// Held is a name that this process has: a lock, or an election that it has won.
type Held struct {
	// Token is a fencing token. It is greater than the token of every earlier holder with which this one conflicts.
	Token int64
	// Key and Version are a condition for Txn.If that is true for as long as the name is held.
	Key     string
	Version Version

	store  Store
	lease  *Lease
	unsure bool // a request to join the queue got no answer, and may still arrive
	done   <-chan struct{}
	end    context.CancelFunc
	watch  func()
}

// Hold waits until it has name, in the order of arrival. The name is free again when it is released or the lease ends.
// Hold may return ErrLeaseLost, or the error of ctx.
//
// A lease serves one Hold at a time. If a request goes unanswered, only the lease's end is sure to remove the key. Hold
// or Release then end the lease, and the caller needs a new one.
func Hold(ctx context.Context, s Store, lease *Lease, name string, o HoldOptions) (*Held, error) {
	if o.ID == "" {
		o.ID = rand.Text()
	}
	if strings.Contains(o.ID, "/") {
		return nil, fmt.Errorf("holder %q: expected an ID without /", o.ID)
	}

	h := &Held{Key: name + "/" + o.ID, store: s, lease: lease}
	bounded, cancel := lease.bound(ctx)
	defer cancel()

	err := h.contend(bounded, name, o)
	if lease.alive.Err() != nil {
		return nil, ErrLeaseLost
	}
	if err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), withdrawTimeout)
		defer cancel()

		_ = h.withdraw(ctx) // the lease has ended if this fails
		return nil, err
	}

	held, end := context.WithCancel(lease.alive)
	h.done = held.Done()
	h.end = end

	h.watch = sync.OnceFunc(func() {
		go func() {
			_ = s.Await(held, h.Key, h.Version)
			end()
		}()
	})

	return h, nil
}

func (h *Held) contend(ctx context.Context, name string, o HoldOptions) error {
	state, err := h.join(ctx, name, o)
	for err == nil {
		queue := queueOf(state, name)
		place := slices.IndexFunc(queue, func(c Holder) bool { return c.Key == h.Key })
		switch {
		case place < 0:
			return ErrLeaseLost

		case queue[place].Lease != h.lease.id: // an earlier process had this ID, and its lease still runs
			if o.NoWait {
				return &BusyError{name, queue[:place+1]}
			}

			err = h.store.Await(ctx, h.Key, queue[place].Version)
			if err == nil {
				state, err = h.join(ctx, name, o)
			}

			continue
		}

		h.Token = queue[place].Token
		h.Version = queue[place].Version

		if !queue[place].Waiting {
			return nil
		}
		if o.NoWait {
			return &BusyError{name, queue[:place]}
		}

		ahead := blocker(queue, place)
		err = h.store.Await(ctx, ahead.Key, ahead.Version)
		if err == nil {
			state, err = insist(ctx, true, func() (State, error) { return h.store.List(ctx, name+"/") })
		}
	}

	return err
}

// join adds the key unless it exists, and returns the queue.
func (h *Held) join(ctx context.Context, name string, o HoldOptions) (State, error) {
	mark := byte(markExclusive)
	if o.Shared {
		mark = markShared
	}

	t := Txn{
		If:    map[string]Version{h.Key: 0},
		Put:   map[string][]byte{h.Key: append([]byte{mark}, o.Data...)},
		Lease: h.lease.id,
		List:  name + "/",
	}

	return insist(ctx, !o.NoWait, func() (State, error) {
		state, err := h.store.Commit(ctx, t)
		if errors.Is(err, ErrChanged) {
			state, err = h.store.List(ctx, t.List)
		}
		h.unsure = h.unsure || err != nil
		return state, err
	})
}

// insist calls request, and with wait repeats it until the store answers or ctx ends.
func insist(ctx context.Context, wait bool, request func() (State, error)) (State, error) {
	for {
		state, err := request()
		if !wait || !errors.Is(err, ErrUnavailable) {
			return state, err
		}

		if sleep.For(ctx, retryPause) != nil {
			return State{}, errors.Join(ctx.Err(), err)
		}
	}
}

// withdraw removes the key, or else ends the lease.
func (h *Held) withdraw(ctx context.Context) error {
	if !h.unsure {
		if h.Version == 0 {
			return nil
		}
		if err := Delete(ctx, h.store, h.Key, h.Version); err == nil || errors.Is(err, ErrChanged) {
			return nil
		}
	}

	return h.lease.Revoke(ctx)
}

// Lost returns a channel that is closed when the name is released, the lease is lost, or the key is deleted.
func (h *Held) Lost() <-chan struct{} {
	h.watch()
	return h.done
}

// Release frees the name. After an error, the name is free when the lease expires.
func (h *Held) Release(ctx context.Context) error {
	h.end()
	return h.withdraw(ctx)
}
