package clustercmd

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/member"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/text/shell"
	"github.com/drover-lvs/drover/internal/text/units"
)

func newTokenCommand(env *ui.Env) *cobra.Command {
	var roleList string
	var ttl time.Duration
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "token",
		Short: "Print the command that joins one more machine",
		Long: `Make a token for one machine, and print the command that joins it. Run it on a
director. The token decides the machine's roles:

  director  may change the cluster, and knows all its secrets
  server    a real server: web and files
  database  a server that also gets the database's account and the backups' key
  proxy     runs drover proxy
  witness   only votes, as the third of three`,
		Example: "  drover cluster token --role director",
		Args:    usage.NoArgs,
		RunE: withSession(env, func(cmd *cobra.Command, s *cluster.Session, _ []string) error {
			roles, err := cluster.ParseRoles(roleList)
			if err != nil {
				return usage.Errorf("--role: %v", err)
			}
			return printToken(cmd.Context(), env, s, roles, ttl, asJSON)
		}),
	}

	cmd.Flags().StringVar(&roleList, "role", "server", "the machine's `ROLES`, with commas")
	cmd.Flags().Var(units.Duration(&ttl, time.Hour), "ttl", "how long the token is valid")
	return ui.WithJSONFlag(cmd, &asJSON)
}

func printToken(
	ctx context.Context,
	env *ui.Env,
	s *cluster.Session,
	roles []cluster.Role,
	ttl time.Duration,
	asJSON bool,
) error {
	token, err := s.Invite(ctx, roles, ttl)
	if err != nil {
		return err
	}

	address := s.Self().Address
	director := address.String()
	if address.Port() == member.DefaultPort {
		director = address.Addr().String()
	}

	if asJSON {
		return ui.WriteJSON(env.Stdout, struct {
			Token    string         `json:"token"`
			Director string         `json:"director"`
			Roles    []cluster.Role `json:"roles"`
			Expires  time.Time      `json:"expires"`
		}{token.String(), director, roles, time.Now().Add(ttl).Truncate(time.Second)})
	}

	p := ui.NewPrinter(env)
	advice := fmt.Sprintf("To join one machine as %s, run this on it within %s:", rolesText(roles), human.Duration(ttl))
	if err := p.Paragraph(ui.Plain, advice, ""); err != nil {
		return err
	}

	return p.Printf("\n  drover cluster join %s \\\n%s\n", shell.Quote(director), token)
}
