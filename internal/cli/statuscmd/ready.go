package statuscmd

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
)

// readiness is the JSON of `drover ready`.
type readiness struct {
	Ready   bool     `json:"ready"`
	Reasons []string `json:"reasons,omitempty"`
}

// newReadyCommand returns `drover ready`, a readiness probe for containers and scripts.
func newReadyCommand(env *ui.Env) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "ready",
		Short: "Exit with 0 if this director can carry clients",
		Long: `Exit with 0 if this director can carry clients, and with 1 if it can't.

A director is ready when its data path works, it has the other directors'
connections, no VRRP instance is in FAULT, and one of its BGP sessions is up.
A BACKUP is ready too. Real servers that are down don't count: "drover status"
shows those.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var r readiness
			if s, err := local.DirectorStatus(cmd.Context()); err != nil {
				r.Reasons = []string{err.Error()}
			} else {
				r.Reasons = s.Unready()
			}

			r.Ready = len(r.Reasons) == 0
			if asJSON {
				if err := ui.WriteJSON(env.Stdout, r); err != nil || r.Ready {
					return err
				}
			}

			if !r.Ready {
				return errors.New("not ready: " + strings.Join(r.Reasons, "; "))
			}

			return ui.NewPrinter(env).Printf("The director is ready.\n")
		},
	}

	return ui.WithJSONFlag(cmd, &asJSON)
}
