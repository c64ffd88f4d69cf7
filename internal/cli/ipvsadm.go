package cli

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/datapath/admin"
)

// newIpvsadmCommand returns `drover ipvsadm`, which passes its arguments on unparsed.
func newIpvsadmCommand(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "ipvsadm [ARGUMENT...]",
		Short: "Administer virtual services, as ipvsadm(8) does",
		Long: `Administer virtual services and real servers by hand. The arguments are those of
ipvsadm(8), and "drover ipvsadm --help" lists them.`,
		Example: `  drover ipvsadm -A -t 192.0.2.100:80 -s rr
  drover ipvsadm -a -t 192.0.2.100:80 -r 192.0.2.11:80 -g
  drover ipvsadm -L -n`,
		DisableFlagParsing: true,
		RunE: func(_ *cobra.Command, args []string) error {
			if status := runIpvsadm(env, "ipvsadm", args); status != 0 {
				return &exit.Error{Status: status}
			}
			return nil
		},
	}
}

func runIpvsadm(env *ui.Env, name string, args []string) int {
	ipvsadm := admin.Ipvsadm{Stdin: env.Stdin, Stdout: env.Stdout, Stderr: env.Stderr, FindDrover: os.Executable}
	return ipvsadm.Run(name, args)
}
