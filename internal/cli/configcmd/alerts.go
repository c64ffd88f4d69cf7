package configcmd

import (
	"cmp"
	"slices"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/director/notify"
)

func newTestAlertsCommand(env *ui.Env) *cobra.Command {
	var file, id string
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "test-alerts [FILE]",
		Short: "Send a test message to each mail address and web hook",
		Long: `Send a test message to each mail address and web hook of a keepalived.conf.
Exit status: 0 if each server has accepted its message, and 1 otherwise.`,
		Args: conffile.OptionalArg,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, _, err := parts.Load(file, config.Options{ID: id})
			if err != nil {
				return err
			}

			all, err := notify.Try(cmd.Context(), c)
			if err != nil {
				return err
			}
			if slices.ContainsFunc(all, func(d notify.Delivery) bool { return d.Error != "" }) {
				err = &exit.Error{Status: 1}
			}
			if asJSON {
				return cmp.Or(ui.WriteJSON(env.Stdout, all), err)
			}

			for _, d := range all {
				_ = ui.NewPrinter(env).Paragraph(ui.Plain, d.Receiver+": "+cmp.Or(d.Error, "accepted"), "  ")
			}

			return err
		},
	}

	conffile.AddFlags(cmd, &file, &id)
	return ui.WithJSONFlag(cmd, &asJSON)
}
