package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/agent/locks"
	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/agent/member"
	"github.com/drover-lvs/drover/internal/agent/offer"
	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/agent/report"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// defaultAgentConfig is the path of a real server's configuration.
const defaultAgentConfig = "/etc/drover/drover.conf"

// agentKinds lists the parts that an agent can have. A new part needs a package and a line here.
func agentKinds() []daemon.Kind {
	return []daemon.Kind{
		member.Kind(programVersion(), runningDirectorStatus),
		realserver.Kind(),
		filesync.Kind(),
		mariadb.Kind(),
		backupKind(), // after file sync, because it reads those settings when it starts
		locks.Kind(),
		report.Kind(),
		offer.Kind(),
	}
}

var errNoAgent = errors.New("no agent is running in this network namespace: start one with drover agent")

type agentFlags struct {
	file, id, state string
	console, detail bool
	clear           bool
}

// newAgentCommand returns `drover agent`, the daemon that runs on a real server.
func newAgentCommand(env *environment) *cobra.Command {
	var f agentFlags
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "Run what a real server needs, from a drover.conf",
		Long: `Run the parts that the blocks of a drover.conf name. A block that can't be used
is left out and reported; the others run.

The agent stays in the foreground. SIGHUP reloads the file: one with a mistake
is refused, and the old configuration stays in force. SIGTERM ends the agent and
leaves everything that it set up. With a directors block, it first has this
server drained; SIGINT ends it without that.

Exit status: 0 after SIGTERM, 1 on an error, 2 for wrong usage or a
configuration that can't be read.`,
		Args: noSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return runAgent(cmd.Context(), env, &f) },
	}
	flags := cmd.Flags()
	flags.StringVarP(&f.file, "use-file", "f", defaultAgentConfig, "configuration file")
	flags.StringVarP(&f.id, "config-id", "i", "", "also read the lines that begin with @ID")
	flags.StringVar(&f.state, "state", "", "`FOLDER` for what outlives the agent (default $STATE_DIRECTORY, or "+unitAgentFolder+")")
	flags.BoolVarP(&f.console, "log-console", "l", false, "log readable text, even if the log is not a terminal")
	flags.BoolVarP(&f.detail, "log-detail", "D", false, "log details for debugging")
	flags.BoolVar(&f.clear, "clear", false, "remove the VIPs and settings that a stopped agent has left, and exit")
	cmd.AddCommand(newAgentStatus(env), newAgentLogs(env), newAgentReload(env), newAgentDrain(env), newAgentCheck(env), newAgentKeywords(env))
	return cmd
}

// unitAgentFolder is the StateDirectory of drover-agent.service.
const unitAgentFolder = "/var/lib/drover-agent"

// agentSocket returns the path of the agent's socket in this network namespace.
func agentSocket() (string, error) {
	cookie, err := namespace.Cookie()
	if err != nil {
		return "", err
	}
	return filepath.Join(pins.RunFolder(), "agent_"+strconv.FormatUint(cookie, 10)+".sock"), nil
}

// agentClient returns a client of the agent in this network namespace.
func agentClient() (*control.Client, error) {
	socket, err := agentSocket()
	if err != nil {
		return nil, err
	}
	return control.NewClient(socket, errNoAgent), nil
}

func runAgent(ctx context.Context, env *environment, f *agentFlags) error {
	if f.state == "" {
		f.state = env.getenv("STATE_DIRECTORY")
	}
	if f.state == "" {
		f.state = unitAgentFolder
	}
	logger, closeLog := openLog(env, logOptions{console: f.console, detail: f.detail})
	defer closeLog()
	supervisor := daemon.NewSupervisor(env.getenv)
	if _, err := os.Stat(f.file); err != nil && !f.clear {
		return &exitError{2, fmt.Errorf("%w: expected the configuration of this real server", err)}
	}
	d, err := daemon.New(daemon.Options{
		Kinds: agentKinds(), File: f.file, Config: syntax.Options{ID: f.id}, State: f.state, Log: logger, Supervisor: supervisor,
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
	go func() {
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
	}()
	if err := d.Run(ctx); err != nil {
		return &exitError{2, err}
	}
	return nil
}

// listenAgent opens the agent's control socket. Root's group may read, and only root may make changes.
func listenAgent() (net.Listener, error) {
	socket, err := agentSocket()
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
