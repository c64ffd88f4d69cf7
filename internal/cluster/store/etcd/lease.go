package etcd

import (
	"context"
	"errors"
	"hash/crc32"
	"io"
	"math"
	"math/rand/v2"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/drover-lvs/drover/internal/cluster/store"
)

// A lease's ID has 23 bits of a hash of its owner, and then randomBits. So every voter knows the
// owner without a record.
const randomBits = 40

func ownerBits(owner string) store.LeaseID {
	return store.LeaseID(crc32.ChecksumIEEE([]byte(owner)) >> 9)
}

// NewLeaseID returns a random ID for a lease of the owner.
func NewLeaseID(owner string) store.LeaseID {
	return ownerBits(owner)<<randomBits | max(1, rand.N[store.LeaseID](1<<randomBits))
}

// OwnsLease reports whether NewLeaseID returns such IDs for the owner.
func OwnsLease(owner string, id store.LeaseID) bool { return id>>randomBits == ownerBits(owner) }

// Grant implements store.Store.
func (c *Client) Grant(ctx context.Context, ttl time.Duration) (*store.Lease, error) {
	// With an ID of our own, the request can be repeated.
	request := &pb.LeaseGrantRequest{
		ID:  int64(NewLeaseID(c.options.Owner)),
		TTL: max(1, int64(math.Ceil(ttl.Seconds()))),
	}

	asked := time.Now()
	_, _, err := hedged(ctx, c, func(ctx context.Context, conn *grpc.ClientConn) (*pb.LeaseGrantResponse, error) {
		return pb.NewLeaseClient(conn).LeaseGrant(ctx, request)
	})
	if err != nil && !errors.Is(err, rpctypes.ErrLeaseExist) {
		return nil, err
	}

	id := store.LeaseID(request.ID)
	ttl = time.Duration(request.TTL) * time.Second
	if time.Since(asked) > ttl/4 { // an election has used up too much of it
		return c.Resume(ctx, id)
	}

	return store.NewLease(c, id, ttl, asked), nil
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
func (c *Client) Renew(ctx context.Context, id store.LeaseID, strict bool) (time.Duration, error) {
	response, conn, err := hedged(ctx, c, func(ctx context.Context, conn *grpc.ClientConn) (*pb.LeaseKeepAliveResponse, error) {
		// etcd's leader renews without asking the others, also when it wakes from a freeze and they
		// have replaced it. After a linearizable read on this member, any other leader is elected
		// later, and starts the lease's time again.
		if strict {
			if _, err := pb.NewKVClient(conn).Range(ctx, c.probeKey()); err != nil {
				return nil, err
			}
		}

		stream, err := pb.NewLeaseClient(conn).LeaseKeepAlive(ctx)
		if err != nil {
			return nil, err
		}

		// After io.EOF, Recv has the reason.
		if err := stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(id)}); err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}

		return stream.Recv()
	})
	if err != nil {
		return 0, err
	}

	c.prefer(conn)
	if response.GetTTL() <= 0 {
		return 0, store.ErrLeaseLost
	}

	return time.Duration(min(response.GetTTL(), math.MaxInt32)) * time.Second, nil
}

// prefer makes conn the first endpoint that requests try.
func (c *Client) prefer(conn *grpc.ClientConn) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.best.conn != conn {
		c.best = contact{conn: conn}
	}
}

// Revoke implements store.Lessor.
func (c *Client) Revoke(ctx context.Context, id store.LeaseID) error {
	_, _, err := hedged(ctx, c, func(ctx context.Context, conn *grpc.ClientConn) (*pb.LeaseRevokeResponse, error) {
		return pb.NewLeaseClient(conn).LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: int64(id)})
	})
	if errors.Is(err, store.ErrLeaseLost) {
		return nil
	}

	return err
}
