package deploy

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/proof"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// ErrStopped is returned by Prepare if a finding stands in the way.
var ErrStopped = errors.New("nothing was changed")

// Options configure a run.
type Options struct {
	Program  Program
	Untested bool // go on with a system that deploy is not tested on
	ReadOnly bool // Apply won't be called, so the machines are not locked
	Waiting  func(machine string)
	Report   func(plan.Event)
}

// A Run is one "drover deploy apply".
type Run struct {
	Site     site.Site // with the names of all machines
	Facts    survey.Machines
	Findings []survey.Finding
	Needed   plan.Plan // what is left to do, with the checks between and the proof

	before            site.Site // the newest record
	contacts, leaving []*contact
	work, proof       plan.Plan
	engine            *plan.Engine
	unlocks           []func()
}

// Prepare logs in to the machines, locks and checks them, and makes the plan. It changes nothing. It returns a Run to
// close even with an error.
func Prepare(ctx context.Context, d *host.Dialer, s site.Site, o Options) (r *Run, err error) {
	r = &Run{Site: s}
	sources, err := sourcesOf(s, o.Program)
	if err != nil {
		return r, err
	}
	if err := r.survey(ctx, d, o); err != nil {
		return r, err
	}
	r.Findings = append(survey.Check(r.Site, r.Facts), checkHistory(r.Site, r.before, r.Facts)...)
	for i, f := range r.Findings {
		if f.Check == survey.Untested && o.Untested {
			r.Findings[i].Stops = false
		}
	}
	r.checkFolder()
	install, upgrade := r.installTasks(sources, o.Program)
	if r.stopped() {
		return r, ErrStopped
	}
	r.leaving = findLeaving(ctx, d, r.Site, r.before, r.Facts)
	if err := r.makePlan(install, upgrade); err != nil {
		return r, err
	}
	r.engine = &plan.Engine{Shells: map[string]plan.Shell{plan.Local: host.Local()}, State: plan.State, Locks: plan.Locks, Report: o.Report}
	for _, c := range r.contacts {
		r.engine.Shells[c.Name] = c.host
	}
	for _, c := range r.leaving {
		if c.host != nil {
			r.engine.Shells[recipe.LeavingName(c.Machine)] = c.host
		}
	}
	r.Needed, err = r.engine.Needed(ctx, r.work)
	r.Needed = append(r.Needed, r.proof...)
	if err != nil {
		return r, errors.Join(err, ErrStopped)
	}
	return r, nil
}

func (r *Run) survey(ctx context.Context, d *host.Dialer, o Options) (err error) {
	if r.contacts, err = dial(ctx, d, r.Site.Machines); errors.Is(err, host.ErrConnection) {
		return fmt.Errorf("%w\nIf a machine is gone for good, delete its line", err)
	} else if err != nil {
		return err
	}
	if !o.ReadOnly {
		if err := r.lock(ctx, o.Waiting); err != nil {
			return err
		}
	}
	if err := look(ctx, r.contacts); err != nil {
		return err
	}
	r.before, r.Site.Machines = latest(r.contacts), name(r.contacts)
	r.before = findMoved(r.Site, r.before, r.contacts)
	placeBackups(&r.Site, r.before)
	if err := r.Site.Validate(); err != nil {
		return err
	}
	r.Facts, err = probe(ctx, r.Site, r.contacts)
	return err
}

// lock locks the machines in the order of their addresses, so that of two runs that start together, one goes on.
func (r *Run) lock(ctx context.Context, waiting func(string)) error {
	var locked []string
	for _, c := range slices.SortedFunc(slices.Values(r.contacts), func(a, b *contact) int { return a.Address.Compare(b.Address) }) {
		if slices.Contains(locked, c.Destination()) {
			return fmt.Errorf("two machines have the ssh destination %s", c.Destination())
		}
		unlock, err := plan.Lock(ctx, c.host, plan.Locks, func() { waiting(c.Label()) })
		if err != nil {
			return fmt.Errorf("%s: %w", c.Label(), err)
		}
		r.unlocks, locked = append(r.unlocks, unlock), append(locked, c.Destination())
	}
	return nil
}

