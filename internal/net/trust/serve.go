package trust

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"time"

	"golang.org/x/net/netutil"
)

const (
	// Timeout bounds a handshake, and a request with its answer.
	Timeout = 5 * time.Second
	// idleTimeout closes the connection of a director that has stopped asking.
	idleTimeout = time.Minute
	// mostConnections limits concurrent connections, so that unauthenticated clients can't use up the daemon's file
	// descriptors. Directors keep their connections open.
	mostConnections = 128
)

// Serve serves h over TLS until ctx ends, and accepts only clients that hold the directors' key. It closes the
// listener.
func Serve(ctx context.Context, l net.Listener, c Credentials, h http.Handler, log *slog.Logger) error {
	return ServeTo(ctx, l, c, Director, h, log)
}

// ServeTo is Serve for clients of the given role.
func ServeTo(ctx context.Context, l net.Listener, c Credentials, clients Role, h http.Handler, log *slog.Logger) error {
	n := negotiating(c)
	rechecked := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if n.Recheck(clients, *r.TLS) != nil {
			panic(http.ErrAbortHandler) // hang up
		}
		h.ServeHTTP(w, r)
	})

	server := &http.Server{
		Handler:      rechecked,
		ReadTimeout:  Timeout,
		WriteTimeout: Timeout,
		IdleTimeout:  idleTimeout,
		ErrorLog:     slog.NewLogLogger(log.Handler(), slog.LevelDebug), // anybody can cause a failed handshake
	}
	defer server.Close()
	defer context.AfterFunc(ctx, func() { server.Close() })()

	settings := &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		return n.ServerTLS(clients, hello)
	}}
	err := server.Serve(tls.NewListener(netutil.LimitListener(l, mostConnections), settings))

	if ctx.Err() != nil {
		return nil
	}

	return err
}
