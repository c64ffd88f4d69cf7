package deploycmd

import (
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/test/must"
)

func TestChangesHaveColours(t *testing.T) {
	var screen strings.Builder
	p := ui.NewPrinter(&ui.Env{Stdout: &screen, Getenv: os.Getenv})
	p.Color = true

	printChanges(p, site.Settings{"a": "", "b": "1"}.ChangesTo(site.Settings{"b": "2", "c": ""}))

	for line, style := range map[string]ui.Style{"  - a": ui.Red, "  ~ b 1 -> 2": ui.Yellow, "  + c": ui.Green} {
		if !strings.Contains(screen.String(), p.Styled(style, line)) {
			t.Errorf("%q has another colour in %q", line, screen.String())
		}
	}
}

func TestOnlyARealRunOnATerminalIsBrief(t *testing.T) {
	terminal := &ui.Printer{Color: true}

	if !new(change).isBrief(terminal) || new(change).isBrief(new(ui.Printer)) {
		t.Error("a terminal gets all steps, or a pipe does not")
	}
	if (&change{verbose: true}).isBrief(terminal) || (&change{dryRun: true}).isBrief(terminal) {
		t.Error("--verbose or --dry-run is brief")
	}
}

func TestBriefScreen(t *testing.T) {
	var screen strings.Builder
	p := ui.NewPrinter(&ui.Env{Stdout: &screen, Getenv: os.Getenv})

	printChanges(p, site.Settings{"a": "1", "b": "1"}.ChangesTo(site.Settings{"b": "2", "c": ""}))
	printFindings(p, []survey.Finding{{Text: "Files:", Warns: true, Files: strings.Split("0123456789ab", "")}}, false)
	printBriefPlan(p, plan.Plan{
		{Title: "Write", Tasks: []plan.Task{{Machine: "rs1"}, {Machine: "rs2"}}},
		{Title: "Start", Tasks: []plan.Task{{Machine: "rs1"}}},
	})

	progress := &deployProgress{p: p, brief: true}
	for _, e := range []plan.Event{
		{Phase: "Write", Machine: "rs1", Title: "write", Outcome: plan.Changed, Output: "written\n"},
		{Phase: "Write", Machine: "rs2", Title: "write", Outcome: plan.Changed, Output: "written\n"},
		{Phase: "Prove", Machine: "rs1", Outcome: plan.Passed, Output: "proven\n  in detail\n", HasDetails: true},
		{Phase: "Start", Machine: "rs1", Title: "start", Outcome: plan.Failed},
		{Phase: plan.UndoTitle, Machine: "rs1", Title: "undo: write", Outcome: plan.Changed},
		{Phase: plan.UndoTitle, Machine: "rs2", Title: "undo: write", Outcome: plan.Changed},
	} {
		progress.show(e)
	}

	want := `
The file changes:
  - a 1
  ~ b 1 -> 2
  + c

warning: Files:
    ` + strings.Join(strings.Split("0123456789", ""), "\n    ") + `
    and 2 more: see --verbose

The plan has 3 steps on 2 machines; --verbose lists them:
  Write. Start.

written
proven

Start
  failed  rs1: start (0 ms)

Undo
  done    rs1: undo: write (0 ms)
  done    rs2: undo: write (0 ms)
`
	if diff := cmp.Diff(want, screen.String()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// The advice after an interruption must lead to the same site.
func TestCommandLine(t *testing.T) {
	for want, typed := range map[string][]string{
		"deploy rollback": {"rollback", "--yes=false"},
		"deploy release --file 'my site.conf' --site wiki --yes code": {"release", "code", "-yf", "my site.conf", "--site=wiki"},
		"deploy release --yes -- -code":                               {"release", "-y", "--", "-code"},
	} {
		cmd, arguments, err := Command(&ui.Env{}).Find(typed)
		must.NoError(t, err)
		must.NoError(t, cmd.ParseFlags(arguments))

		if got := commandLine(cmd); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
