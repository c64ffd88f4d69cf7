package filescmd

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
)

func (f *filesCommand) setup() *cobra.Command {
	var setup filesync.Setup
	cmd := &cobra.Command{
		Use:   "setup",
		Short: "Make a key on each server, and let the servers trust each other",
		Long: `Make a key on each server, allow it to sync files on the others and nothing
else, and pin the host keys. The agent must run on every server.

Setup reaches the others with your own SSH login; the agents don't need that
later. Run it again after you add or reinstall a server.`,
		Example: `  drover files setup
  drover files setup --ssh "ssh -l admin" --drover "sudo drover"`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			status, err := f.trees(cmd.Context(), nil)
			if err != nil {
				return err
			}

			if setup.Agent, err = local.Agent(); err != nil {
				return err
			}

			servers := setup.Run(cmd.Context(), status)
			checks, ok := f.eachTree(cmd.Context(), "check", status)
			ok = ok && !slices.ContainsFunc(servers, func(s filesync.SetUp) bool { return s.Error != "" })

			return f.show(map[string]any{"servers": servers, "checks": checks}, ok, func(p filesPage) {
				for _, s := range servers {
					p.setUp(s)
				}
				p.line("")
				p.outcomes(checks, "answers")
			})
		},
	}

	cmd.Flags().StringVar(&setup.SSH, "ssh", "ssh", "`COMMAND` that logs you in to the other servers")
	cmd.Flags().StringVar(&setup.Drover, "drover", "drover", "`COMMAND` that runs drover there as root")
	return cmd
}

func (p filesPage) setUp(s filesync.SetUp) {
	p.line("%s", p.Styled(ui.Bold, s.Server))
	if s.Made != "" {
		p.paragraphf(ui.Plain, "  ", "made the key %s", s.Made)
	}

	p.trusted("  ", s.Trusted)
	if s.Error != "" {
		p.paragraphf(ui.Red, "  ", "%s", s.Error)
	}
}

func (p filesPage) trusted(indent string, all []filesync.Trusted) {
	for _, t := range all {
		if t.Authorized {
			p.paragraphf(ui.Plain, indent, "allowed %s to sync files, in %s", t.Server, t.AuthorizedKeys)
		}
		if t.Pinned {
			p.paragraphf(ui.Plain, indent, "pinned the host key of %s", t.Server)
		}
		if !t.Authorized && !t.Pinned {
			p.paragraphf(ui.Plain, indent, "trusts %s already", t.Server)
		}
	}
}

func (f *filesCommand) key() *cobra.Command {
	return &cobra.Command{
		Use:   "key",
		Short: "Print this server's public keys, for drover files trust",
		Args:  usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var card filesync.Card
			if err := f.call(cmd.Context(), "POST", "/key", nil, &card); err != nil {
				return err
			}
			return ui.WriteJSON(f.env.Stdout, card)
		},
	}
}

func (f *filesCommand) trust() *cobra.Command {
	return &cobra.Command{
		Use:   "trust",
		Short: "Trust the servers whose keys are on standard input",
		Long: `Trust the servers whose keys are on standard input. Use key and trust instead
of setup if you can't log in from one server to the others.`,
		Example: `  ssh web1 drover files key | ssh web2 drover files trust
  ssh web2 drover files key | ssh web1 drover files trust`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cards, err := filesync.ReadCards(f.env.Stdin)
			if err != nil {
				return usage.Errorf("standard input: %v: expected the output of drover files key", err)
			}

			var trusted []filesync.Trusted
			if err := f.call(cmd.Context(), "POST", "/trust", cards, &trusted); err != nil {
				return err
			}

			return f.show(trusted, true, func(p filesPage) {
				p.trusted("", trusted)
				if len(trusted) == 0 {
					p.line("That is this server's own key: give it to the others.")
				}
			})
		},
	}
}

func (f *filesCommand) serve() *cobra.Command {
	return &cobra.Command{
		Use:    "serve FOLDER SERVER",
		Short:  "Connect another server with the agent; sshd runs this",
		Hidden: true,
		Args:   usage.ExactArgs("FOLDER SERVER", 2),
		RunE: func(_ *cobra.Command, args []string) error {
			return filesync.Serve(args[0], args[1], f.env.Stdin, f.env.Stdout)
		},
	}
}
