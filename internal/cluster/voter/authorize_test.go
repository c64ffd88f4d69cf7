package voter_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/voter"
	"github.com/drover-lvs/drover/test/must"
)

func TestEveryCallIsAuthorized(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	ctx := t.Context()
	var answer atomic.Pointer[error]
	var seen atomic.Value

	answer.Store(new(error))
	o := s.options()
	o.Authorize = func(_ context.Context, cs tls.ConnectionState, data voter.Data, _ any) error {
		seen.Store(data)
		if len(cs.PeerCertificates) == 0 {
			t.Error("a request has no certificate")
		}
		return *answer.Load()
	}

	s.start(o)
	c := s.client()
	version := put(t, c, "a")
	lease, err := c.Grant(ctx, time.Minute)
	must.NoError(t, err)
	lease.Detach()

	data := seen.Load().(voter.Data)
	a, errA := data.Get(ctx, "/drover/a")
	b, errB := data.Get(ctx, "/drover/b")
	keys, leases, err := data.Contents(ctx)
	must.NoError(t, errors.Join(errA, errB, err))
	if a.GetModRevision() != int64(version) || b != nil || !keys["/drover/a"] || !leases[int64(lease.ID())] || data.NearlyFull() {
		t.Errorf("the authorizer sees %v, %v, the keys %v and the leases %v", a, b, keys, leases)
	}

	conn, err := grpc.NewClient(o.Address.String(), grpc.WithNoProxy(), grpc.WithTransportCredentials(credentials.NewTLS(s.config)))
	must.NoError(t, err)
	defer conn.Close()

	want := func(code codes.Code, method string, requests int) {
		stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method)
		must.NoError(t, err)

		for range requests {
			_ = stream.SendMsg(&emptypb.Empty{}) // RecvMsg has the reason
		}

		for err = stream.CloseSend(); err == nil; {
			err = stream.RecvMsg(&emptypb.Empty{})
		}
		if status.Code(err) != code {
			t.Errorf("%s: got %v, want %v", method, err, code)
		}
	}

	want(codes.PermissionDenied, pb.Lease_LeaseKeepAlive_FullMethodName, 2)
	answer.Store(&store.ErrUnavailable)
	want(codes.Unavailable, pb.KV_Txn_FullMethodName, 1)
	answer.Store(new(errors.New("no")))

	services := pb.File_rpc_proto.Services()
	for i := range services.Len() {
		for j, methods := 0, services.Get(i).Methods(); j < methods.Len(); j++ {
			want(codes.PermissionDenied, fmt.Sprint("/", string(services.Get(i).FullName()), "/", string(methods.Get(j).Name())), 1)
		}
	}

	if _, err := c.Get(ctx, "a"); !strings.HasSuffix(fmt.Sprint(err), "etcd refuses: no") {
		t.Errorf("the client reports %v", err)
	}
}
