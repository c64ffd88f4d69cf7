package memory

import (
	"context"
	"iter"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store"
)

// A Client is one machine's connection to a Server. It has the methods of store.Store and store.Lessor.
type Client struct {
	server *Server
	cut    bool // guarded by server.mu
}

var _ store.Store = (*Client)(nil)

// Cut cuts this client off from the store, or connects it again.
func (c *Client) Cut(cut bool) {
	c.server.mu.Lock()
	defer c.server.mu.Unlock()

	c.cut = cut
	c.server.notify()
}

// request runs f on the locked server, if the client reaches it.
func request[T any](ctx context.Context, c *Client, f func(*Server) (T, error)) (none T, err error) {
	c.server.mu.Lock()
	defer c.server.mu.Unlock()

	switch {
	case ctx.Err() != nil:
		return none, ctx.Err()
	case c.cut || c.server.down:
		return none, store.ErrUnavailable
	}

	return f(c.server)
}

// Get implements store.Store.
func (c *Client) Get(ctx context.Context, key string) (store.Value, error) {
	state, err := c.List(ctx, key)
	return state.Find(key), err
}

// List implements store.Store.
func (c *Client) List(ctx context.Context, prefix string) (store.State, error) {
	return request(ctx, c, func(s *Server) (store.State, error) { return s.list(prefix), nil })
}

// Commit implements store.Store.
func (c *Client) Commit(ctx context.Context, t store.Txn) (store.State, error) {
	return request(ctx, c, func(s *Server) (store.State, error) { return s.commit(t) })
}

// Watch implements store.Store.
func (c *Client) Watch(ctx context.Context, prefix string) iter.Seq[store.State] {
	sameValue := func(a, b store.Value) bool { return a.Key == b.Key && a.Version == b.Version }
	return func(yield func(store.State) bool) {
		var last store.State
		for first := true; ; first = false {
			c.server.mu.Lock()
			changed := c.server.changed
			c.server.mu.Unlock()

			state, err := c.List(ctx, prefix)
			if ctx.Err() != nil {
				return
			}
			if err != nil {
				state, state.Err = last, err
			}

			news := first ||
				(err == nil) != (last.Err == nil) ||
				!slices.EqualFunc(state.Values, last.Values, sameValue)
			if news && !yield(state) {
				return
			}

			last = state
			select {
			case <-changed:
			case <-ctx.Done():
			}
		}
	}
}

// Await implements store.Store.
func (c *Client) Await(ctx context.Context, key string, v store.Version) error {
	for state := range c.Watch(ctx, key) {
		if state.Err == nil && state.Find(key).Version != v {
			return nil
		}
	}
	return ctx.Err()
}

// Grant implements store.Store.
func (c *Client) Grant(ctx context.Context, ttl time.Duration) (*store.Lease, error) {
	asked := time.Now()
	return request(ctx, c, func(s *Server) (*store.Lease, error) {
		s.lastLease++
		id := s.lastLease
		s.leases[id] = &lease{ttl, time.AfterFunc(ttl, func() { s.Expire(id) })}
		return store.NewLease(c, id, ttl, asked), nil
	})
}

// Resume implements store.Store.
func (c *Client) Resume(ctx context.Context, id store.LeaseID) (*store.Lease, error) {
	asked := time.Now()
	ttl, err := c.Renew(ctx, id, true)
	if err != nil {
		return nil, err
	}
	return store.NewLease(c, id, ttl, asked), nil
}

// Renew implements store.Lessor.
func (c *Client) Renew(ctx context.Context, id store.LeaseID, _ bool) (time.Duration, error) {
	return request(ctx, c, func(s *Server) (time.Duration, error) {
		l := s.leases[id]
		if l == nil || !l.expiry.Stop() {
			return 0, store.ErrLeaseLost
		}
		l.expiry.Reset(l.ttl)
		return l.ttl, nil
	})
}

// Revoke implements store.Lessor.
func (c *Client) Revoke(ctx context.Context, id store.LeaseID) error {
	_, err := request(ctx, c, func(s *Server) (struct{}, error) {
		s.expire(id)
		return struct{}{}, nil
	})
	return err
}
