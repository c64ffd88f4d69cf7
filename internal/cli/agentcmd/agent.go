// Package agentcmd implements `drover agent`, which runs and controls the daemon of a real server.
package agentcmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/agent/locks"
	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/agent/member"
	"github.com/drover-lvs/drover/internal/agent/offer"
	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/agent/report"
	"github.com/drover-lvs/drover/internal/cli/backupcmd"
	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/daemonlog"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cli/version"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/net/control"
)

// Kinds lists the parts that an agent can have. A new part needs a package, a line here, and an example in examples.md.
func Kinds() []daemon.Kind {
	return []daemon.Kind{
		member.Kind(version.String(), runningDirectorStatus),
		realserver.Kind(),
		filesync.Kind(),
		mariadb.Kind(),
		backupcmd.AgentKind(), // after file sync, because it reads those settings when it starts
		locks.Kind(),
		report.Kind(),
		offer.Kind(),
	}
}

type agentFlags struct {
	file, id, state string
	console, detail bool
	clear           bool
}

// Command returns `drover agent`, the daemon that runs on a real server.
func Command(env *ui.Env) *cobra.Command {
	var f agentFlags
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "Run what a real server needs, from a drover.conf",
		Long: `Run the parts that the blocks of a drover.conf name. A block that can't be used
is left out and reported; the others run.

The agent stays in the foreground. SIGHUP reloads the file: one with a mistake
is refused, and the old configuration stays in force. SIGTERM ends the agent and
leaves everything that it set up. With a directors block, the agent first asks
the directors to drain this server. SIGINT ends the agent without a drain.

Exit status: 0 after SIGTERM, 1 on an error, 2 for wrong usage or a
configuration that can't be read.`,
		Args: usage.NoSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return runAgent(cmd.Context(), env, &f) },
	}

	flags := cmd.Flags()
	flags.StringVarP(&f.file, "use-file", "f", conffile.Agent, "configuration file")
	flags.StringVarP(&f.id, "config-id", "i", "", "also read the lines that begin with @ID")
	flags.StringVar(&f.state, "state", "",
		"`FOLDER` for what outlives the agent (default $STATE_DIRECTORY, or "+local.AgentStateFolder+")")
	flags.BoolVarP(&f.console, "log-console", "l", false, "log readable text, even if the log is not a terminal")
	flags.BoolVarP(&f.detail, "log-detail", "D", false, "log details for debugging")
	flags.BoolVar(&f.clear, "clear", false, "remove the VIPs and settings that a stopped agent has left, and exit")

	cmd.AddCommand(
		newStatusCommand(env),
		newLogsCommand(env),
		newReloadCommand(env),
		newDrainCommand(env),
		newCheckCommand(env),
		newKeywordsCommand(env),
	)

	return cmd
}

func runAgent(ctx context.Context, env *ui.Env, f *agentFlags) error {
	if f.state == "" {
		f.state = env.Getenv("STATE_DIRECTORY")
	}
	if f.state == "" {
		f.state = local.AgentStateFolder
	}

	logger, closeLog := daemonlog.Open(env, daemonlog.Options{Console: f.console, Detail: f.detail})
	defer closeLog()

	supervisor := daemon.NewSupervisor(env.Getenv)
	if _, err := os.Stat(f.file); err != nil && !f.clear {
		return &exit.Error{Status: 2, Err: fmt.Errorf("%w: expected the configuration of this real server", err)}
	}

	d, err := daemon.New(daemon.Options{
		Kinds:      Kinds(),
		File:       f.file,
		Config:     syntax.Options{ID: f.id},
		State:      f.state,
		Log:        logger,
		Supervisor: supervisor,
	})
	if err != nil {
		return err
	}

	l, err := listenAgent()
	if err != nil {
		return err
	}
	defer l.Close()

	if f.clear { // we hold the socket, so no agent is running
		return d.Clear()
	}

	ctx, stop := untilStopped(ctx)
	defer stop()

	go func() {
		if err := control.Serve(ctx, l, d.Handler()); err != nil && ctx.Err() == nil {
			logger.Error("the API has stopped: drover commands can't reach the agent until it is restarted", "error", err)
		}
	}()

	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, unix.SIGHUP)
	defer signal.Stop(hangups)

	go reloadOnHangup(ctx, d, hangups, logger)

	if err := d.Run(ctx); err != nil {
		return &exit.Error{Status: 2, Err: err}
	}

	return nil
}

// reloadOnHangup reloads the configuration at each signal, until ctx ends.
func reloadOnHangup(ctx context.Context, d *daemon.Daemon, hangups <-chan os.Signal, logger *slog.Logger) {
	for {
		select {
		case <-hangups:
			if err := d.Reload(); err != nil {
				logger.Error("can't reload", "error", err)
			}
		case <-ctx.Done():
			return
		}
	}
}

// listenAgent opens the agent's control socket. Root's group may read, and only root may make changes.
func listenAgent() (net.Listener, error) {
	socket, err := local.AgentSocket()
	if err != nil {
		return nil, err
	}

	if err := os.MkdirAll(filepath.Dir(socket), 0o755); err != nil {
		return nil, err
	}

	l, err := control.Listen(socket)
	if errors.Is(err, control.ErrRunning) {
		return nil, errors.New("an agent is already running in this network namespace")
	}
	if err != nil {
		return nil, err
	}

	return l, os.Chmod(socket, 0o660)
}

// runningDirectorStatus is the agent's member.DirectorStatus.
func runningDirectorStatus(ctx context.Context) (*status.Snapshot, error) {
	s, err := local.DirectorStatus(ctx)
	if errors.Is(err, api.ErrNotRunning) {
		return nil, nil
	}
	return s, err
}
