package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"github.com/drover-lvs/drover/internal/deploy"
	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/text/input"
)

// deployFlags are the flags that all subcommands share.
type deployFlags struct {
	file, sshConfig, passwordFile string
	json                          bool
}

func newDeployCommand(env *environment) *cobra.Command {
	var f deployFlags
	cmd := &cobra.Command{
		Use:   "deploy",
		Short: "Set up a site on bare machines, and run it",
		Long: `Set up directors, web servers, files, database, backups and console on Debian
machines. Run it on any machine from which your ssh reaches the others, as root
or as a user with sudo. It uses your ssh configuration, and checks host keys.`,
		Example: `  drover deploy init --vip 192.0.2.100 --app wordpress 192.0.2.11 192.0.2.12
  drover deploy apply`,
		Args: noSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	flags := cmd.PersistentFlags()
	flags.StringVarP(&f.file, "file", "f", "site.conf", "the site's `FILE`")
	flags.StringVarP(&f.sshConfig, "ssh-config", "F", "", "a configuration `FILE` for ssh, in place of your own")
	flags.StringVar(&f.passwordFile, "sudo-password-file", "", "a `FILE` with the password for sudo (default: ask, if needed)")
	flags.BoolVar(&f.json, "json", false, "print JSON")
	cmd.AddCommand(newDeployInit(env, &f), newDeployApply(env, &f), newDeployRelease(env, &f), newDeployRollback(env, &f), newDeployStatus(env, &f),
		newDeployLogs(env, &f), newDeployRun(env, &f), newDeployTestAlerts(env, &f), newDeployReboot(env, &f), newDeployRotate(env, &f), newDeployRemove(env, &f))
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
func (f *deployFlags) visit(cmd *cobra.Command, env *environment, use func(context.Context, *deploy.Session) error) error {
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

// A dialogue asks the user questions, on stderr.
type dialogue struct {
	env      *environment
	terminal *os.File // nil if nobody can answer
	lines    *bufio.Reader
}

func newDialogue(env *environment) *dialogue {
	d := &dialogue{env: env, lines: bufio.NewReader(io.LimitReader(env.stdin, input.MaxLine))}
	if file, ok := env.stdin.(*os.File); ok && isTerminal(int(file.Fd())) {
		d.terminal = file
	}
	return d
}

// read prints a prompt, and returns what get has read, unless ctx ends first.
func (d *dialogue) read(ctx context.Context, prompt string, get func() (string, error)) (string, error) {
	fmt.Fprint(d.env.stderr, prompt)
	var text string
	done := make(chan error, 1)
	go func() {
		var err error
		text, err = get()
		done <- err
	}()
	select {
	case <-ctx.Done():
		fmt.Fprintln(d.env.stderr)
		return "", ctx.Err()
	case err := <-done:
		if errors.Is(err, io.EOF) {
			fmt.Fprintln(d.env.stderr)
			return "", errors.New("no answer: nothing was changed")
		}
		return text, err
	}
}

func (d *dialogue) line(ctx context.Context, prompt string) (string, error) {
	text, err := d.read(ctx, prompt, func() (string, error) { return d.lines.ReadString('\n') })
	return strings.TrimSpace(text), err
}

func (d *dialogue) password(ctx context.Context, prompt string) (string, error) {
	fd := int(d.terminal.Fd())
	state, err := term.GetState(fd)
	if err != nil {
		return "", err
	}
	defer func() { _ = term.Restore(fd, state) }() // an interrupted read leaves the echo off
	defer fmt.Fprintln(d.env.stderr)
	return d.read(ctx, prompt, func() (string, error) {
		password, err := term.ReadPassword(fd)
		return string(password), err
	})
}

// connect calls use with a dialer, and a context that a signal ends.
func (f *deployFlags) connect(cmd *cobra.Command, ask *dialogue, use func(context.Context, *host.Dialer) error) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), unix.SIGINT, unix.SIGTERM, unix.SIGHUP)
	defer stop()
	d := &host.Dialer{ConfigFile: f.sshConfig, Interactive: ask.terminal != nil}
	if f.passwordFile != "" {
		password, err := input.ReadPassword(f.passwordFile)
		if err != nil {
			return err
		}
		d.Password = func(string) (string, error) { return password, nil }
	} else if d.Interactive {
		d.Password = func(destination string) (string, error) {
			return ask.password(ctx, "Password for sudo on "+destination+": ")
		}
	}
	defer d.Close()
	err := use(ctx, d)
	if _, final := errors.AsType[*exitError](err); err != nil && !final && ctx.Err() != nil {
		return fmt.Errorf("interrupted: run %s again to continue", cmd.CommandPath())
	}
	return err
}

// printDeployFindings prints the findings with an empty line before them, or nothing.
func printDeployFindings(p *printer, findings []survey.Finding) {
	for i, f := range findings {
		if i == 0 {
			_ = p.printf("\n")
		}
		if f.Stops {
			_ = p.paragraph(red, "problem: "+f.String(), "  ")
		} else {
			_ = p.paragraph(yellow, "note: "+f.String(), "  ")
		}
	}
}
