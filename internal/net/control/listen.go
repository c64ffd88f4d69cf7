// Package control implements a daemon's control API: JSON over HTTP on a Unix socket. Drover's commands and other
// programs on the same machine use it.
package control

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// ErrRunning says that another daemon answers on the socket.
var ErrRunning = errors.New("a daemon is already running")

// Listen listens on the Unix socket at path, and replaces a stale socket that a dead daemon has left. The error wraps
// ErrRunning if a daemon still accepts connections there.
func Listen(path string) (net.Listener, error) {
	l, err := net.Listen("unix", path)
	if !errors.Is(err, unix.EADDRINUSE) {
		return l, err
	}

	if c, err := net.DialTimeout("unix", path, time.Second); err == nil {
		return nil, errors.Join(c.Close(), fmt.Errorf("%s: %w", path, ErrRunning))
	}

	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	return net.Listen("unix", path)
}

// Serve serves HTTP on l until ctx ends. On a Unix socket, it stores the peer's credentials in each request's context,
// for a Gate.
func Serve(ctx context.Context, l net.Listener, handler http.Handler) error {
	server := &http.Server{
		Handler:           handler,
		ReadHeaderTimeout: 10 * time.Second,
		ConnContext:       withPeer,
		BaseContext:       func(net.Listener) context.Context { return ctx },
	}

	stop := context.AfterFunc(ctx, func() { server.Close() }) //nolint:errcheck // it ends
	defer stop()

	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}

	return nil
}