func (r *Run) stopped() bool {
	return slices.ContainsFunc(r.Findings, func(f survey.Finding) bool { return f.Stops })
}

// checkFolder checks the app's folder on this machine. A site that runs does not need it.
func (r *Run) checkFolder() {
	if r.Site.App != site.Folder || slices.ContainsFunc(r.contacts, func(c *contact) bool { return c.facts.Applied != nil }) {
		return
	}
	if _, err := os.ReadDir(r.Site.Folder); err != nil {
		r.Findings = append(r.Findings, stop("", "folder", "The app's folder can't be read: %v", err))
	}
}

// installTasks returns the tasks that install Drover: on machines that are not in the site yet, and on those that are.
func (r *Run) installTasks(sources map[string]source, p Program) (install, upgrade []plan.Task) {
	for _, m := range r.Site.Machines {
		f := r.Facts[m.Name]
		switch needed, err := needsInstall(f, sources, p); {
		case !f.Apt:
		case err != nil:
			r.Findings = append(r.Findings, stop(m.Name, "drover", "%v", err))
		case needed && f.Drover.Member && f.Applied != nil:
			upgrade = append(upgrade, installTask(m.Name, sources[f.Arch]))
		case needed:
			install = append(install, installTask(m.Name, sources[f.Arch]))
		}
	}
	return install, upgrade
}

func (r *Run) makePlan(install, upgrade []plan.Task) error {
	change := recipe.Change{Site: r.Site, Facts: r.Facts, Upgrades: upgrade}
	for _, c := range r.leaving {
		change.Leaving = append(change.Leaving, recipe.Leaving{Machine: c.Machine, Answers: c.host != nil})
	}
	work, err := change.Plan()
	if err != nil {
		return err
	}
	r.work = append(plan.Plan{{Title: "Install Drover", Tasks: install}}, work...)
	for _, phase := range r.work {
		for i, t := range phase.Tasks {
			if t.File != nil && slices.Contains(r.Site.Keep, t.File.Path) {
				phase.Tasks[i].Done = shell.Quote("test", "-e", t.File.Path)
			}
		}
	}
	for _, path := range r.Site.Keep {
		r.Findings = append(r.Findings, survey.Finding{Check: "keep", Text: path + " stays as it is. Make changes of the site in it yourself."})
	}
	r.Findings = append(r.Findings, r.notes()...)
	r.proof = proof.Phases(r.Site, r.Facts)
	return nil
}

// Apply carries out the plan, and then the proof. If nothing is needed, it changes nothing on the machines.
func (r *Run) Apply(ctx context.Context) error {
	if len(r.Needed.Changes()) > 0 || !r.recorded() {
		if err := r.record(ctx, "pending"); err != nil {
			return err
		}
		// All tasks, because one may need to run again after another has.
		if err := r.engine.Run(ctx, r.work); err != nil {
			return err
		}
		if err := r.record(ctx, "applied"); err != nil {
			return err
		}
	}
	return r.engine.Run(ctx, r.proof)
}

// Addresses returns the lines that say where the site and its console are, and what is left to do.
func (r *Run) Addresses() []string {
	lines := recipe.Addresses(r.Site, r.Facts)
	if len(r.leaving) > 0 {
		lines = append(lines, "Secrets   a removed machine knows them; "+r.rotation())
	}
	return lines
}

// Destination returns the destination for ssh of a machine of the plan.
func (r *Run) Destination(machine string) string {
	for _, c := range r.contacts {
		if c.Name == machine {
			return c.Destination()
		}
	}
	for _, c := range r.leaving {
		if recipe.LeavingName(c.Machine) == machine {
			return c.Destination()
		}
	}
	return machine
}

// Close unlocks the machines.
func (r *Run) Close() {
	for _, unlock := range r.unlocks {
		unlock()
	}
}
