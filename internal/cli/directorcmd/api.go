package directorcmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/director/api"
)

// newAPICommand returns `drover api`, which prints the path or the description of the director's API, for authors of
// clients.
func newAPICommand(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "api socket|description",
		Short: "Print the path or the description of the director's API",
		Long: `Print the path of the director's Unix socket in this network namespace, or the
description of its API in OpenAPI 3.1.`,
		Example: `  curl --unix-socket $(drover api socket) http://localhost/v1/status
  drover api description > openapi.json`,
		Args: usage.ExactArgs("socket or description", 1),
		RunE: func(_ *cobra.Command, args []string) error {
			switch args[0] {
			case "description":
				_, err := fmt.Fprint(env.Stdout, api.Description)
				return err
			case "socket":
				socket, err := director.RunFile(".sock")
				if err == nil {
					_, err = fmt.Fprintln(env.Stdout, socket)
				}
				return err
			}

			return usage.Errorf("%q: expected socket or description", args[0])
		},
	}
}
