package lockcmd

import (
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cluster/lock"
)

// newLocksCommand returns `drover locks`, which lists the holders of the cluster's locks.
func newLocksCommand(env *ui.Env) *cobra.Command {
	var asJSON bool
	var socket string
	cmd := &cobra.Command{
		Use:   "locks",
		Short: "Show who holds the cluster's locks, and who waits",
		Args:  usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			locker, done, err := openLocker(env, socket)
			if err != nil {
				return err
			}
			defer done()

			holders, err := locker.List(cmd.Context())
			if err != nil {
				return withLockAdvice(err)
			}

			if asJSON {
				return ui.WriteJSON(env.Stdout, holders)
			}

			return drawLocks(ui.NewPrinter(env), time.Now(), holders)
		},
	}

	cmd.Flags().StringVar(&socket, "socket", "", "ask the agent at this `PATH`")
	return ui.WithJSONFlag(cmd, &asJSON)
}

// widestLockName is the most that the first column takes. A longer name gets a line of its own.
const widestLockName = 16

func drawLocks(p *ui.Printer, now time.Time, holders []lock.Holder) error {
	if len(holders) == 0 {
		return p.Printf("No lock is held\n")
	}

	rows := [][]ui.Cell{ui.Header("LOCK", "STATE", "MODE", "#ASKED", "MACHINE", "USER", "#PID", "PROGRAM")}
	for _, h := range holders {
		state := ui.Cell{Text: "holds", Style: ui.Green}
		mode := "exclusive"

		if h.Waiting {
			state = ui.Cell{Text: "waits", Style: ui.Yellow}
		}
		if h.Shared {
			mode = "shared"
		}

		name := ui.Cell{Text: h.Name, Style: ui.Bold}
		if len(h.Name) > widestLockName {
			name = ui.Cell{}
		}

		rows = append(rows, []ui.Cell{
			name, state,
			{Text: mode},
			{Text: human.Duration(max(0, now.Sub(h.Since))) + " ago", Right: true},
			{Text: h.Machine},
			{Text: h.User},
			{Text: strconv.Itoa(h.PID), Right: true},
			{Text: h.Program},
		})
	}

	lines := p.FormatTable(rows)
	for i, h := range holders {
		firstOfLock := i == 0 || holders[i-1].Name != h.Name
		if firstOfLock && len(h.Name) > widestLockName {
			lines[i+1] = "  " + p.Styled(ui.Bold, h.Name) + "\n" + lines[i+1]
		}
	}

	return p.Printf("%s\n", strings.Join(lines, "\n"))
}
