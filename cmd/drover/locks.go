package main

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cluster/lock"
)

// newLocksCommand returns `drover locks`, which lists the holders of the cluster's locks.
func newLocksCommand(env *environment) *cobra.Command {
	var asJSON bool
	var socket string
	cmd := &cobra.Command{
		Use:   "locks",
		Short: "Show who holds the cluster's locks, and who waits",
		Args:  noArgs,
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
				return writeJSON(env.stdout, holders)
			}
			return drawLocks(newPrinter(env), time.Now(), holders)
		},
	}
	cmd.Flags().StringVar(&socket, "socket", "", "ask the agent at this `PATH`")
	return withJSONFlag(cmd, &asJSON)
}

// widestLockName is the most that the first column takes. A longer name gets a line of its own.
const widestLockName = 16

func drawLocks(p *printer, now time.Time, holders []lock.Holder) error {
	if len(holders) == 0 {
		return p.printf("No lock is held\n")
	}
	rows := [][]cell{header("LOCK", "STATE", "MODE", "#ASKED", "MACHINE", "USER", "#PID", "PROGRAM")}
	for _, h := range holders {
		state, mode := cell{text: "holds", style: green}, "exclusive"
		if h.Waiting {
			state = cell{text: "waits", style: yellow}
		}
		if h.Shared {
			mode = "shared"
		}
		name := cell{text: h.Name, style: bold}
		if len(h.Name) > widestLockName {
			name = cell{}
		}
		rows = append(rows, []cell{
			name, state,
			{text: mode},
			{text: shortDuration(max(0, now.Sub(h.Since))) + " ago", right: true},
			{text: h.Machine},
			{text: h.User},
			{text: strconv.Itoa(h.PID), right: true},
			{text: h.Program},
		})
	}
	var table strings.Builder
	_ = (&printer{w: &table, color: p.color}).table(rows) // its writes can't fail
	lines := slices.Collect(strings.Lines(table.String()))
	for i, h := range holders {
		if len(h.Name) > widestLockName && (i == 0 || holders[i-1].Name != h.Name) {
			lines[i+1] = "  " + p.in(bold, h.Name) + "\n" + lines[i+1]
		}
	}
	return p.printf("%s", strings.Join(lines, ""))
}
