// Package deploycmd implements `drover deploy`, which sets up a site and runs it over SSH.
package deploycmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/signal"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/deploy"
	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// deployFlags are the flags that all subcommands share.
type deployFlags struct {
	file, sshConfig, passwordFile string
	json                          bool
}

// Command returns `drover deploy`.
func Command(env *ui.Env) *cobra.Command {
	var f deployFlags
	cmd := &cobra.Command{
		Use:   "deploy",
		Short: "Set up a site on bare machines, and run it",
		Long: `Set up directors, web servers, files, database, backups and console on Debian
machines. Run it on any machine from which your ssh reaches the others, as root
or as a user with sudo. It uses your ssh configuration, and checks host keys.`,
		Example: `  drover deploy init --vip 192.0.2.100 --app wordpress 192.0.2.11 192.0.2.12
  drover deploy apply`,
		Args: usage.NoSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	flags := cmd.PersistentFlags()
	flags.StringVarP(&f.file, "file", "f", "site.conf", "the site's `FILE`")
	flags.StringVarP(&f.sshConfig, "ssh-config", "F", "", "a configuration `FILE` for ssh, in place of your own")
	flags.StringVar(&f.passwordFile, "sudo-password-file", "",
		"a `FILE` with the password for sudo (default: ask, if needed)")
	flags.BoolVar(&f.json, "json", false, "print JSON")

	cmd.AddCommand(
		newInitCommand(env, &f),
		newApplyCommand(env, &f),
		newReleaseCommand(env, &f),
		newRollbackCommand(env, &f),
		newFetchCommand(env, &f),
		newRestoreCommand(env, &f),
		newStatusCommand(env, &f),
		newLogsCommand(env, &f),
		newRunCommand(env, &f),
		newTestAlertsCommand(env, &f),
		newRebootCommand(env, &f),
		newRotateCommand(env, &f),
		newRemoveCommand(env, &f),
	)

	return cmd
}

func (f *deployFlags) readSite() (site.Site, error) {
	s, err := site.Read(f.file)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: drover deploy init writes it", err)
	}
	return s, err
}

// visit calls use with a login to the machines that answer.
func (f *deployFlags) visit(cmd *cobra.Command, env *ui.Env, use func(context.Context, *deploy.Session) error) error {
	s, err := f.readSite()
	if err != nil {
		return err
	}

	return f.connect(cmd, newDialogue(env), func(ctx context.Context, d *host.Dialer) error {
		v, err := deploy.Visit(ctx, d, s)
		if err != nil {
			return err
		}
		return use(ctx, v)
	})
}

// connect calls use with a dialer, and a context that a signal ends.
func (f *deployFlags) connect(cmd *cobra.Command, user *dialogue, use func(context.Context, *host.Dialer) error) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), unix.SIGINT, unix.SIGTERM, unix.SIGHUP)
	defer stop()

	d := &host.Dialer{ConfigFile: f.sshConfig, Interactive: user.terminal != nil}
	if f.passwordFile != "" {
		password, err := input.ReadPassword(f.passwordFile)
		if err != nil {
			return err
		}
		d.Password = func(string) (string, error) { return password, nil }
	} else if d.Interactive {
		d.Password = func(destination string) (string, error) {
			return user.password(ctx, "Password for sudo on "+destination+": ")
		}
	}
	defer d.Close()

	err := use(ctx, d)
	if _, final := errors.AsType[*exit.Error](err); err != nil && !final && ctx.Err() != nil {
		return fmt.Errorf("interrupted: to continue, run: %s", commandLine(cmd))
	}

	return err
}

// commandLine returns the command as the user has typed it. Without its flags, it could work on another site.
func commandLine(cmd *cobra.Command) string {
	var words []string
	cmd.Flags().Visit(func(flag *pflag.Flag) {
		switch list, isList := flag.Value.(pflag.SliceValue); {
		case isList:
			for _, item := range list.GetSlice() {
				words = append(words, "--"+flag.Name, item)
			}
		case flag.NoOptDefVal == "":
			words = append(words, "--"+flag.Name, flag.Value.String())
		case flag.Value.String() == flag.NoOptDefVal:
			words = append(words, "--"+flag.Name)
		}
	})

	if cmd.ArgsLenAtDash() >= 0 {
		words = append(words, "--")
	}

	return strings.TrimSpace(cmd.CommandPath() + " " + shell.Quote(append(words, cmd.Flags().Args()...)...))
}
