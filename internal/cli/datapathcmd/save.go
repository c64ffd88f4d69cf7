package datapathcmd

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/net/control"
)

// newSaveCommand returns `drover save`, which prints the data path's whole configuration, including what ipvsadm-save
// omits.
func newSaveCommand(env *ui.Env) *cobra.Command {
	var boot bool
	cmd := &cobra.Command{
		Use:   "save",
		Short: "Print the whole configuration, or keep it for the next boot",
		Long: `Print the whole configuration of the data path as text for "drover restore":
services and servers with their thresholds, timeouts, tunes, and other settings
that ipvsadm-save leaves out. Connections and counters are not saved.

With --boot, drover save prints nothing and keeps what you typed for the next
boot. On a director it writes /etc/drover/director.saved: also the interfaces of
the data path and the VIPs on them, but not the services of keepalived.conf,
which the director makes itself. On a real server it writes
/etc/drover/realserver.saved. The units drover-saved and drover-realserver
restore them. Run it again after each change that is to last.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if boot {
				return saveForBoot(cmd.Context(), env)
			}

			saved, err := operation.Call(cmd, env, api.Save, control.None{})
			if err != nil {
				return err
			}

			_, err = io.WriteString(env.Stdout, saved.Text)
			return err
		},
	}

	cmd.Flags().BoolVar(&boot, "boot", false, "keep what was typed by hand for the next boot")
	return cmd
}
