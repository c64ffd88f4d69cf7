package cli

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/agentcmd"
	"github.com/drover-lvs/drover/internal/cli/backupcmd"
	"github.com/drover-lvs/drover/internal/cli/clustercmd"
	"github.com/drover-lvs/drover/internal/cli/configcmd"
	"github.com/drover-lvs/drover/internal/cli/consolecmd"
	"github.com/drover-lvs/drover/internal/cli/datapathcmd"
	"github.com/drover-lvs/drover/internal/cli/deploycmd"
	"github.com/drover-lvs/drover/internal/cli/directorcmd"
	"github.com/drover-lvs/drover/internal/cli/doctorcmd"
	"github.com/drover-lvs/drover/internal/cli/failovercmd"
	"github.com/drover-lvs/drover/internal/cli/filescmd"
	"github.com/drover-lvs/drover/internal/cli/help"
	"github.com/drover-lvs/drover/internal/cli/labcmd"
	"github.com/drover-lvs/drover/internal/cli/loadcmd"
	"github.com/drover-lvs/drover/internal/cli/lockcmd"
	"github.com/drover-lvs/drover/internal/cli/mariadbcmd"
	"github.com/drover-lvs/drover/internal/cli/migratecmd"
	"github.com/drover-lvs/drover/internal/cli/proxycmd"
	"github.com/drover-lvs/drover/internal/cli/realservercmd"
	"github.com/drover-lvs/drover/internal/cli/rulescmd"
	"github.com/drover-lvs/drover/internal/cli/servercmd"
	"github.com/drover-lvs/drover/internal/cli/statuscmd"
	"github.com/drover-lvs/drover/internal/cli/tracecmd"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/version"
)

// addCommands adds every command of drover to root. Their order does not matter, because cobra sorts them by name.
func addCommands(root *cobra.Command, env *ui.Env) {
	root.AddCommand(
		agentcmd.Command(env),
		backupcmd.Command(env),
		newIpvsadmCommand(env),
		clustercmd.Command(env),
		consolecmd.Command(env),
		deploycmd.Command(env),
		doctorcmd.Command(env),
		filescmd.Command(env),
		help.PagesCommand(),
		loadcmd.Command(env),
		mariadbcmd.Command(env),
		migratecmd.Command(env),
		proxycmd.Command(env),
		realservercmd.Command(env),
		version.Command(env),
	)

	root.AddCommand(configcmd.Commands(env)...)
	root.AddCommand(datapathcmd.Commands(env, runLine)...)
	root.AddCommand(directorcmd.Commands(env)...)
	root.AddCommand(failovercmd.Commands(env)...)
	root.AddCommand(labcmd.Commands(env)...)
	root.AddCommand(lockcmd.Commands(env)...)
	root.AddCommand(rulescmd.Commands(env)...)
	root.AddCommand(servercmd.Commands(env)...)
	root.AddCommand(statuscmd.Commands(env)...)
	root.AddCommand(tracecmd.Commands(env)...)
}
