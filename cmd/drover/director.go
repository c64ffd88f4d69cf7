package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/api"
	"github.com/drover-lvs/drover/internal/bfd"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/configfile"
	"github.com/drover-lvs/drover/internal/control"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/instep"
	"github.com/drover-lvs/drover/internal/namespace"
	"github.com/drover-lvs/drover/internal/notify"
	"github.com/drover-lvs/drover/internal/pins"
	"github.com/drover-lvs/drover/internal/router"
	"github.com/drover-lvs/drover/internal/vrrp"
)

// defaultConfig is where keepalived looks, too.
const defaultConfig = "/etc/keepalived/keepalived.conf"

// notifyPatience is how long the end of the director waits for programs, mail and web hooks that are to be told.
const notifyPatience = 5 * time.Second

// directorFlags are keepalived's, as far as people use them.
type directorFlags struct {
	file, id, pid, metrics string
	interfaces             []string
	vrrpOnly, checkOnly    bool
	console, detail, dump  bool
	test, stay, clear      bool
}

// newDirectorCommand is `drover director`: the daemon that keeps the pools of a keepalived.conf.
func newDirectorCommand(env *environment) *cobra.Command {
	var f directorFlags
	cmd := &cobra.Command{
		Use:   "director",
		Short: "Run health checks and VRRP from a keepalived.conf",
		Long: `Check the real servers of a keepalived.conf, and balance to those that answer.

The director stays in the foreground. SIGHUP reloads the file; if the new one
can't be used, the old configuration stays in force. SIGTERM ends the director,
but the data path keeps the services and goes on forwarding, unless
lvs_flush_on_stop is set. --clear removes the services that an ended director
has left. Services that you made with ipvsadm are not touched.

Exit status: 0 after SIGTERM, 1 on an error, 2 for wrong usage or a
configuration that can't be used. With -t it is that of "drover config check".`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := checkKeepalivedOptions(env, cmd.Flags()); err != nil {
				return err
			}
			if f.vrrpOnly && f.checkOnly {
				return usageError("--vrrp and --check: expected only one of them")
			}
			if f.clear {
				return clearDirector(env)
			}
			return runDirector(cmd.Context(), env, &f)
		},
	}
	flags := cmd.Flags()
	flags.StringVarP(&f.file, "use-file", "f", defaultConfig, "configuration file")
	flags.StringVarP(&f.id, "config-id", "i", "", "also read the lines that begin with @ID")
	flags.StringVarP(&f.pid, "pid", "p", "", "write the process ID to this file")
	flags.BoolVarP(&f.vrrpOnly, "vrrp", "P", false, "run only VRRP")
	flags.BoolVarP(&f.checkOnly, "check", "C", false, "run only the health checks")
	flags.BoolVarP(&f.console, "log-console", "l", false, "log readable text, even if the log is not a terminal")
	flags.BoolVarP(&f.detail, "log-detail", "D", false, "log details for debugging")
	flags.BoolVarP(&f.stay, "dont-fork", "n", false, "accepted for keepalived's sake: the director always stays in the foreground")
	flags.BoolVarP(&f.dump, "dump-conf", "d", false, "first print the configuration in the format of keepalived's dump")
	flags.BoolVarP(&f.test, "config-test", "t", false, "check the configuration and exit")
	for _, other := range []struct{ name, short string }{{"log-facility", "S"}, {"vrrp_pid", "r"}, {"checkers_pid", "c"}} {
		flags.StringP(other.name, other.short, "", "accepted for keepalived's sake, without effect")
	}
	flags.BoolP("no-syslog", "G", false, "accepted for keepalived's sake, without effect")
	flags.BoolP("snmp", "x", false, "accepted for keepalived's sake, without effect")
	addKeepalivedOptions(flags)
	flags.StringVar(&f.metrics, "metrics", "", "serve Prometheus metrics at HOST:PORT, a loopback address")
	flags.StringSliceVar(&f.interfaces, "interface", nil, "interfaces for the data path, if it is not loaded yet (default: as datapath load)")
	flags.BoolVar(&f.clear, "clear", false, "remove the services that an ended director has left, and exit")
	return cmd
}

