package clustercmd

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/secrets"
	"github.com/drover-lvs/drover/internal/text/input"
)

// newSecretsCommand returns `drover cluster secrets`, which lists and changes the key files that members share.
func newSecretsCommand(env *ui.Env) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "secrets",
		Short: "Show the key files that the cluster hands to this machine",
		Long: `Show the key files that the cluster hands to this machine. The agent writes them
beside drover.conf, and never replaces a file that the cluster has not had.

  directors  sync.key, director.key, mariadb-check.secret
  servers    agent.key
  databases  agent.key, mariadb.secret, mariadb-check.secret, backup.ssh,
             backup.hosts
  proxies    agent.key, proxy.key

The cluster makes sync.key, and takes the others from the first machine that
has them. A removed machine still knows those of its roles: change them with
drover cluster rotate. The exit status is 1 if a file differs or can't be used.`,
		Args: usage.NoArgs,
		RunE: withSession(env, func(cmd *cobra.Command, s *cluster.Session, _ []string) error {
			if file == "" {
				file = runningAgentConfig(cmd.Context())
			}
			return drawSecrets(ui.NewPrinter(env), secrets.List(s, filepath.Dir(file)))
		}),
	}

	cmd.Flags().StringVarP(&file, "file", "f", "",
		"the agent's configuration `FILE` (default: the running agent's, or "+conffile.Agent+")")
	cmd.AddCommand(newSecretsRotate(env), newSecretsSet(env))
	return cmd
}

func drawSecrets(p *ui.Printer, states []secrets.State) error {
	if len(states) == 0 {
		return p.Printf("The cluster has no secrets for this machine.\n")
	}

	rows := [][]ui.Cell{ui.Header("file", "state")}
	for _, s := range states {
		rows = append(rows, []ui.Cell{{Text: s.Path}, {Text: string(s.Status)}})
	}

	if err := p.Table(rows); err != nil {
		return err
	}

	var result error
	for _, s := range states {
		if s.Err != nil {
			if err := p.Paragraph(ui.Yellow, s.Err.Error(), ""); err != nil {
				return err
			}
			result = &exit.Error{Status: 1}
		}
	}

	return result
}

func newSecretsRotate(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "rotate NAME",
		Short: "Give sync.key, director.key or proxy.key a new value on all members",
		Long: `Give sync.key, director.key or proxy.key a new value on all members. agent.key
changes with director.key. Run it on a director.`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return usage.Errorf("expected one NAME, such as sync.key")
			}
			return nil
		},
		RunE: withSession(env, func(cmd *cobra.Command, s *cluster.Session, args []string) error {
			advice, err := secrets.Rotate(cmd.Context(), s, args[0])
			if err != nil {
				return err
			}
			return printPublished(env, args[0], advice)
		}),
	}
}

func newSecretsSet(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "set NAME FILE",
		Short: "Give a secret the content of a file, on all members",
		Long: `Give a secret the content of a file, on all members. Run it on a director. It
changes only the files, not the passwords in MariaDB or the keys that a backup
server accepts.`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return usage.Errorf("expected a NAME, such as backup.hosts, and a FILE")
			}
			return nil
		},
		RunE: withSession(env, func(cmd *cobra.Command, s *cluster.Session, args []string) error {
			text, err := input.ReadFile(args[1], secrets.MaxSize)
			if err != nil {
				return err
			}

			advice, err := secrets.Set(cmd.Context(), s, args[0], text)
			if err != nil {
				return err
			}

			return printPublished(env, args[0], advice)
		}),
	}
}

func printPublished(env *ui.Env, name, advice string) error {
	text := fmt.Sprintf("Members get the new %s in a few seconds. %s", name, advice)
	return ui.NewPrinter(env).Paragraph(ui.Plain, strings.TrimSpace(text), "")
}
