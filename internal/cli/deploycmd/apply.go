package deploycmd

import (
	"io/fs"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/deploy"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cli/version"
	"github.com/drover-lvs/drover/internal/deploy"
	"github.com/drover-lvs/drover/internal/lab/lamp"
)

func newApplyCommand(env *ui.Env, shared *deployFlags) *cobra.Command {
	f := change{deployFlags: shared}
	cmd := &cobra.Command{
		Use:   "apply",
		Short: "Make the machines what the site's file says",
		Long: `Check the machines, show the plan, carry it out, and prove that the site works.
In a terminal, apply asks once before it changes anything.

A second run changes nothing, and an interrupted one continues. To add, replace
or remove a machine, edit its line and apply again. Applied with a newer Drover,
it upgrades one machine at a time. It stops before it would overwrite data, or
a file that was edited by hand. It repairs what is missing or stopped.

On a running site, apply changes one web server at a time. If a step fails, or
a server does not serve afterwards, it takes the changed settings back.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			f.dryRun = f.dryRun || f.check
			return f.execute(cmd, env, deploy.Prepare)
		},
	}

	f.addFlags(cmd)
	f.addRevertFlag(cmd)
	f.addUntestedFlag(cmd)
	cmd.Flags().BoolVar(&f.check, "check", false, "a dry run that exits with 1 if the machines differ from the file")
	cmd.Flags().BoolVar(&f.print, "print", false, "print the commands instead of running them")
	cmd.Flags().BoolVar(&f.goLive, "go-live", false, "start the jobs, mail, alerts and copy of a restored site")

	return cmd
}

func runningProgram() deploy.Program {
	return deploy.Program{
		Path:    "/proc/self/exe",
		Version: version.String(),
		Arch:    runtime.GOARCH,
		Sources: map[string]fs.FS{"deploy": packaging.Files, "internal/lab/lamp/shop": lamp.ShopFiles()},
	}
}
