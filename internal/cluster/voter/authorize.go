package voter

import (
	"context"
	"crypto/tls"
	"errors"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/drover-lvs/drover/internal/cluster/store"
)

// An Authorizer decides about one request of an admitted client, such as a *etcdserverpb.TxnRequest.
// After an error that matches store.ErrUnavailable, the client may try again.
type Authorizer func(ctx context.Context, cs tls.ConnectionState, data Data, request any) error

// A tlsAddr carries a connection's handshake to its requests: gRPC shows them only the addresses.
type tlsAddr struct {
	net.Addr
	state *tls.ConnectionState
}

func (c *conn) LocalAddr() net.Addr { return tlsAddr{c.Conn.LocalAddr(), &c.state} }

// An interceptor passes every request to an Authorizer before etcd handles it.
type interceptor struct {
	authorize Authorizer
	data      Data
}

func (i interceptor) check(ctx context.Context, request any) error {
	from, _ := peer.FromContext(ctx) // all connections come from the gate
	switch err := i.authorize(ctx, *from.LocalAddr.(tlsAddr).state, i.data, request); {
	case err == nil:
		return nil
	case errors.Is(err, store.ErrUnavailable):
		return status.Error(codes.Unavailable, err.Error())
	default:
		return status.Error(codes.PermissionDenied, err.Error())
	}
}

func (i interceptor) call(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	if err := i.check(ctx, request); err != nil {
		return nil, err
	}
	return handle(ctx, request)
}

func (i interceptor) stream(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	return handle(server, &checkedStream{ServerStream: stream, interceptor: i})
}

// A checkedStream takes one request, so the limit for streams also bounds a connection's watches.
type checkedStream struct {
	grpc.ServerStream
	interceptor
	used bool
}

func (s *checkedStream) RecvMsg(request any) error {
	if err := s.ServerStream.RecvMsg(request); err != nil {
		return err
	}

	if s.used {
		return status.Error(codes.PermissionDenied, "expected one request on a stream")
	}

	s.used = true
	return s.check(s.Context(), request)
}
