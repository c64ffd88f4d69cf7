package voter

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver/api/etcdhttp"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
)

// serve connects the gate to etcd's two protocols: HTTP for peers, and gRPC for clients.
func serve(e *embed.Etcd, g *gate, check interceptor, expiries *expiryFilter) (stop func()) {
	peers := &http.Server{
		Handler:     expiries.wrap(etcdhttp.NewPeerHandler(e.GetLogger(), e.Server)),
		ReadTimeout: 5 * time.Minute, // as in etcd: a snapshot is one request
		ErrorLog:    slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug),
	}

	clients := v3rpc.Server(e.Server, nil, check.call, grpc.ChainStreamInterceptor(check.stream), grpc.ChainUnaryInterceptor(expiries.track),
		grpc.UnaryInterceptor(guardCall), grpc.StreamInterceptor(guardStream),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{
			MinTime:             5 * time.Second,
			PermitWithoutStream: true,
		}),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: 30 * time.Second, Timeout: 20 * time.Second}))

	go func() { _ = peers.Serve(g.peers) }()     // it ends with the gate
	go func() { _ = clients.Serve(g.clients) }() // likewise
	go g.accept()

	return func() {
		peers.Close()
		clients.Stop()
	}
}

// guardCall turns a panic in a request into its error. etcd panics if it is asked for its status in
// the second between its removal and its end, and that must not end the agent.
func guardCall(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (_ any, err error) {
	defer failInstead(&err)
	return handle(ctx, request)
}

func guardStream(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) (err error) {
	defer failInstead(&err)
	return handle(server, stream)
}

func failInstead(err *error) {
	if r := recover(); r != nil {
		*err = status.Errorf(codes.Unavailable, "etcd: %v", r)
	}
}
