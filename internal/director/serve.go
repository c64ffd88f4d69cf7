package director

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/director/pools"
	"github.com/drover-lvs/drover/internal/net/control"
)

// newServer returns the API server of a director.
func newServer(d *daemon.Director, p *parts, o *Options) *api.Server {
	return &api.Server{
		Director:  d,
		Pools:     p.pools,
		Routers:   p.routers,
		Shared:    p.shared,
		Parts:     append(d.Routes(), doctorRoutes(d, p.machines)...),
		Version:   o.Version,
		Auditor:   &api.Auditor{Count: countConnections},
		Preflight: func(context.Context, string) error { return p.sync.CanTakeOver() },
	}
}

// Routes lists all API routes of a director, for generating the OpenAPI description. Their handlers must not be called.
func Routes() []control.Route {
	o := &Options{Loader: &configfile.Loader{}, Getenv: os.Getenv, Log: slog.New(slog.DiscardHandler)}
	d := daemon.NewDirector(daemon.DirectorOptions{Log: o.Log})
	addParts(context.Background(), d, o, pools.Store{})
	return (&api.Server{Parts: append(d.Routes(), doctorRoutes(d, nil)...)}).Routes()
}

// listen opens the API socket. It fails if a director is already running in this network namespace.
func listen() (net.Listener, error) {
	socket, err := RunFile(".sock")
	if err != nil {
		return nil, err
	}

	if err := os.MkdirAll(filepath.Dir(socket), 0o755); err != nil {
		return nil, err
	}

	l, err := api.Listen(socket)
	if err != nil {
		return nil, err
	}

	if err := os.Chmod(socket, 0o660); err != nil {
		return nil, errors.Join(err, l.Close())
	}

	return l, nil
}
