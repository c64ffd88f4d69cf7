package statuscmd

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/daemon/audit"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

// newChangesCommand returns `drover changes`, which shows from the director's audit file who changed what, and why.
func newChangesCommand(env *ui.Env) *cobra.Command {
	var q api.ChangeQuery
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "changes",
		Short: "Show who changed what, from where and why",
		Long: `Show the last changes that were made through this director, and check the chain
of hashes in its audit file.

Exit status: 0 if the chain is whole; 1 if it is broken, or on an error.`,
		Example: "  drover changes --user alice\n  drover changes --refused",
		Args:    usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			client, err := local.Director()
			if err != nil {
				return err
			}

			trail, err := client.Changes(cmd.Context(), q)
			if err != nil {
				return err
			}

			if asJSON {
				err = ui.WriteJSON(env.Stdout, trail)
			} else {
				err = drawChanges(ui.NewPrinter(env), trail.Entries)
			}
			if err == nil && trail.Broken != "" {
				return fmt.Errorf("the audit file was edited or damaged: %s", trail.Broken)
			}

			return err
		},
	}

	cmd.Flags().StringVar(&q.User, "user", "", "only those of this user")
	cmd.Flags().BoolVar(&q.Refused, "refused", false, "show the requests that were refused or failed instead")
	cmd.Flags().IntVarP(&q.Limit, "limit", "n", 20, "how many to show")

	return ui.WithJSONFlag(cmd, &asJSON)
}

func drawChanges(p *ui.Printer, entries []audit.Entry) error {
	if len(entries) == 0 {
		return p.Printf("nothing is recorded\n")
	}

	var out strings.Builder
	for _, e := range entries {
		fmt.Fprintf(&out, "%s  %s %s\n", p.Styled(ui.Faint, walltime.Format(e.Time)), p.Styled(ui.Bold, e.Name), e.What)
		if e.Via != "" {
			e.From += ", through " + e.Via
		}

		for _, detail := range [][2]string{{"from", e.From}, {"reason", e.Reason}, {"error", e.Error}} {
			if detail[1] != "" {
				fmt.Fprintf(&out, "%*s  %s\n", len(time.DateTime), detail[0], detail[1])
			}
		}
	}

	return p.Printf("%s", out.String())
}
