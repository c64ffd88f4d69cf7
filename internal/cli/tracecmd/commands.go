// Package tracecmd implements the commands that show what happens to packets: explain, trace, capture, incident and
// audit.
package tracecmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

// Commands returns the top-level commands of this package.
func Commands(env *ui.Env) []*cobra.Command {
	return []*cobra.Command{
		newAuditCommand(env),
		newCaptureCommand(env),
		newExplainCommand(env),
		newIncidentCommand(env),
		newTraceCommand(env),
	}
}
