package lock

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// prefix comes before the escaped name of each lock, so no name can reach the keys of Drover's own elections.
const prefix = "lock/"

// retryPause is the pause before a waiting request tries the store again.
const retryPause = 200 * time.Millisecond

// A Manager is a Locker that talks to the store itself.
type Manager struct {
	store   store.Store
	machine string
	leases  leasePool
}

// NewManager returns a manager for the machine with this name.
func NewManager(s store.Store, machine string) *Manager {
	return &Manager{store: s, machine: machine, leases: leasePool{store: s}}
}

// Close stops renewing the leases that no lock uses.
func (m *Manager) Close() { m.leases.close() }

// Acquire implements Locker.
func (m *Manager) Acquire(ctx context.Context, r Request) (Lock, error) {
	if err := CheckName(r.Name); err != nil {
		return nil, err
	}

	r.Owner.Machine = m.machine
	r.Owner.Since = time.Now()

	if r.Wait != 0 {
		l, err := m.await(ctx, r)
		if err == nil || ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded) {
			return l, err
		}
		// A last try shows whether the lock was busy, or the store away.
	}

	lease, err := m.leases.take(ctx)
	if err != nil {
		return nil, err
	}

	l, err := m.hold(ctx, lease, r, true)
	if busy, ok := errors.AsType[*store.BusyError](err); ok {
		return nil, busyError(holderOf(busy.Ahead[0]).Owner)
	}
	if errors.Is(err, store.ErrLeaseLost) {
		err = fmt.Errorf("%w (%w)", store.ErrUnavailable, err)
	}

	return l, err
}

// await waits for the lock, also through a lost quorum.
func (m *Manager) await(ctx context.Context, r Request) (Lock, error) {
	if r.Wait > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.Wait)
		defer cancel()
	}

	var lost *store.Lease
	for {
		var err error
		if lost != nil { // it starts again with the quorum, and its key would block the queue
			err = lost.Revoke(ctx)
		}
		if err == nil {
			lost, err = m.leases.take(ctx)
			if err == nil {
				var l Lock
				l, err = m.hold(ctx, lost, r, false)
				if err == nil {
					return l, nil
				}
			}
		}

		if !errors.Is(err, store.ErrUnavailable) && !errors.Is(err, store.ErrLeaseLost) {
			return nil, err
		}

		if err := sleep.For(ctx, retryPause); err != nil {
			return nil, err
		}

		if lost != nil && !isLost(lost) { // it is back in the pool
			lost = nil
		}
	}
}

// hold contends for the lock. The lease goes back to the pool when the lock is refused or released.
func (m *Manager) hold(ctx context.Context, lease *store.Lease, r Request, noWait bool) (Lock, error) {
	data, _ := json.Marshal(r.Owner) // it has only text, a number and this moment
	h, err := store.Hold(ctx, m.store, lease, prefix+url.PathEscape(r.Name), store.HoldOptions{
		Data:   data,
		Shared: r.Shared,
		NoWait: noWait,
	})
	if errors.Is(err, store.ErrLeaseLost) {
		lease.Detach()
	}
	if err != nil {
		m.leases.put(lease)
		return nil, err
	}

	return &held{h, lease, m}, nil
}

func busyError(by Owner) error {
	return fmt.Errorf("%w: %s (process %d of %s on %s)", ErrBusy, by.Program, by.PID, by.User, by.Machine)
}

// List implements Locker.
func (m *Manager) List(ctx context.Context) ([]Holder, error) { return List(ctx, m.store) }

// List returns who holds a lock or waits for one, by name and then in the order of the queue.
func List(ctx context.Context, s store.Store) ([]Holder, error) {
	state, err := s.List(ctx, prefix)
	if err != nil {
		return nil, err
	}

	holders := []Holder{}
	for _, h := range store.Holders(state) {
		holders = append(holders, holderOf(h))
	}

	return holders, nil
}

// holderOf decodes a contender. Any member can have written it, so its text is made safe to print.
func holderOf(h store.Holder) Holder {
	holder := Holder{Name: strings.TrimPrefix(h.Name, prefix), Shared: h.Shared, Waiting: h.Waiting, Token: h.Token}
	if name, err := url.PathUnescape(holder.Name); err == nil {
		holder.Name = name
	}

	_ = json.Unmarshal(h.Data, &holder.Owner) // a holder without a description still blocks others, so it is listed
	for _, text := range []*string{&holder.Name, &holder.Machine, &holder.User, &holder.Program} {
		*text = control.OneLine(*text)
	}

	return holder
}

// held is a Manager's Lock.
type held struct {
	name    *store.Held
	lease   *store.Lease
	manager *Manager
}

func (h *held) Token() int64          { return h.name.Token }
func (h *held) Until() time.Time      { return h.lease.Until() }
func (h *held) Lost() <-chan struct{} { return h.name.Lost() }

func (h *held) Release(ctx context.Context) error {
	defer h.manager.leases.put(h.lease)
	return h.name.Release(ctx)
}

// Abandon lets the lock expire instead of freeing it, which leaves its holder the time to stop.
func (h *held) Abandon() { h.lease.Detach() }
