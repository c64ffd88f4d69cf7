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
		waitExpired := errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil
		if !waitExpired {
			return l, err
		}
	}

	// Try once without waiting. After an expired wait, this shows whether the lock was busy or the store unavailable.
	lease, err := m.leases.take(ctx)
	if err != nil {
		return nil, err
	}

	l, err := m.contend(ctx, lease, r, true)
	if busy, ok := errors.AsType[*store.BusyError](err); ok {
		return nil, busyError(busy.Ahead[0])
	}
	if errors.Is(err, store.ErrLeaseLost) {
		err = fmt.Errorf("%w (%w)", store.ErrUnavailable, err)
	}

	return l, err
}

// await waits for the lock, and keeps trying while the store has no quorum.
func (m *Manager) await(ctx context.Context, r Request) (Lock, error) {
	if r.Wait > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.Wait)
		defer cancel()
	}

	var lease *store.Lease // the last attempt's lease
	attempt := func() (_ Lock, err error) {
		// The store revives a lost lease when the quorum returns, and the lease's key would then block the queue.
		if lease != nil {
			if err := lease.Revoke(ctx); err != nil {
				return nil, err
			}
		}

		lease, err = m.leases.take(ctx)
		if err != nil {
			return nil, err
		}

		return m.contend(ctx, lease, r, false)
	}

	for {
		l, err := attempt()
		if err == nil {
			return l, nil
		}

		temporary := errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrLeaseLost)
		if !temporary {
			return nil, err
		}

		if err := sleep.For(ctx, retryPause); err != nil {
			return nil, err
		}

		// A lease that is still alive is back in the pool, where another lock may take it. It must not be revoked.
		if lease != nil && !isLost(lease) {
			lease = nil
		}
	}
}

// contend joins the lock's queue. The lease goes back to the pool when the lock is refused or released.
func (m *Manager) contend(ctx context.Context, lease *store.Lease, r Request, noWait bool) (Lock, error) {
	data, _ := json.Marshal(r.Owner) // Text, a number and the current time always encode.

	h, err := store.Hold(ctx, m.store, lease, prefix+url.PathEscape(r.Name), store.HoldOptions{
		Data:   data,
		Shared: r.Shared,
		NoWait: noWait,
		Delay:  TTL,
	})
	if errors.Is(err, store.ErrLeaseLost) {
		// Detach marks the lease as lost, so that the pool does not reuse it.
		lease.Detach()
	}
	if err != nil {
		m.leases.put(lease)
		return nil, err
	}

	return &managerLock{entry: h, manager: m}, nil
}

func busyError(first store.Holder) error {
	by := holderOf(first)
	err := fmt.Errorf("%w: %s (process %d of %s on %s)", ErrBusy, by.Program, by.PID, by.User, by.Machine)
	if first.Lapsed {
		return fmt.Errorf("%w, whose lease has ended: try again in a minute", err)
	}

	return err
}

// List implements Locker.
func (m *Manager) List(ctx context.Context) ([]Holder, error) { return List(ctx, m.store) }

// List returns the processes that hold or wait for a lock, by name and then in the order of the queue.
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

// holderOf decodes an entry of a lock's queue. Any member can have written it, so its text is made safe to print.
func holderOf(h store.Holder) Holder {
	holder := Holder{Name: strings.TrimPrefix(h.Name, prefix), Shared: h.Shared, Waiting: h.Waiting, Token: h.Token}
	if name, err := url.PathUnescape(holder.Name); err == nil {
		holder.Name = name
	}

	// A holder without a valid description still blocks other processes, so it is listed anyway.
	_ = json.Unmarshal(h.Data, &holder.Owner)

	for _, text := range []*string{&holder.Name, &holder.Machine, &holder.User, &holder.Program} {
		*text = control.OneLine(*text)
	}

	return holder
}

// managerLock is a Manager's Lock.
type managerLock struct {
	entry   *store.Held
	manager *Manager
}

func (h *managerLock) Token() int64          { return h.entry.Token }
func (h *managerLock) Until() time.Time      { return h.entry.Until() }
func (h *managerLock) Lost() <-chan struct{} { return h.entry.Lost() }

func (h *managerLock) Release(ctx context.Context) error {
	err := h.entry.Release(ctx)
	h.manager.leases.put(h.entry.Lease())
	return err
}

// Abandon lets the lock expire instead of freeing it, which leaves its holder the time to stop.
func (h *managerLock) Abandon() { h.entry.Abandon() }
