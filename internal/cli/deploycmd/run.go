package deploycmd

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/deploy"
)

func newRunCommand(env *ui.Env, f *deployFlags) *cobra.Command {
	var c deploy.Command
	cmd := &cobra.Command{
		Use:   "run [flags] -- COMMAND [ARGUMENT...]",
		Short: "Run a command on a web server",
		Long: `Run a command on one web server, as www-data in the app's live code. It gets
your standard input, but no terminal. A COMMAND without arguments goes to sh.
Ctrl-C does not stop it.

On several machines it runs in turn and without input, and each line of output
begins with the machine's name.

Exit status: the command's, or the highest; 255 if the connection is lost.`,
		Example: `  drover deploy run -- php artisan about
  drover deploy run --all --root -- df -h /`,
		RunE: func(cmd *cobra.Command, args []string) error {
			c.Words = args
			if len(args) == 0 || f.json {
				return usage.Errorf("%s: expected a command after --, and no --json", cmd.CommandPath())
			}

			return f.visit(cmd, env, func(ctx context.Context, v *deploy.Session) error {
				status, err := v.Run(ctx, c, env.Stdin, env.Stdout, env.Stderr)
				if ctx.Err() != nil {
					return &exit.Error{Status: 130, Err: errors.New("interrupted: the command may go on")}
				} else if status != 0 {
					return &exit.Error{Status: status, Err: err}
				}

				return err
			})
		},
	}

	flags := cmd.Flags()
	flags.SetInterspersed(false)
	flags.StringVar(&c.Site, "site", "", siteUsage)
	flags.StringArrayVar(&c.On, "on", nil, "run on this `MACHINE` (may be repeated)")
	flags.BoolVar(&c.All, "all", false, "run on each web server; with --root, on each machine")
	flags.BoolVar(&c.Root, "root", false, "run as root, in /root")

	return cmd
}

func newLogsCommand(env *ui.Env, f *deployFlags) *cobra.Command {
	var on []string
	var lines uint
	var follow bool
	cmd := &cobra.Command{
		Use:   "logs [errors|access|drover|database|cron|mail]",
		Short: "Show a log of all machines",
		Long:  `Show the end of a log on each machine. The default is "errors": those of PHP and` + "\nthe web server.",
		RunE: func(cmd *cobra.Command, args []string) error {
			kind, err := deploy.ParseLog(cmp.Or(strings.Join(args, " "), "errors"))
			if err != nil || f.json {
				return usage.Errorf("%w", cmp.Or(err, errors.New("logs are plain text: leave --json out")))
			}

			return f.visit(cmd, env, func(ctx context.Context, v *deploy.Session) error {
				return v.Logs(ctx, kind, on, lines, follow, env.Stdout, env.Stderr)
			})
		},
	}

	cmd.Flags().StringArrayVar(&on, "on", nil, "only this `MACHINE` (may be repeated)")
	cmd.Flags().UintVarP(&lines, "lines", "n", 20, "the `NUMBER` of lines from each log")
	cmd.Flags().BoolVar(&follow, "follow", false, "go on with new lines")

	return cmd
}