// directorFile gives the path of what belongs to this network namespace's director: its socket and its state.
func directorFile(extension string) (string, error) {
	cookie, err := namespace.Cookie()
	if err != nil {
		return "", err
	}
	return filepath.Join(pins.RunFolder(), "director_"+strconv.FormatUint(cookie, 10)+extension), nil
}

func runDirector(ctx context.Context, env *environment, f *directorFlags) error {
	if f.test {
		return checkConfig(env, f.file, config.Options{ID: f.id}, false, false)
	}
	logger := newLogger(env, f)
	loader := &configfile.Loader{File: f.file, ID: f.id, VRRPOnly: f.vrrpOnly, CheckOnly: f.checkOnly, Notes: f.detail, Log: logger}
	first, err := loader.Begin()
	if err != nil {
		return &exitError{2, err}
	}
	if err := canServe(first); err != nil {
		return &exitError{2, err}
	}
	if f.dump {
		if err := dumpConfig(env.stdout, first); err != nil { // a full disk is no reason not to check
			logger.Error("can't print the configuration", "error", err)
		}
	}
	socket, err := directorFile(".sock")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(socket), 0o755); err != nil {
		return err
	}
	listener, err := api.Listen(socket)
	if err != nil {
		return err
	}
	defer listener.Close()
	if err := os.Chmod(socket, 0o660); err != nil {
		return err
	}
	if err := writePID(f.pid); err != nil {
		return err
	}
	if f.pid != "" {
		defer os.Remove(f.pid) //nolint:errcheck // it is the last thing that is done
	}
	return serveDirector(ctx, env, f, logger, loader, first, listener)
}

func writePID(path string) error {
	if path == "" {
		return nil
	}
	return os.WriteFile(path, []byte(strconv.Itoa(os.Getpid())+"\n"), 0o644)
}

// serveDirector runs the director and its API until a signal ends them.
func serveDirector(ctx context.Context, env *environment, f *directorFlags, logger *slog.Logger, loader *configfile.Loader, first *config.Config, l net.Listener) error {
	state, err := stateFile(env)
	if err != nil {
		return err
	}
	teller := notify.New(logger)
	defer teller.Close(notifyPatience)
	supervisor := daemon.NewSupervisor(env.getenv)
	path := &directorPath{log: logger}
	balance, renew := path.balance, renewLeases
	if f.vrrpOnly { // no service, and so nothing to balance
		balance, renew = nil, nil
	}
	var d *director.Director
	inStep := instep.New(func() instep.Table { return datapath.NewMirror() }, logger)
	await := func() {
		if inStep.HasPeers() {
			awaitConnections(logger)
		}
	}
	routers := router.New(router.Options{
		Balance: balance, Renew: renew, Await: await, Behind: inStep.Behind,
		Tell: func(c vrrp.Change) { d.Changed(c) }, Log: logger,
	})
	neighbours := newNeighbours(ctx, logger, func(c bfd.Change) {
		routers.Neighbour(c)
		d.Neighbour(c)
	})
	d = director.New(director.Options{
		Load:   loader.Load,
		Open:   func() (director.Table, error) { return path.openOrLoad(env, f, first) },
		Look:   lookForService,
		Reset:  resetInBackground(ctx, logger),
		Keep:   state,
		Router: routers, Sync: inStep, Neighbours: neighbours,
		Tell: teller,
		Log:  logger,
	})
	inStep.Listen(d.Heard)
	server := &api.Server{Director: d, Version: programVersion(), Auditor: &api.Auditor{Count: countConnections}}
	server.Preflight = func(context.Context, string) error { return inStep.CanTakeOver() }
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go handleSignals(ctx, stop, d, supervisor)
	go writeDumps(ctx, d, routers, logger)
	go func() {
		if err := control.Serve(ctx, l, server.Handler()); err != nil && ctx.Err() == nil {
			logger.Error("the API has stopped: drover commands can't reach the director until it is restarted", "error", err)
		}
	}()
	address := f.metrics
	if address == "" {
		address = first.Drover.MetricsAddress
	}
	if address != "" {
		if err := serveMetrics(ctx, address, server, logger); err != nil {
			return err
		}
	}
	defer supervisor.Stopping()
	return d.Run(ctx, supervisor.Ready, supervisor.Beat)
}

