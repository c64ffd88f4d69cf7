// Package mariadbcmd implements `drover mariadb`, which sets up replication and moves the primary.
package mariadbcmd

import (
	"context"
	"errors"
	"fmt"
	"os/signal"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// mariadbCommands holds the state that the subcommands of `drover mariadb` share.
type mariadbCommands struct {
	env      *ui.Env
	file, id string
	asJSON   bool
	config   mariadb.Config
	line     *ui.ProgressLine
	cluster  *mariadb.Cluster // once it is open
	flavor   flavor.Flavor    // of the servers, until then
}

// Command returns `drover mariadb`, which sets up and monitors MariaDB replication, and moves the primary.
func Command(env *ui.Env) *cobra.Command {
	m := &mariadbCommands{env: env}
	cmd := &cobra.Command{
		Use:     "mariadb",
		Aliases: []string{"mysql"},
		Short:   "Set up MariaDB or MySQL replication, watch it, and move the primary",
		Long: `Manage the servers in the mariadb block of drover.conf. Run these commands as
root on one of them. They need no agent. If one is interrupted, run it again.

"drover mysql" and a mysql block are other names for the same things.`,
		Args: usage.NoSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	flags := cmd.PersistentFlags()
	flags.StringVarP(&m.file, "file", "f", conffile.Agent, "configuration file")
	flags.StringVarP(&m.id, "config-id", "i", "", "also read the lines that begin with @ID")
	flags.BoolVar(&m.asJSON, "json", false, "print JSON")

	cmd.AddCommand(
		m.initCommand(),
		m.statusCommand(),
		m.switchoverCommand(),
		m.failoverCommand(),
		m.rejoinCommand(),
		m.aloneCommand(),
	)

	cmd.AddCommand(m.stepDownCommand(), m.verifyCommand())

	return cmd
}

// run returns a cobra RunE that reads the configuration and runs job. Ctrl-C cancels the job.
func (m *mariadbCommands) run(job func(context.Context, *progress.Meter) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, _ []string) (err error) {
		options := syntax.Options{ID: m.id}
		m.config, err = daemon.Settings[mariadb.Config](mariadb.Kind(), m.file, options, conffile.WarnTo(m.env))
		if err != nil {
			return &exit.Error{Status: 2, Err: err}
		}

		ctx, stop := signal.NotifyContext(cmd.Context(), unix.SIGINT, unix.SIGTERM)
		defer stop()

		context.AfterFunc(ctx, stop) // undoing a clone takes long, so a second Ctrl-C kills
		m.line = ui.NewProgressLine(m.env)
		m.flavor = m.config.Flavor()
		defer m.line.Clear()

		err = job(ctx, progress.NewMeter(m.line.Show))
		if err != nil && ctx.Err() != nil {
			return fmt.Errorf("interrupted: run %s again to finish", cmd.CommandPath())
		}
		if err != nil && m.reword(err.Error()) != err.Error() {
			return errors.New(m.reword(err.Error()))
		}

		return err
	}
}

// onCluster returns a cobra RunE that reads the configuration, opens the MariaDB cluster and runs
// job on it. The cluster must have been set up. Ctrl-C cancels the job.
func (m *mariadbCommands) onCluster(job func(context.Context, *mariadb.Cluster) error) func(*cobra.Command, []string) error {
	return m.run(func(ctx context.Context, meter *progress.Meter) error {
		c, err := mariadb.Open(m.config, meter)
		if err != nil {
			return err
		}
		defer c.Close()

		c.Notify = m.notify
		m.cluster = c
		return job(ctx, c)
	})
}

// reword names the commands in a message after the servers' flavor.
func (m *mariadbCommands) reword(text string) string {
	if m.cluster != nil {
		return mariadb.Reword(m.cluster.Flavor(), text)
	}
	return mariadb.Reword(m.flavor, text)
}

// notify writes a sentence to stderr while a job runs.
func (m *mariadbCommands) notify(text string) {
	m.line.Clear()
	_ = ui.NewPrinterFor(m.env, m.env.Stderr).Paragraph(ui.Yellow, m.reword(text), "") // the job matters more
}

// print writes a result as JSON with --json, and with draw otherwise.
func (m *mariadbCommands) print(result any, draw func(*mariadbPage)) error {
	m.line.Clear()
	if m.asJSON {
		return ui.WriteJSON(m.env.Stdout, result)
	}

	page := &mariadbPage{p: ui.NewPrinter(m.env), reword: m.reword}
	draw(page)
	return page.err
}

// A mariadbPage prints paragraphs and tables, and stops at the first error.
type mariadbPage struct {
	p      *ui.Printer
	reword func(string) string
	err    error
}

func (g *mariadbPage) paragraphf(s ui.Style, format string, args ...any) {
	if g.err == nil {
		g.err = g.p.Paragraph(s, g.reword(fmt.Sprintf(format, args...)), "")
	}
}

func (g *mariadbPage) table(rows [][]ui.Cell) {
	g.paragraphf(ui.Plain, "")
	if g.err == nil {
		g.err = g.p.Table(rows)
	}
}
