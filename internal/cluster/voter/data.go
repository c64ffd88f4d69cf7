package voter

import (
	"context"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/etcdserver"

	"github.com/drover-lvs/drover/internal/cluster/store"
)

// Data shows an Authorizer what etcd has.
type Data interface {
	// Get returns a key's newest value, or nil. It may return store.ErrUnavailable.
	Get(ctx context.Context, key string) (*mvccpb.KeyValue, error)
	// Contents returns all keys and leases.
	Contents(ctx context.Context) (keys map[string]bool, leases map[int64]bool, err error)
	// NearlyFull reports whether three quarters of etcd's quota are in use.
	NearlyFull() bool
}

type serverData struct{ server *etcdserver.EtcdServer }

func (d serverData) Get(ctx context.Context, key string) (*mvccpb.KeyValue, error) {
	r, err := d.server.Range(ctx, &pb.RangeRequest{Key: []byte(key)})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", store.ErrUnavailable, err)
	}
	if len(r.GetKvs()) == 0 {
		return nil, nil
	}

	return r.GetKvs()[0], nil
}

func (d serverData) Contents(ctx context.Context) (map[string]bool, map[int64]bool, error) {
	all, err := d.server.Range(ctx, &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}, KeysOnly: true})
	if err != nil {
		return nil, nil, err
	}

	granted, err := d.server.LeaseLeases(ctx, &pb.LeaseLeasesRequest{})
	keys := map[string]bool{}
	leases := map[int64]bool{}

	for _, kv := range all.GetKvs() {
		keys[string(kv.GetKey())] = true
	}

	for _, l := range granted.GetLeases() {
		leases[l.GetID()] = true
	}

	return keys, leases, err
}

func (d serverData) NearlyFull() bool {
	return d.server.Backend().SizeInUse() > d.server.Cfg.QuotaBackendBytes/4*3
}