func handleSignals(ctx context.Context, stop func(), d *director.Director, supervisor *daemon.Supervisor) {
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
			_ = d.Reload(ctx) // it is told there
			supervisor.Ready()
		}
	}
}

// serveMetrics answers Prometheus on a loopback port.
func serveMetrics(ctx context.Context, address string, server *api.Server, logger *slog.Logger) error {
	host, _, err := net.SplitHostPort(address)
	if ip := net.ParseIP(host); err != nil || (host != "localhost" && (ip == nil || !ip.IsLoopback())) {
		return usageError("--metrics %q: expected HOST:PORT with a loopback address, such as 127.0.0.1:9100", address)
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		return fmt.Errorf("metrics: %w", err)
	}
	go func() {
		if err := control.Serve(ctx, l, server.MetricsHandler()); err != nil {
			logger.Error("the metrics server has stopped", "error", err)
		}
	}()
	return nil
}

// newLogger logs for people on a terminal or with -l, and JSON elsewhere.
func newLogger(env *environment, f *directorFlags) *slog.Logger {
	level := slog.LevelInfo
	if f.detail {
		level = slog.LevelDebug
	}
	out := env.stderr
	file, ok := out.(*os.File)
	if f.console || (ok && isTerminal(int(file.Fd()))) {
		return slog.New(&consoleHandler{printer: newPrinterFor(env, out), level: level})
	}
	return slog.New(slog.NewJSONHandler(out, &slog.HandlerOptions{Level: level}))
}

// A consoleHandler writes one line for each record: time, message, and the values that the message does not hold.
type consoleHandler struct {
	printer *printer
	level   slog.Level
}

func (h *consoleHandler) Enabled(_ context.Context, l slog.Level) bool { return l >= h.level }
func (h *consoleHandler) WithAttrs([]slog.Attr) slog.Handler           { return h }
func (h *consoleHandler) WithGroup(string) slog.Handler                { return h }

func (h *consoleHandler) Handle(_ context.Context, r slog.Record) error {
	var rest strings.Builder
	message, reason := r.Message, ""
	r.Attrs(func(a slog.Attr) bool {
		switch text := a.Value.String(); {
		case a.Key == "event" || a.Key == "state" || strings.Contains(r.Message, text):
		case a.Key == "reason" || a.Key == "error":
			message, reason = withReason(r.Message, text)
		default:
			fmt.Fprintf(&rest, " %s=%s", a.Key, text)
		}
		return true
	})
	s := plain
	switch {
	case r.Level >= slog.LevelError:
		s = red
	case r.Level >= slog.LevelWarn:
		s = yellow
	}
	return h.printer.printf("%s %s%s\n", h.printer.in(faint, r.Time.Format(time.DateTime)), h.printer.in(s, message), rest.String()+reason)
}

func newPrinterFor(env *environment, w io.Writer) *printer {
	return newPrinter(&environment{stdout: w, getenv: env.getenv})
}

// clearDirector takes out of the data path what a director that has ended has left there.
func clearDirector(env *environment) error {
	socket, err := directorFile(".sock")
	if err != nil {
		return err
	}
	if c, err := net.DialTimeout("unix", socket, time.Second); err == nil {
		return errors.Join(c.Close(), fmt.Errorf("%w: stop it first", api.ErrRunning))
	}
	state, err := lastState(env)
	if err != nil {
		return err
	}
	removed, err := director.Clear(state, func() (director.Table, error) {
		t, err := datapath.Open(true)
		if err != nil {
			return nil, err
		}
		return t, nil
	})
	if errors.Is(err, datapath.ErrNotLoaded) {
		err = nil
	}
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(env.stdout, "%d services removed\n", removed)
	return err
}
