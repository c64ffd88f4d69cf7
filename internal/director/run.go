// Package director is the process behind "drover director". It assembles the parts, and connects
// them to the data path, the API socket and signals.
package director

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/director/snmp"
	"github.com/drover-lvs/drover/internal/net/control"
)

// Options holds a director's command-line settings and dependencies.
type Options struct {
	Loader   *configfile.Loader // its Begin must have been called
	Editor   *configfile.Editor // from NewEditor
	DataPath active.Kind        // --data-path, which overrides the configuration
	// LoadDataPath is called whenever the data path is not loaded. keepLinks has the same meaning as in
	// datapath.Options.
	LoadDataPath func(c active.Choice, keepLinks bool) error
	Metrics      string         // HOST:PORT; may be empty
	PIDFile      string         // may be empty
	Process      config.Process // of the first configuration
	Umask        *fs.FileMode   // --umask, which overrides the configuration; may be nil
	SNMP         snmp.Flags
	Version      string
	Getenv       func(string) string
	Log          *slog.Logger
}

// Run runs a director until ctx ends or a signal stops it.
func Run(ctx context.Context, o *Options) error {
	if o.Metrics != "" {
		if err := checkMetricsAddress(o.Metrics); err != nil {
			return err
		}
	}

	l, err := listen()
	if errors.Is(err, api.ErrRunning) && o.Process.Instance != "" {
		return fmt.Errorf("%w; a network namespace can have only one, even with instance: include both files in one, or give each its own net_namespace", err)
	}
	if err != nil {
		return err
	}
	defer l.Close()
	defer writePIDFiles(o.PIDFile, &o.Process, o.Log)()

	return serve(ctx, o, l)
}

func serve(ctx context.Context, o *Options, l net.Listener) error {
	state, err := stateFile(o.Getenv("STATE_DIRECTORY"))
	if err != nil {
		return err
	}
	defer datapath.KeepOpen()()

	supervisor := daemon.NewSupervisor(o.Getenv)
	d := daemon.NewDirector(daemon.DirectorOptions{
		Load:       o.Loader.Load,
		State:      filepath.Dir(state.Path),
		Log:        o.Log,
		Supervisor: supervisor,
	})

	metrics := &metricsPart{host: d.Host(), address: o.Metrics}
	if o.Metrics != "" {
		daemon.Add(d, "metrics", metrics) // before the verdict, which reads its status
	}

	p := addParts(ctx, d, o, state)
	server := newServer(d, p, o)
	allowChanges(server, o, l.Addr().String())
	metrics.handler = server.MetricsHandler()

	ctx, stop := context.WithCancel(ctx)
	defer stop()

	go handleSignals(ctx, stop, d, supervisor)
	go writeDumps(ctx, d, p, o)

	go func() {
		if err := control.Serve(ctx, l, server.Handler()); err != nil && ctx.Err() == nil {
			o.Log.Error("the API has stopped: drover commands can't reach the director until it is restarted", "error", err)
		}
	}()

	return d.Run(ctx)
}

func handleSignals(ctx context.Context, stop func(), d *daemon.Director, supervisor *daemon.Supervisor) {
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, unix.SIGHUP, unix.SIGTERM, unix.SIGINT)
	defer signal.Stop(signals)

	for {
		select {
		case <-ctx.Done():
			return

		case s := <-signals:
			if s != unix.SIGHUP {
				stop()
				return
			}

			supervisor.Reloading()
			_ = d.Reload(ctx, status.Cause{}) // Reload reports its own errors
			supervisor.Ready()
		}
	}
}
