package etcd

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/drover-lvs/drover/internal/cluster/store"
)

// key returns the range of one key.
func (c *Client) key(key string) *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(c.options.Prefix + key)}
}

// prefix returns the range of all keys with a prefix.
func (c *Client) prefix(prefix string) *pb.RangeRequest {
	prefix = c.options.Prefix + prefix
	if prefix == "" {
		return &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}}
	}
	return &pb.RangeRequest{Key: []byte(prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix))}
}

func (c *Client) value(kv *mvccpb.KeyValue) store.Value {
	return store.Value{
		Key:     strings.TrimPrefix(string(kv.GetKey()), c.options.Prefix),
		Data:    kv.GetValue(),
		Version: store.Version(kv.GetModRevision()),
		Created: store.Version(kv.GetCreateRevision()),
		Lease:   store.LeaseID(kv.GetLease()),
	}
}

func (c *Client) state(header *pb.ResponseHeader, kvs []*mvccpb.KeyValue) store.State {
	s := store.State{Version: store.Version(header.GetRevision()), At: time.Now()}
	for _, kv := range kvs {
		s.Values = append(s.Values, c.value(kv))
	}
	slices.SortFunc(s.Values, func(a, b store.Value) int { return strings.Compare(a.Key, b.Key) })
	return s
}

func (c *Client) list(ctx context.Context, r *pb.RangeRequest) (store.State, error) {
	response, _, err := c.read(ctx, r)
	if err != nil {
		return store.State{}, err
	}
	return c.state(response.GetHeader(), response.GetKvs()), nil
}

// Get implements store.Store.
func (c *Client) Get(ctx context.Context, key string) (store.Value, error) {
	s, err := c.list(ctx, c.key(key))
	return s.Find(key), err
}

// List implements store.Store.
func (c *Client) List(ctx context.Context, prefix string) (store.State, error) {
	return c.list(ctx, c.prefix(prefix))
}

// Commit implements store.Store.
func (c *Client) Commit(ctx context.Context, t store.Txn) (store.State, error) {
	request := c.txn(t)
	response, err := once(ctx, c, func(ctx context.Context, conn *grpc.ClientConn) (*pb.TxnResponse, error) {
		return pb.NewKVClient(conn).Txn(ctx, request)
	})
	switch {
	case err != nil:
		return store.State{}, err
	case !response.GetSucceeded():
		return store.State{}, store.ErrChanged
	case len(response.GetResponses()) != len(request.Success):
		return store.State{}, errors.New("etcd's response does not match the transaction")
	case t.List == "":
		return c.state(response.GetHeader(), nil), nil
	}

	return c.state(response.GetHeader(), response.GetResponses()[len(request.Success)-1].GetResponseRange().GetKvs()), nil
}

func (c *Client) txn(t store.Txn) *pb.TxnRequest {
	r := &pb.TxnRequest{}
	for key, version := range t.If {
		r.Compare = append(r.Compare, &pb.Compare{
			Key:         c.key(key).Key,
			Target:      pb.Compare_MOD,
			Result:      pb.Compare_EQUAL,
			TargetUnion: &pb.Compare_ModRevision{ModRevision: int64(version)},
		})
	}

	r.Success = slices.Concat(c.puts(t.Put, t.Lease), c.puts(t.PutUnleased, 0))

	for _, key := range t.Delete {
		remove := &pb.DeleteRangeRequest{Key: c.key(key).Key}
		r.Success = append(r.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: remove}})
	}

	if t.List != "" {
		r.Success = append(r.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: c.prefix(t.List)}})
	}

	return r
}

func (c *Client) puts(values map[string][]byte, lease store.LeaseID) (operations []*pb.RequestOp) {
	for key, data := range values {
		put := &pb.PutRequest{Key: c.key(key).Key, Value: data, Lease: int64(lease)}
		operations = append(operations, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
	}
	return operations
}
