package deploycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/deploy"
	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// A change is a command that shows a plan, asks, and carries it out.
type change struct {
	*deployFlags
	yes, dryRun, check, print, untested bool
	verbose, revert, goLive             bool
	destroys                            bool // it needs an answer or --yes even without a terminal
}

type preparer func(context.Context, *host.Dialer, site.Site, deploy.Options) (*deploy.Run, error)

// A changeReport is the JSON of a change.
type changeReport struct {
	Outcome   string           `json:"outcome"` // stopped, planned, failed, changed or unchanged
	Error     string           `json:"error,omitempty"`
	Machines  []machineReport  `json:"machines"`
	Findings  []survey.Finding `json:"findings"`
	Changes   []site.Change    `json:"changes"` // of the site's file
	Plan      []taskReport     `json:"plan"`    // the changes that were needed
	Tasks     []taskReport     `json:"tasks"`   // what has run, in the order of its end
	Addresses []string         `json:"addresses,omitempty"`
	Summary   string           `json:"summary,omitempty"`  // of the commands other than apply
	Undone    bool             `json:"undone,omitempty"`   // it has failed, and has taken its changes back
	Commands  string           `json:"commands,omitempty"` // with --print
}

type taskReport struct {
	Phase   string       `json:"phase"`
	Machine string       `json:"machine"`
	Title   string       `json:"title"`
	Outcome plan.Outcome `json:"outcome,omitempty"`
	Seconds float64      `json:"seconds,omitempty"`
	Output  string       `json:"output,omitempty"`
}

func (f *change) addFlags(cmd *cobra.Command) {
	cmd.Flags().BoolVarP(&f.yes, "yes", "y", false, "don't ask")
	cmd.Flags().BoolVarP(&f.dryRun, "dry-run", "n", false, "only check, and show the plan")
	cmd.Flags().BoolVarP(&f.verbose, "verbose", "v", false, "list each step, as in a pipe, and each file")
}

func (f *change) addRevertFlag(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.revert, "revert", false, "go on although the file is older than the applied one")
}

func (f *change) addUntestedFlag(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.untested, "untested", false, "go on with a system that is not Debian 12 or 13, or with both in one site")
}

// isBrief reports whether the run is for a person who wants only what needs attention. A line that is redrawn then
// shows the progress.
func (f *change) isBrief(p *ui.Printer) bool { return p.Color && !f.verbose && !f.dryRun }

// execute logs in to the machines and runs the change. With --json it prints a report, also after an error.
func (f *change) execute(cmd *cobra.Command, env *ui.Env, prepare preparer) error {
	report := changeReport{
		Outcome:  "stopped",
		Machines: []machineReport{},
		Findings: []survey.Finding{},
		Changes:  []site.Change{},
		Plan:     []taskReport{},
		Tasks:    []taskReport{},
	}

	s, err := f.readSite()
	user := newDialogue(env)
	if err == nil {
		err = f.connect(cmd, user, func(ctx context.Context, d *host.Dialer) error {
			return f.run(ctx, user, s, &report, func(o deploy.Options) (*deploy.Run, error) {
				return prepare(ctx, d, s, o)
			})
		})
	}

	if !f.json {
		return err
	}
	if err != nil {
		report.Error = err.Error()
	}

	return cmp.Or(ui.WriteJSON(env.Stdout, report), err)
}

