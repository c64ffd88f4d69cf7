package filescmd

import (
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
)

func (f *filesCommand) status() *cobra.Command {
	return &cobra.Command{
		Use:   "status [TREE...]",
		Short: "Show how far behind each server is",
		Long: `Show how far behind each server is. Every second a canary takes the same way as
a change: through inotify, the queue and SSH. BEHIND is the time it took, or how
long it is overdue. A receiver shows itself, as the origin last saw it.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := f.trees(cmd.Context(), args)
			if err != nil {
				return err
			}

			return f.show(s, true, func(p filesPage) {
				for i, t := range s.Trees {
					if i > 0 {
						p.line("")
					}
					p.tree(s.Name, t)
				}
			})
		},
	}
}

var filesStyles = map[filesync.State]ui.Style{
	filesync.Synced:    ui.Green,
	filesync.Changed:   ui.Yellow,
	filesync.Unchecked: ui.Yellow,
	filesync.Failing:   ui.Red,
	filesync.Away:      ui.Red,
}

func (p filesPage) tree(self string, t filesync.TreeStatus) {
	p.line("%s: %s", p.Styled(ui.Bold, t.Name), t.Path)

	facts := fmt.Sprintf("origin %s, epoch %d, %s, %s",
		t.Origin, t.Epoch, human.Count(t.Files, "file"), human.Bytes(uint64(t.Bytes)))
	if t.Shared {
		facts += ", shared"
	} else if t.Merge {
		facts += ", merging"
	}

	if t.Failover {
		facts += ", failover auto"
	}
	if t.Release != "" {
		facts += ", release " + t.Release.String()
	}

	rows := [][]ui.Cell{ui.Header("server", "state", "#behind", "#queue", "#sent")}
	for _, s := range t.Servers {
		rows = append(rows, []ui.Cell{
			{Text: s.Name},
			{Text: string(s.State), Style: filesStyles[s.State]},
			{Text: human.Elapsed(max(time.Duration(s.Behind*float64(time.Second)), time.Millisecond)), Right: true},
			{Text: human.Number(uint64(s.Queue)), Right: true},
			{Text: human.Bytes(uint64(s.Sent)), Right: true},
		})
	}

	if len(t.Servers) > 0 {
		p.paragraphf(ui.Plain, "  ", "%s", facts)
		p.rows(rows)
	}

	if t.Stays != "" {
		p.paragraphf(ui.Yellow, "  ", "The origin can't move here by itself: %s. If %s is dead and you accept the risk: drover files move-origin %s %s --force",
			t.Stays, t.Origin, t.Name, self)
	}

	p.copyNotes(self, t.ReplicaStatus)

	for _, s := range t.Servers {
		if s.LastError == t.Problem || s.LastError == s.Copy.Problem { // say it once
			s.LastError = ""
		}
		p.serverNotes(s)
	}
}

func (p filesPage) serverNotes(s filesync.ServerStatus) {
	if s.Progress.Step != "" {
		p.paragraphf(ui.Plain, "  ", "%s: %s", s.Name, ui.ProgressText(s.Progress))
	}

	switch {
	case s.LastError == "":
	case s.State == filesync.Away || s.State == filesync.Failing:
		p.paragraphf(ui.Red, "  ", "%s: %s", s.Name, s.LastError)
	default:
		p.paragraphf(ui.Faint, "  ", "%s: last error, %s ago: %s",
			s.Name, human.Duration(time.Since(s.LastErrorAt)), s.LastError)
	}

	if s.State != filesync.Away {
		p.copyNotes(s.Name, s.Copy)
	}
}

func (p filesPage) copyNotes(server string, s replica.Status) {
	if s.Scan.Step != "" {
		p.paragraphf(ui.Plain, "  ", "%s: %s", server, ui.ProgressText(s.Scan))
	}

	for _, w := range s.Warnings {
		p.paragraphf(ui.Yellow, "  ", "%s: %s", server, w)
	}

	if s.Healed > 0 {
		p.paragraphf(ui.Faint, "  ", "%s: healed %s", server, human.Count(s.Healed, "local change"))
	}

	p.undoneChanges(server, s)

	age := time.Since(s.Checked)
	if s.Unchecked != "" && !slices.Contains(s.Warnings, s.Unchecked) {
		p.paragraphf(ui.Yellow, "  ", "%s: %s", server, s.Unchecked)
	} else if !s.Checked.IsZero() && age > 5*time.Minute {
		p.paragraphf(ui.Faint, "  ", "%s: last scan for changes that inotify misses: %s ago",
			server, human.Duration(age))
	}

	switch {
	case s.Problem != "":
		p.paragraphf(ui.Red, "  ", "Stopped: %s", s.Problem)
		return
	case s.Paused != "":
		p.paragraphf(ui.Red, "  ", "Paused: %s", s.Paused)
	case len(s.Examples) > 0:
		p.paragraphf(ui.Yellow, "  ", "%s has %s:", server, human.Count(s.Drift, "local change"))
	default:
		return
	}

	p.differences("    ", s.Examples)
	if more := s.Drift - len(s.Examples); more > 0 {
		p.line("    and %s more: see drover files diff", human.Number(uint64(more)))
	}
}

func (p filesPage) undoneChanges(server string, s replica.Status) {
	if n := s.Undone; n.Count > 0 {
		p.paragraphf(ui.Yellow, "  ",
			"%s: undid %s, the last %s ago: %s. If the application writes here, make the tree shared.",
			server, human.Count(n.Count, "local change"), human.Duration(time.Since(n.Time)), n.Path)
	}

	if n := s.Rescued; n.Count > 0 {
		p.paragraphf(ui.Yellow, "  ",
			"%s: rescued %s that the other servers lack, such as %s. See drover files trash there.",
			server, human.Count(n.Count, "file"), n.Path)
	}

	if n := s.Conflicts; n.Count > 0 {
		p.paragraphf(ui.Yellow, "  ", "%s: %s lost a conflict, the last %s ago: %s. See drover files trash there.",
			server, human.Count(n.Count, "file"), human.Duration(time.Since(n.Time)), n.Path)
	}
}

func (p filesPage) differences(indent string, all []replica.Difference) {
	for _, d := range all {
		p.line("%s%-10s  %s", indent, d.What, d.Path)
	}
}
