package labcmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/mistake"
)

// newMendCommand returns `drover lab mend`, which undoes `drover lab break`.
func newMendCommand(env *ui.Env) *cobra.Command {
	var name string
	cmd := &cobra.Command{
		Use:   "mend",
		Short: "Undo the mistake that lab break made",
		Long: `Undo the mistake that "drover lab break" made. It also works if you have cured
the mistake yourself. If the mistake was in a director's file, that file returns
to its text from before the mistake.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			l, err := lab.Open(name)
			if err != nil {
				return labError(err)
			}

			mended, err := mistake.Mend(cmd.Context(), l)
			switch {
			case err != nil:
				return err
			case mended == "":
				return ui.NewPrinter(env).Printf("Lab %q has no mistake to undo.\n", name)
			}

			return ui.NewPrinter(env).Printf("Undid %s. Checks and VRRP may need a few seconds to notice.\n", mended)
		},
	}

	nameFlag(cmd, &name)
	return cmd
}
