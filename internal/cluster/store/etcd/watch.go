package etcd

import (
	"context"
	"iter"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// Watch implements store.Store.
func (c *Client) Watch(ctx context.Context, prefix string) iter.Seq[store.State] {
	return c.watch(ctx, c.prefix(prefix))
}

// Await implements store.Store.
func (c *Client) Await(ctx context.Context, key string, v store.Version) error {
	for s := range c.watch(ctx, c.key(key)) {
		if s.Err == nil && s.Find(key).Version != v {
			return nil
		}
	}
	return ctx.Err()
}

func (c *Client) watch(ctx context.Context, keys *pb.RangeRequest) iter.Seq[store.State] {
	sameValue := func(a, b store.Value) bool { return a.Key == b.Key && a.Version == b.Version }
	return func(yield func(store.State) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()

		newest := make(chan store.State, 1)
		go c.follow(ctx, keys, func(s store.State) {
			select {
			case <-newest: // the reader is slow
			default:
			}
			newest <- s
		})

		var last store.State
		for first := true; ; first = false {
			select {
			case <-ctx.Done():
				return

			case s := <-newest:
				news := first ||
					(s.Err == nil) != (last.Err == nil) ||
					!slices.EqualFunc(s.Values, last.Values, sameValue)
				if ctx.Err() != nil || (news && !yield(s)) {
					return
				}

				last = s
			}
		}
	}
}

// follow publishes the keys until ctx ends. It starts again whenever a stream ends.
func (c *Client) follow(ctx context.Context, keys *pb.RangeRequest, publish func(store.State)) {
	var last store.State
	for {
		err := c.stream(ctx, keys, func(s store.State) {
			last = s
			publish(s)
		})
		if err != nil {
			last.Err = err
			publish(last)
		}

		c.forget()
		if sleep.For(ctx, hedgeDelay/5) != nil || (err != nil && sleep.For(ctx, hedgeDelay) != nil) {
			return
		}
	}
}

// stream follows the keys on the best endpoint, for as long as it is the best. It returns an error only if the store
// can't be read.
func (c *Client) stream(ctx context.Context, keys *pb.RangeRequest, publish func(store.State)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	from, err := c.probe(ctx, probeInterval)
	if err != nil {
		return err
	}

	responses := make(chan *pb.WatchResponse)
	go receive(ctx, from.conn, keys, responses)
	ticker := time.NewTicker(probeInterval)
	defer ticker.Stop()

	var s store.State
	for {
		select {
		case <-ticker.C: // a frozen member keeps its streams open
			best, err := c.probe(ctx, probeInterval)
			if err != nil || best.conn != from.conn {
				return err
			}

			if s.At.IsZero() {
				continue
			}

			s.At = best.at

		case r, open := <-responses:
			switch {
			case !open || r.GetCanceled():
				if s.At.IsZero() { // the watch was refused: a read says why, or stands in for it
					s, err = c.list(ctx, keys)
					if err == nil {
						publish(s)
						_ = sleep.For(ctx, hedgeDelay)
					}
				}

				return err

			case s.At.IsZero():
				// The watch begins before the read. One that begins in the past would wait up to
				// 100 ms for etcd to catch up.
				if s, err = c.list(ctx, keys); err != nil {
					return err
				}
			}

			s = c.apply(s, r.GetEvents())
		}

		publish(s)
	}
}

// receive sends the responses of a new watch to out, and closes it when the stream ends.
func receive(ctx context.Context, conn *grpc.ClientConn, keys *pb.RangeRequest, out chan<- *pb.WatchResponse) {
	defer close(out)

	stream, err := pb.NewWatchClient(conn).Watch(withLeader(ctx))
	if err != nil {
		return
	}

	create := &pb.WatchCreateRequest{Key: keys.Key, RangeEnd: keys.RangeEnd}
	if stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}) != nil {
		return
	}

	for {
		r, err := stream.Recv()
		if err != nil {
			return
		}

		select {
		case out <- r:
		case <-ctx.Done():
			return
		}
	}
}

// apply returns s with the events that are newer than it. It does not modify s, which readers may hold.
func (c *Client) apply(s store.State, events []*mvccpb.Event) store.State {
	known := s.Version
	s.Values = slices.Clone(s.Values)
	for _, e := range events {
		v := c.value(e.GetKv())
		if v.Version <= known {
			continue
		}

		s.Version = v.Version
		s.At = time.Now()

		i, found := slices.BinarySearchFunc(s.Values, v.Key, func(v store.Value, key string) int {
			return strings.Compare(v.Key, key)
		})
		if found {
			s.Values = slices.Delete(s.Values, i, i+1)
		}

		if e.GetType() == mvccpb.Event_PUT {
			s.Values = slices.Insert(s.Values, i, v)
		}
	}

	return s
}
