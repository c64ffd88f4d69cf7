package proxycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cli/daemonlog"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cli/version"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

func runProxy(ctx context.Context, env *ui.Env, f *proxyFlags) error {
	predecessor, err := proxy.Inherit()
	if err != nil {
		return err
	}

	// Catch these signals before the start, because their default action ends the process.
	signals := make(chan os.Signal, 3)
	signal.Notify(signals, unix.SIGHUP, unix.SIGUSR1, unix.SIGUSR2)
	defer signal.Stop(signals)

	ctx, stop := signal.NotifyContext(ctx, unix.SIGINT, unix.SIGTERM)
	defer stop()

	logger, closeLog := daemonlog.Open(env, daemonlog.Options{Console: f.console, Detail: f.detail})
	defer closeLog()

	o, err := proxyOptions(f, logger)
	if err != nil {
		predecessor.Refuse(err)
		return err
	}

	o.Predecessor = predecessor
	o.Supervisor = daemon.NewSupervisor(env.Getenv)
	if env.Getenv("GOMEMLIMIT") == "" {
		o.LimitMemory = func(bytes int64) { debug.SetMemoryLimit(bytes) }
	}
	if env.Getenv("GOGC") == "" {
		o.Pacer = proxy.StartPacer()
	}

	stopHelper, err := separateProxy(env, f, &o)
	if err != nil {
		predecessor.Refuse(err)
		return err
	}
	defer stopHelper()

	p, err := proxy.Start(o)
	if err != nil && f.state == "" {
		_ = privsep.Remove(o.State) // only if it is empty
	}
	if errors.Is(err, proxy.ErrConfig) {
		return &exit.Error{Status: 2, Err: err}
	} else if err != nil {
		return err
	}

	go handleSignals(ctx, p, signals)
	p.Run(ctx)
	return nil
}

// handleSignals reloads the proxy, reopens its log or upgrades it, until ctx ends. The proxy logs the errors of these
// steps, and shows them in its verdict.
func handleSignals(ctx context.Context, p *proxy.Proxy, signals <-chan os.Signal) {
	for {
		select {
		case s := <-signals:
			switch s {
			case unix.SIGHUP:
				_ = p.Reload(status.Cause{})
			case unix.SIGUSR1:
				p.ReopenLog()
			default:
				_, _ = p.Upgrade(status.Cause{})
			}

		case <-ctx.Done():
			return
		}
	}
}

// proxyOptions checks the flags, and creates the proxy's folders.
func proxyOptions(f *proxyFlags, log *slog.Logger) (o proxy.Options, err error) {
	o = proxy.Options{Version: version.String(), Log: log, State: f.state, DrainTimeout: f.drain, StopTimeout: f.stop}
	if f.drain < 0 || f.stop < 0 {
		return o, usage.Errorf("--drain-timeout and --stop-timeout: expected 0 or more")
	}

	if _, err := proxyUser(f.user, os.Geteuid()); err != nil {
		return o, err
	}

	if f.listen != "" || f.to != nil {
		c, err := quickProxy(f.listen, f.to)
		if err != nil {
			return o, err
		}

		address := c.Sites[0].Listen[0].Address
		o.Name = proxy.NameFor(address, fmt.Sprint(address, f.to))
		o.Load = func() (*model.Config, error) { return c, nil }
	} else {
		if o.File, err = filepath.Abs(f.file); err != nil {
			return o, err
		}

		o.Name = proxy.NameFor(strings.TrimSuffix(filepath.Base(o.File), ".conf"), o.File+" "+f.id)
		o.Load = func() (*model.Config, error) {
			c, warnings, err := loadProxy(proxySource{file: o.File, id: f.id, checksOnly: f.checksOnly})
			for _, w := range warnings {
				log.Warn(w)
			}
			return c, err
		}
	}

	o.Name = cmp.Or(f.name, o.Name)
	if err := proxy.CheckName(o.Name); err != nil {
		return o, usage.Errorf("--name %v", err)
	}

	if o.Command, err = ownCommand(); err != nil {
		return o, err
	}

	if o.Socket, err = local.ProxyPlaces().Socket(o.Name); err != nil {
		return o, err
	}

	if o.State != "" {
		return o, os.MkdirAll(o.State, 0o700)
	}

	o.State, err = local.ProxyPlaces().State(o.Name)
	return o, err
}

// A proxySource says where a proxy's configuration comes from.
type proxySource struct {
	file, id   string
	checksOnly bool
	listen     string // with to, in place of a file
	to         []string
}

func loadProxy(s proxySource) (c *model.Config, warnings []string, err error) {
	if s.file == "" {
		c, err = quickProxy(s.listen, s.to)
		return c, nil, err
	}

	c, findings, err := proxyconf.Load(s.file, syntax.Options{ID: s.id})
	if err != nil {
		return nil, nil, err
	}

	if s.checksOnly {
		c.Sites = nil
		c.Peers = model.Peers{}
		if c.AgentCheck == "" {
			return nil, nil, fmt.Errorf("%s: --checks-only expects agent_check HOST:PORT in the block proxy", s.file)
		}
	}

	c.Warnings = warningLines(findings)
	return c, c.Warnings, nil
}

// ownCommand returns the command line of this process. It keeps symbolic links in the program's path, because an
// installation may change where they point.
func ownCommand() ([]string, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}

	if typed, err := exec.LookPath(os.Args[0]); err == nil {
		typed, err = filepath.Abs(typed)
		if err == nil {
			if target, _ := filepath.EvalSymlinks(typed); target == program {
				program = typed
			}
		}
	}

	return append([]string{program}, os.Args[1:]...), nil
}
