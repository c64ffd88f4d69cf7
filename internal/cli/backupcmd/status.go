package backupcmd

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

func newStatusCommand(f *backupFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Show the last backup, the last proven restore, and problems",
		Args:  usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return runJob(cmd, f, func(ctx context.Context, s *backup.Site) (state backup.PartState, err error) {
				state.State = f.stateFolder()
				if f.agent != nil {
					state = *f.agent
				}
				state.BackupStatus, err = s.Status(ctx)
				return state, err
			}, func(r *backupReport, s backup.PartState) { drawStatus(r, s, time.Now()) })
		},
	}
}

func drawStatus(r *backupReport, s backup.PartState, now time.Time) {
	field := func(st ui.Style, name, text string) { r.line(st, "%-20s %s", name+":", text) }
	at := func(t time.Time) string { return dayName(t, now) + t.In(now.Location()).Format(" 15:04") }
	field(ui.Plain, "repository", s.Repository)
	field(ui.Plain, "backups", human.Number(uint64(s.Backups))+", "+human.Bytes(uint64(s.Bytes)))

	if s.Broken > 0 {
		field(ui.Red, "broken", human.Number(uint64(s.Broken))+": see drover backup list")
	}

	if s.Last == nil {
		field(ui.Yellow, "last backup", "never")
	} else {
		field(ui.Plain, "last backup", at(s.Last.Time)+", "+string(s.Last.Kind)+", "+elapsed(s.Last.Seconds))
	}

	if b := s.Incomplete; b != nil {
		field(ui.Red, "incomplete backup", at(b.Time)+": "+strings.Join(b.Lacks, "; "))
	}

	if s.Proven == nil {
		field(ui.Yellow, "last proven restore", "never: run drover backup verify")
	} else {
		field(ui.Plain, "last proven restore", dayName(s.Proven.Time, now)+", "+elapsed(s.Proven.Seconds))
	}

	if !s.From.IsZero() {
		field(ui.Plain, "restore --to", walltime.Format(s.From)+" to "+walltime.Format(s.Until))
	}

	switch {
	case s.Next == nil:
		field(ui.Yellow, "next backup", "none is scheduled")
	case len(s.Servers) == 0:
		field(ui.Yellow, "next backup", "none, because no agent is running")
	default:
		field(ui.Plain, "next backup",
			at(s.Next.Time)+", "+string(s.Next.Kind)+", on "+s.Servers[0].Name+" ("+string(s.Servers[0].Role)+")")
	}

	if s.Progress != nil {
		field(ui.Plain, s.Running+" running", ui.ProgressText(*s.Progress))
	}

	for _, task := range slices.Sorted(maps.Keys(s.Problems)) {
		field(ui.Red, task+" failed", s.Problems[task])
	}
}
