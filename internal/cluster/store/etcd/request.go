package etcd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/drover-lvs/drover/internal/cluster/store"
)

const (
	// readTimeout bounds a request that may be repeated. It outlasts an election.
	readTimeout = 4 * time.Second
	// writeTimeout bounds a request that is sent once. It outlasts a slow disk.
	writeTimeout = 7 * time.Second
	// hedgeDelay is how long one endpoint may be silent before the next is asked too.
	hedgeDelay = 250 * time.Millisecond
	// probeInterval is how long an endpoint's proof of a quorum counts.
	probeInterval = time.Second
)

// A call sends one request on a connection.
type call[T any] func(context.Context, *grpc.ClientConn) (T, error)

// A contact is an endpoint that has answered a linearizable read.
type contact struct {
	conn *grpc.ClientConn
	term uint64 // of raft; it changes with the leader
	at   time.Time
}

// withLeader makes a member without a leader refuse a request or end a stream, instead of holding it.
func withLeader(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, rpctypes.MetadataRequireLeaderKey, rpctypes.MetadataHasLeader)
}

// hedged sends a request that may be repeated: to the best endpoint, then to one after the other while none answers.
func hedged[T any](parent context.Context, c *Client, f call[T]) (none T, _ *grpc.ClientConn, _ error) {
	conns, err := c.endpoints()
	if err != nil {
		return none, nil, unavailable(parent, err)
	}

	ctx, cancel := context.WithTimeout(withLeader(parent), readTimeout)
	defer cancel()

	type result struct {
		value T
		conn  *grpc.ClientConn
		err   error
	}

	results := make(chan result)
	sent := 0
	send := func() {
		conn := conns[sent%len(conns)]
		sent++

		go func() {
			value, err := f(ctx, conn)
			select {
			case results <- result{value, conn, err}:
			case <-ctx.Done():
			}
		}()
	}

	ticker := time.NewTicker(hedgeDelay)
	defer ticker.Stop()

	failure := errors.New("no voter answers")
	for send(); ; {
		select {
		case r := <-results:
			if !transient(r.err) {
				return r.value, r.conn, translate(r.err)
			}
			if ctx.Err() == nil {
				failure = r.err
			}
			if sent%len(conns) != 0 { // the next round waits for the ticker
				send()
			}

		case <-ticker.C:
			send()

		case <-ctx.Done():
			return none, nil, unavailable(parent, failure)
		}
	}
}

// read returns a range of keys, and remembers the endpoint that answered.
func (c *Client) read(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, contact, error) {
	asked := time.Now()
	response, conn, err := hedged(ctx, c, func(ctx context.Context, conn *grpc.ClientConn) (*pb.RangeResponse, error) {
		return pb.NewKVClient(conn).Range(ctx, r)
	})
	if err != nil {
		return nil, contact{}, err
	}

	return response, c.proved(conn, response.GetHeader(), asked), nil
}

// proved remembers that an endpoint has answered a linearizable request.
func (c *Client) proved(conn *grpc.ClientConn, header *pb.ResponseHeader, asked time.Time) contact {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.best = contact{conn, header.GetRaftTerm(), asked}
	return c.best
}

// probe returns an endpoint that has proved a quorum within maxAge.
func (c *Client) probe(ctx context.Context, maxAge time.Duration) (contact, error) {
	c.mu.Lock()
	best := c.best
	c.mu.Unlock()

	if best.conn != nil && time.Since(best.at) < maxAge && best.conn.GetState() == connectivity.Ready {
		return best, nil
	}

	_, best, err := c.read(ctx, c.probeKey())
	return best, err
}

// probeKey returns the cheapest read that needs a quorum.
func (c *Client) probeKey() *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(c.options.Prefix + "probe"), CountOnly: true}
}

// once sends a request that must not be repeated, to an endpoint that has a quorum.
func once[T any](parent context.Context, c *Client, f call[T]) (none T, _ error) {
	for _, maxAge := range []time.Duration{probeInterval, 0} {
		to, err := c.probe(parent, maxAge)
		if err != nil {
			return none, err
		}

		ctx, cancel := context.WithTimeout(parent, writeTimeout)
		guard := time.AfterFunc(probeInterval, func() { c.cancelAfterElection(ctx, to.term, cancel) })
		value, err := f(withLeader(ctx), to.conn)

		guard.Stop()
		cancel()

		switch {
		case errors.Is(rpctypes.Error(err), rpctypes.ErrNoLeader): // it was not proposed
		case transient(err):
			c.forget()
			return none, unavailable(parent, err)
		default:
			return value, translate(err)
		}
	}

	return none, unavailable(parent, rpctypes.ErrNoLeader)
}

// cancelAfterElection calls cancel when etcd has a newer leader. A proposal that went to the old one gets no answer.
func (c *Client) cancelAfterElection(ctx context.Context, term uint64, cancel func()) {
	ticker := time.NewTicker(hedgeDelay)
	defer ticker.Stop()

	for {
		if now, err := c.probe(ctx, hedgeDelay); err == nil && now.term != term {
			time.AfterFunc(hedgeDelay, cancel) // the new leader may have committed it
			return
		}

		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// forget makes the next request prove a quorum first.
func (c *Client) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.best.at = time.Time{}
}

// transient reports whether another endpoint, or a later try, may do better.
func transient(err error) bool {
	switch status.Code(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Internal, codes.Unknown:
		return true
	}

	err = rpctypes.Error(err)
	return errors.Is(err, rpctypes.Error(rpctypes.ErrGRPCNotSupportedForLearner)) ||
		errors.Is(err, rpctypes.ErrTooManyRequests)
}

func translate(err error) error {
	err = rpctypes.Error(err)
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return store.ErrLeaseLost
	}
	if status.Code(err) == codes.PermissionDenied {
		return refusal(status.Convert(err).Message())
	}

	return err
}

// A refusal is a voter's reason to deny a request. All have the same status, so only the words tell them apart.
type refusal string

func (r refusal) Error() string { return "etcd refuses: " + string(r) }

func (r refusal) Is(target error) bool {
	return target == store.ErrForbidden && strings.Contains(string(r), target.Error())
}

// unavailable wraps store.ErrUnavailable, and also the error of ctx if it has ended.
func unavailable(ctx context.Context, cause error) error {
	if ctx.Err() != nil {
		return fmt.Errorf("%w (%w)", store.ErrUnavailable, ctx.Err())
	}
	return fmt.Errorf("%w (%s)", store.ErrUnavailable, status.Convert(cause).Message())
}
