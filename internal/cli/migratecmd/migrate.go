// Package migratecmd implements `drover migrate`, which moves a director between ip_vs and BPF.
package migratecmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/doctorcmd"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/migrate"
	"github.com/drover-lvs/drover/internal/text/units"
)

type migrateFlags struct {
	back, dryRun, yes, force, asJSON bool
	watch                            time.Duration
	load                             datapath.Options
}

// The limits of --watch. ip_vs updates its counters every two seconds, and forgets a failed handshake after a minute.
const (
	shortestWatch = 3 * time.Second
	longestWatch  = time.Minute
)

// The exit statuses of `drover migrate`, besides 0, 1 and 2.
const (
	migrateWentBack   = 3
	migrateUnfinished = 4
)

// Command returns `drover migrate`, which moves a running director to the other data path.
func Command(env *ui.Env) *cobra.Command {
	f := migrateFlags{watch: 5 * time.Second}
	cmd := &cobra.Command{
		Use:   "migrate",
		Short: "Move a running director from ip_vs to BPF, or back",
		Long: `Move a running director from ip_vs to BPF, with its open connections and
persistent clients. --back moves it to ip_vs. The choice lasts over restarts
and reboots.

It asks the doctor, shows its plan, and waits for your answer. It watches the
traffic before and after the switch, and goes back if the traffic of a service
stops. Ctrl-C goes back too. If it is killed, run it again to finish the move,
or in the other direction to undo it.

Exit status: 0 if the director is on the data path that you asked for, or if
--dry-run finds no obstacle; 1 if nothing was changed; 2 for wrong usage; 3 if
it went back; 4 if the move is unfinished.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case f.watch < shortestWatch || f.watch > longestWatch:
				return usage.Errorf("--watch %v: expected 3s to 1m", f.watch)
			case f.back && (len(f.load.Interfaces) > 0 || f.load.Connections > 0):
				return usage.Errorf("--back: ip_vs needs neither --interface nor --connections")
			case f.asJSON && !f.yes && !f.dryRun:
				return usage.Errorf("--json: expected --yes or --dry-run too")
			}

			return runMigrate(cmd.Context(), env, &f)
		},
	}

	flags := cmd.Flags()
	flags.BoolVar(&f.back, "back", false, "move from BPF to ip_vs")
	flags.BoolVar(&f.dryRun, "dry-run", false, "only show the plan")
	flags.BoolVarP(&f.yes, "yes", "y", false, "don't ask")
	flags.BoolVar(&f.force, "force", false, "move despite the plan's objections")
	flags.BoolVar(&f.asJSON, "json", false, "print the plan and the result as JSON")
	flags.Var(units.Duration(&f.watch, f.watch), "watch", "how long to watch the traffic, before and after")
	flags.StringArrayVar(&f.load.Interfaces, "interface", nil, "attach BPF only to this interface; repeatable")
	flags.Uint32Var(&f.load.Connections, "connections", 0, "the size of BPF's connection table")

	return cmd
}

// A migrateReport is the output of --json.
type migrateReport struct {
	Plan    *migratePlan    `json:"plan"`
	Outcome string          `json:"outcome"` // already, planned, refused, moved, went_back or unfinished
	Result  *migrate.Result `json:"result,omitempty"`
	Error   string          `json:"error,omitempty"`
}

func runMigrate(ctx context.Context, env *ui.Env, f *migrateFlags) (err error) {
	if !doctorcmd.AdministersNetwork() {
		return errors.New("moving a director needs root: try sudo")
	}

	if lacks := datapath.Lacks(); lacks != "" && !f.back {
		return fmt.Errorf("this kernel lacks %s: boot Linux 6.1 or later to move to BPF", lacks)
	}

	host, err := migrate.Here()
	if err != nil {
		return err
	}
	defer host.Close()

	plan, err := planMigration(ctx, host, f)
	if err != nil {
		return err
	}

	p := ui.NewPrinter(env)
	report := &migrateReport{Plan: plan, Outcome: "refused"}
	if f.asJSON {
		p = &ui.Printer{Out: io.Discard}
		defer func() {
			if err != nil {
				report.Error = err.Error()
			}
			err = errors.Join(err, ui.WriteJSON(env.Stdout, report))
		}()
	}

	if plan.already {
		report.Outcome = "already"
		return p.Printf("This director is already on %s.\n", plan.To.Name())
	}

	if err := errors.Join(plan.print(p), plan.refusal(f.force)); err != nil {
		return err
	}

	if f.dryRun {
		report.Outcome = "planned"
		return nil
	}

	if !f.yes && !agrees(env, p) {
		return errors.New("nothing was changed: answer y, or pass --yes")
	}

	return moveDirector(ctx, p, host, f, report)
}

func agrees(env *ui.Env, p *ui.Printer) bool {
	_ = p.Printf("Move? [y/N] ") // without a terminal there is no answer either
	answer, _ := bufio.NewReader(io.LimitReader(env.Stdin, 100)).ReadString('\n')
	answer = strings.ToLower(strings.TrimSpace(answer))
	return answer == "y" || answer == "yes"
}

// moveDirector carries out the plan. Neither a signal nor a lost terminal ends it halfway.
func moveDirector(ctx context.Context, p *ui.Printer, host *migrate.Machine, f *migrateFlags, report *migrateReport) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	defer stop()

	plan := report.Plan
	began := false
	host.Options = f.load
	if host.Options.Connections == 0 && 2*plan.Connections > datapath.DefaultConnections {
		host.Options.Connections = uint32(2 * plan.Connections)
	}

	if len(f.load.Interfaces) == 0 {
		host.Options.Interfaces = plan.interfaces
	}

	move := migrate.Move{Host: host, To: plan.To, Access: plan.access, Marks: plan.marks, Watch: f.watch, Say: func(step string) {
		journal, _ := host.Journal() // Run reports its errors
		began = began || journal != nil
		_ = p.Printf("%s\n", p.Styled(ui.Faint, step))
	}}

	result, err := move.Run(ctx)
	report.Result = &result
	plan.Notes = append(plan.Notes, host.Warnings...)

	for _, warning := range host.Warnings {
		_ = p.Paragraph(ui.Yellow, "Warning: "+warning, "  ")
	}

	printFindings(p, result.Services)

	switch {
	case errors.Is(err, migrate.ErrUnfinished):
		report.Outcome = "unfinished"
		return &exit.Error{
			Status: migrateUnfinished,
			Err:    fmt.Errorf("%w\n"+`run "drover migrate" to end on BPF, or "drover migrate --back" on ip_vs`, err),
		}
	case err != nil && began:
		report.Outcome = "went_back"
		return &exit.Error{Status: migrateWentBack, Err: fmt.Errorf("went back to %s: %w", result.On.Name(), err)}
	case err != nil:
		return fmt.Errorf("nothing was changed: %w", err)
	}

	report.Outcome = "moved"
	printMigrated(p, plan, &result)
	return nil
}

// printFindings lists the services, at most ten of each verdict.
func printFindings(p *ui.Printer, all []migrate.Finding) {
	const most = 10
	styles := map[migrate.Verdict]ui.Style{
		migrate.Works:    ui.Green,
		migrate.Unproven: ui.Yellow,
		migrate.Stopped:  ui.Red,
	}

	shown := map[migrate.Verdict]int{}
	for _, f := range all {
		shown[f.Verdict]++
		if shown[f.Verdict] <= most {
			_ = p.Paragraph(styles[f.Verdict], fmt.Sprintf("  %s %s (%s)", f.Service, f.Verdict, f.Evidence), "  ")
		}
	}
}

func printMigrated(p *ui.Printer, plan *migratePlan, r *migrate.Result) {
	works := 0
	for _, f := range r.Services {
		if f.Verdict == migrate.Works {
			works++
		}
	}

	_ = p.Paragraph(ui.Bold, fmt.Sprintf("This director is on %s. It took along %s and %s.",
		r.On.Name(), human.Count(r.Connections, "connection"), human.Count(r.Templates, "persistent client")), "")

	undo := map[active.Kind]string{active.BPF: "drover migrate --back", active.IPVS: "drover migrate"}[r.On]
	switch {
	case works == 0:
		_ = p.Paragraph(ui.Yellow,
			`Nothing was proven: no traffic has shown that it works. Try it with a client; "`+undo+`" returns.`, "")
	case works < len(r.Services):
		_ = p.Paragraph(ui.Yellow, fmt.Sprintf("Traffic has proven %d of %d services. Try the others with a client.",
			works, len(r.Services)), "")
	}

	for _, text := range plan.Afterwards {
		_ = p.Paragraph(ui.Yellow, "To do: "+text, "  ")
	}
}
