package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/member"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/secrets"
)

const (
	secretsNote = "Not replaced: the application's and root's database passwords, the backups' encryption key, S3 credentials, " +
		"file sync's SSH keys, HTTPS keys, console accounts, passwords in the configuration, and the CA (drover cluster rotate-ca). " +
		"Copy the new files to machines that are not members."
	authorityNote = "Not replaced: the machines' own keys, certificates for an etcd of your own, and the shared secrets " +
		"(drover cluster rotate). Join tokens have ended."
)

var stepTexts = map[cluster.Step]string{
	cluster.Accept: "the new one is accepted",
	cluster.Use:    "the new one is in use",
	cluster.Retire: "the old one is refused",
}

type rotateFlags struct {
	without []string
	force   bool
}

func newRotateCommand(env *ui.Env) *cobra.Command {
	var f rotateFlags
	cmd := f.command(env, secretsNote, secrets.Rotatable)
	cmd.Use = "rotate"
	cmd.Short = "Replace all shared secrets, while the site serves"
	cmd.Long = `Replace sync.key, director.key, agent.key, proxy.key, the passwords of Drover's
database accounts, and the SSH key for backups. Run it on a director, after you
have removed a machine. If it is cut short, the site works: run it again.`
	cmd.Flags().BoolVar(&f.force, "force", false, "go on although a director that is no member uses the secrets")

	return cmd
}

func newRotateCACommand(env *ui.Env) *cobra.Command {
	cmd := new(rotateFlags).command(env, authorityNote, func(context.Context, *cluster.Session) ([]string, error) {
		return []string{member.Authority}, nil
	})
	cmd.Use = "rotate-ca"
	cmd.Short = "Replace the cluster's CA and all its certificates"
	cmd.Long = `Replace the cluster's CA, and give each member a new certificate. The voters
restart their etcd one at a time. Run it on a director. If it is cut short, the
cluster works: run it again.`

	return cmd
}

func (f *rotateFlags) command(
	env *ui.Env,
	note string,
	list func(context.Context, *cluster.Session) ([]string, error),
) *cobra.Command {
	cmd := &cobra.Command{Args: usage.NoArgs, RunE: withSession(env, func(cmd *cobra.Command, s *cluster.Session, _ []string) error {
		if !s.Self().Has(cluster.Director) {
			return cluster.ErrNotDirector
		}

		names, err := list(cmd.Context(), s)
		if err != nil {
			return err
		}

		p := ui.NewPrinter(env)
		r := member.NewRotator(s)
		r.Without = f.without
		r.Force = f.force
		r.Reached = func(name string, step cluster.Step) {
			_ = p.Printf("%s: %s\n", name, stepTexts[step]) // the summary fails too
		}

		return f.run(cmd.Context(), p, r, names, note)
	})}

	cmd.Flags().StringSliceVar(&f.without, "without", nil, "go on without the member `NAME`, which is down")
	return cmd
}

type rotator interface {
	Check(ctx context.Context, names ...string) error
	Rotate(ctx context.Context, name string) error
}

// run goes on after a secret that fails, because the others don't depend on it.
func (f *rotateFlags) run(ctx context.Context, p *ui.Printer, r rotator, names []string, note string) error {
	if len(names) == 0 {
		return errors.New("the cluster has no secrets yet: see drover agent status")
	}

	if err := r.Check(ctx, names...); err != nil {
		return errors.Join(paragraphs(p, strings.Split(err.Error(), "\n")...), errors.New("the rotation has not begun"))
	}

	var done, unfinished []string
	for _, name := range names {
		err := r.Rotate(ctx, name)
		if err == nil {
			done = slices.Concat(done, secrets.Files(name))
		} else {
			unfinished = append(unfinished, name)
			if ctx.Err() == nil {
				_ = paragraphs(p, name+": "+err.Error()) // the command fails anyway
			}
		}
	}

	if len(unfinished) > 0 {
		return fmt.Errorf("not finished with %s: run this command again", strings.Join(unfinished, ", "))
	}

	summary := []string{"Replaced " + strings.Join(done, ", ") + ".", note}
	for _, name := range f.without {
		summary = append(summary, name+" accepts the old values until its agent is back, with Drover 0.4.0 or later.")
	}

	summary = append(summary, "Export a director again: drover cluster backup --export FILE")
	return errors.Join(p.Printf("\n"), paragraphs(p, summary...))
}

func paragraphs(p *ui.Printer, texts ...string) (err error) {
	for _, text := range texts {
		err = errors.Join(err, p.Paragraph(ui.Plain, text, ""))
	}
	return err
}