// run checks the machines, shows the plan, and applies it if the user agrees. It records each step in report.
func (f *change) run(
	ctx context.Context,
	user *dialogue,
	s site.Site,
	report *changeReport,
	prepare func(deploy.Options) (*deploy.Run, error),
) error {
	env := *user.env
	began := time.Now()
	planOnly := f.dryRun || f.print

	// With these flags, stdout is for the result alone.
	if f.json || f.print {
		env.Stdout = env.Stderr
	}
	p := ui.NewPrinter(&env)
	progress := &deployProgress{p: p, brief: f.isBrief(p)}

	_ = p.Printf("Checking %s.\n", human.Count(len(s.Machines), "machine"))
	r, err := prepare(deploy.Options{
		Program:  runningProgram(),
		Untested: f.untested,
		Revert:   f.revert,
		GoLive:   f.goLive,
		ReadOnly: planOnly,
		Waiting:  func(machine string) { _ = p.Printf("Waiting for a task of an earlier run on %s.\n", machine) },
		Report: func(e plan.Event) {
			progress.show(e)
			if e.Outcome != plan.Started {
				report.addTask(e)
			}
		},
	})
	defer r.Close() //nolint:staticcheck // there is a Run even with an error

	report.Machines = machineReports(r.Site, r.Facts)
	report.Findings = append(report.Findings, r.Findings...)
	report.Changes = append(report.Changes, r.Changes...)

	printChanges(p, r.Changes)
	printFindings(p, r.Findings, f.verbose)
	if err != nil {
		return err
	}

	if err := f.showPlan(p, user.env, r, report); err != nil {
		return err
	}
	if planOnly {
		return nil
	}

	needsAnswer := !f.yes && (user.terminal != nil || f.destroys)
	if len(report.Plan) > 0 && needsAnswer {
		if err := f.confirm(ctx, user, s); err != nil {
			return err
		}
		began = time.Now() // the wait for the answer does not count
	}

	stop := progress.start()
	err = r.Apply(ctx)
	stop()
	if err != nil {
		return report.fail(r, err)
	}

	report.Outcome = "changed"
	report.Summary = r.Summary
	report.Addresses = r.Closing

	done := cmp.Or(r.Summary, "The site is up")
	summary := fmt.Sprintf("%s, after %s.", done, human.Elapsed(time.Since(began)))
	if progress.changed == 0 {
		report.Outcome = "unchanged"
		summary = done + ". Nothing was changed."
	}

	lines := append([]string{p.Styled(ui.Bold, summary)}, r.Closing...)
	return p.Printf("\n%s\n", strings.Join(lines, "\n"))
}

func (f *change) showPlan(p *ui.Printer, env *ui.Env, r *deploy.Run, report *changeReport) (err error) {
	changes := r.Needed.Changes()
	for _, phase := range changes {
		for _, t := range phase.Tasks {
			report.Plan = append(report.Plan, taskReport{Phase: phase.Title, Machine: t.Machine, Title: t.Title})
		}
	}

	report.Outcome = "planned"
	if len(changes) == 0 && r.Summary != "" {
		return nil
	}

	switch {
	case len(changes) == 0:
		_ = p.Printf("\nNothing to change.\n")
	case !f.print && f.isBrief(p):
		printBriefPlan(p, changes)
	case !f.print:
		printPlan(p, changes)
	default:
		report.Commands = r.Needed.Commands(r.Destination)
		if !f.json {
			err = ui.NewPrinter(env).Printf("%s", report.Commands)
		}
	}

	if f.check && r.Drifts() {
		return errors.New("the machines differ from " + f.file)
	}

	return err
}

func (f *change) confirm(ctx context.Context, user *dialogue, s site.Site) error {
	if user.terminal == nil {
		return errors.New("nothing was changed: without a terminal, pass --yes")
	}

	prompt := "\nGo ahead? [y/N] "
	answers := []string{"y", "yes"}
	if f.destroys {
		prompt = fmt.Sprintf("\nThis takes the site down. To go ahead, type %v: ", s.VIP)
		answers = []string{s.VIP.String()}
	}

	answer, err := user.line(ctx, prompt)
	if !slices.Contains(answers, strings.ToLower(answer)) {
		return cmp.Or(err, fmt.Errorf("nothing was changed: answer %s, or pass --yes", answers[0]))
	}

	return nil
}

// addTask records a task that has ended.
func (report *changeReport) addTask(e plan.Event) {
	report.Tasks = append(report.Tasks, taskReport{
		Phase:   e.Phase,
		Machine: e.Machine,
		Title:   e.Title,
		Outcome: e.Outcome,
		Seconds: e.Took.Round(time.Millisecond).Seconds(),
		Output:  e.Output,
	})
}

// fail records a failed run, and returns its error with what to do next.
func (report *changeReport) fail(r *deploy.Run, err error) error {
	undo, tried := errors.AsType[*plan.UndoError](err)
	report.Outcome = "failed"
	report.Undone = tried && undo.Undone > 0 && undo.Failed == nil
	if report.Undone {
		err = fmt.Errorf("%w\nDeploy has taken back the changes under \"Undo\".", err) //nolint:staticcheck // a line for people
	}

	if r.Migrated {
		err = fmt.Errorf("%w\nThe migration is not undone. To restore the backup above, see\ndocs/guide/backups.md#restore", err)
	}

	switch {
	case r.Summary != "":
		return fmt.Errorf("%w\nWhen that is solved, run the command again", err)
	case report.Undone:
		return fmt.Errorf("%w\nWhen that is solved, apply again", err)
	}

	return fmt.Errorf("%w\nWhen that is solved, apply again: it goes on from here", err)
}
