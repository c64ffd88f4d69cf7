package failovercmd

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// newBFDCommand returns `drover bfd`, which shows the running director's BFD sessions.
func newBFDCommand(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "bfd",
		Short: "Show the BFD sessions: which neighbours are up, and why not",
		Args:  usage.NoArgs,
	}
	return withSnapshot(env, cmd, func(s *status.Snapshot) any { return s.BFD }, drawNeighbours)
}

func drawNeighbours(p *ui.Printer, s *status.Snapshot) error {
	if len(s.BFD) == 0 {
		return p.Printf("The configuration has no bfd_instance\n")
	}
	return p.Table(NeighbourRows(s.At, s.BFD))
}

// NeighbourRows returns the table of BFD sessions.
func NeighbourRows(now time.Time, neighbours []status.NeighbourStatus) [][]ui.Cell {
	rows := [][]ui.Cell{ui.Header("BFD", "NEIGHBOUR", "STATE", "FOR", "SENDS EACH", "DETECTS IN", "LAST FALL", "")}
	for i := range neighbours {
		n := &neighbours[i]
		state := ui.Cell{Text: n.State, Style: ui.Red}
		if n.Reached {
			state.Style = ui.Green
		}

		fall := ui.Cell{}
		if !n.LastDown.IsZero() {
			fall.Text = fmt.Sprintf("%s ago: %s", human.Duration(now.Sub(n.LastDown)), n.DownReason)
		}

		detects := "" // no packet has arrived from the neighbour
		if n.Detection > 0 {
			detects = secondsText(n.Detection)
		}

		rows = append(rows, []ui.Cell{
			{Text: n.Name, Style: ui.Bold},
			{Text: n.Neighbour.String()},
			state,
			{Text: human.Duration(now.Sub(n.Since))},
			{Text: secondsText(n.Interval)},
			{Text: detects},
			fall,
			{Text: n.Fault, Style: ui.Red},
		})
	}

	return rows
}

// secondsText formats seconds as a duration: 0.003312 becomes "3.312ms".
func secondsText(s float64) string {
	return time.Duration(s * float64(time.Second)).Round(time.Microsecond).String()
}
