package main

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// newBFDCommand returns `drover bfd`, which shows the running director's BFD sessions.
func newBFDCommand(env *environment) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "bfd",
		Short: "Show the BFD sessions: which neighbours are up, and why not",
		Args:  noArgs,
	}
	return withSnapshot(env, cmd, func(s *status.Snapshot) any { return s.BFD }, drawNeighbours)
}

func drawNeighbours(p *printer, s *status.Snapshot) error {
	if len(s.BFD) == 0 {
		return p.printf("The configuration has no bfd_instance\n")
	}
	return p.table(neighbourRows(s.At, s.BFD))
}

func neighbourRows(now time.Time, neighbours []status.NeighbourStatus) [][]cell {
	rows := [][]cell{header("BFD", "NEIGHBOUR", "STATE", "FOR", "SENDS EACH", "DETECTS IN", "LAST FALL", "")}
	for i := range neighbours {
		n := &neighbours[i]
		state := cell{text: n.State, style: red}
		if n.Reached {
			state.style = green
		}
		fall := cell{}
		if !n.LastDown.IsZero() {
			fall.text = fmt.Sprintf("%s ago: %s", shortDuration(now.Sub(n.LastDown)), n.DownReason)
		}
		detects := "" // no packet has arrived from the neighbour
		if n.Detection > 0 {
			detects = secondsText(n.Detection)
		}
		rows = append(rows, []cell{
			{text: n.Name, style: bold},
			{text: n.Neighbour.String()},
			state,
			{text: shortDuration(now.Sub(n.Since))},
			{text: secondsText(n.Interval)},
			{text: detects},
			fall,
			{text: n.Fault, style: red},
		})
	}
	return rows
}

// secondsText formats seconds as a duration: 0.003312 becomes "3.312ms".
func secondsText(s float64) string {
	return time.Duration(s * float64(time.Second)).Round(time.Microsecond).String()
}
