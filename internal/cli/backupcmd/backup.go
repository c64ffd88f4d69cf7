// Package backupcmd implements `drover backup`, which takes, verifies and restores a site's backups.
package backupcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os/signal"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// backupFlags holds the flags and the agent's state that all backup commands share.
type backupFlags struct {
	env                       *ui.Env
	file, id, state, identity string
	json                      bool

	agent *backup.PartState // of an agent that runs with the same configuration
	files *filesync.Status  // of the running agent
}

// Command returns `drover backup`.
func Command(env *ui.Env) *cobra.Command {
	f := &backupFlags{env: env}
	cmd := &cobra.Command{
		Use:   "backup",
		Short: "Back up the site's files and MariaDB, verify, and restore",
		Long: `Back up the site's files and MariaDB, verify the backups, and restore them.

These commands read the block backup of drover.conf and need no running agent.
The agent adds the schedule, and keeps copying the binary logs.

Exit status: 0 if all went well, 1 on an error or a failed check, 2 for wrong
usage or a wrong configuration.`,
		Args: usage.NoSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	cmd.PersistentFlags().StringVarP(&f.file, "file", "f", "",
		"configuration `FILE` (default: the running agent's, or "+conffile.Agent+")")
	cmd.PersistentFlags().StringVarP(&f.id, "config-id", "i", "", "also read the lines that begin with @`ID`")

	jobs := []*cobra.Command{
		newRunCommand(f),
		newListCommand(f),
		newStatusCommand(f),
		newVerifyCommand(f),
		newRestoreCommand(f),
		newPruneCommand(f),
	}
	for _, sub := range jobs {
		sub.Flags().StringVar(&f.state, "state", "",
			"the agent's state `FOLDER` (default: the running agent's, or "+local.AgentStateFolder+")")
		ui.WithJSONFlag(sub, &f.json)
		cmd.AddCommand(sub)
	}

	cmd.AddCommand(newScriptCommand(f), newServeCommand(env), newAppendOnlyCommand(env), newRewindCommand(env))
	return cmd
}

func (f *backupFlags) addIdentity(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.identity, "identity", "", "the `FILE` with the secret age key")
}

// settings returns the backup block of drover.conf.
func (f *backupFlags) settings(ctx context.Context) (backup.Config, error) {
	f.loadAgentState(ctx)

	c, err := daemon.Settings[backup.Config](
		backup.Kind(),
		cmp.Or(f.file, conffile.Agent),
		syntax.Options{ID: f.id},
		conffile.WarnTo(f.env),
	)
	if err != nil {
		return c, &exit.Error{Status: 2, Err: err}
	}

	c.Identity = cmp.Or(f.identity, c.Identity)
	return c, nil
}

// loadAgentState asks the running agent, if there is one, for its status, and stores the file sync status in f. Unless
// --file names a different drover.conf than the agent's, it also stores that file's path and the status of the agent's
// backup part.
func (f *backupFlags) loadAgentState(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()

	var s struct {
		Config string
		Parts  []struct {
			Name   string
			Status json.RawMessage
		}
	}

	client, err := local.Agent()
	if err != nil || client.Do(ctx, "GET", "/v1/status", nil, &s) != nil {
		return
	}

	for _, part := range s.Parts {
		if part.Name == "files" && json.Unmarshal(part.Status, &f.files) != nil {
			f.files = nil
		}

		var state backup.PartState
		if part.Name != "backup" || json.Unmarshal(part.Status, &state) != nil {
			continue
		}

		for _, path := range []*string{&s.Config, &state.State} {
			if !filepath.IsAbs(*path) {
				*path = filepath.Join(state.Folder, *path)
			}
		}

		if f.file == "" || absolutePath(f.file) == absolutePath(s.Config) {
			f.file = s.Config
			f.agent = &state
		}
	}
}

// absolutePath makes a path absolute. An empty path stays empty.
func absolutePath(path string) string {
	if absolute, err := filepath.Abs(path); err == nil && path != "" {
		return absolute
	}
	return path
}

func (f *backupFlags) stateFolder() string {
	if f.state == "" && f.agent != nil {
		return f.agent.State
	}
	return filepath.Join(cmp.Or(f.state, f.env.Getenv("STATE_DIRECTORY"), local.AgentStateFolder), "backup")
}

// runJob opens the site's backups, runs job with a progress line, and prints the result with draw or as JSON. A
// signal cancels the job.
func runJob[R any](
	cmd *cobra.Command,
	f *backupFlags,
	job func(context.Context, *backup.Site) (R, error),
	draw func(*backupReport, R),
) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), unix.SIGINT, unix.SIGTERM, unix.SIGHUP)
	defer stop()

	context.AfterFunc(ctx, stop) // a second Ctrl-C does not wait for the clean-up

	c, err := f.settings(ctx)
	if err != nil {
		return err
	}

	site, err := backup.Open(ctx, c, f.stateFolder())
	if err != nil {
		return err
	}
	defer site.Close()

	site.Trees = f.trees
	site.AdminPort = f.adminPort
	line := ui.NewProgressLine(f.env)
	site.Meter = progress.NewMeter(line.Show)

	result, err := job(ctx, site)
	line.Clear()
	if err != nil && ctx.Err() != nil {
		return errors.New("interrupted")
	} else if err != nil {
		return errors.New(oneLine(err.Error()))
	}

	report := newBackupReport(f.env)
	draw(report, result)

	if f.json {
		err = ui.WriteJSON(f.env.Stdout, result)
	} else {
		_, err = report.text.WriteTo(f.env.Stdout)
	}
	if err == nil && report.failed {
		return &exit.Error{Status: 1}
	}

	return err
}

// optionalArg returns a cobra validator that accepts at most one argument, and stores it in into. what names the
// argument in errors.
func optionalArg(what string, into *string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) > 1 || len(args) == 1 && args[0] == "" {
			return usage.Errorf("%q: expected at most one %s", args, what)
		}
		if len(args) == 1 {
			*into = args[0]
		}

		return nil
	}
}
