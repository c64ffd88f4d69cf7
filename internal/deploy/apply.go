package deploy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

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
	Revert   bool // go on with a file that is older than the applied one
	GoLive   bool // end the hold of a restored site
	ReadOnly bool // Apply won't be called, so the machines are not locked
	Waiting  func(machine string)
	Report   func(plan.Event)

	restore  *recipe.Restore
	releases bool // the run can take over from a killed release
	switches bool // it is a release or a rollback, so one machine may be absent
}

// A Run is one command that changes a site. A function named Prepare... returns it, even with an
// error, and changes nothing.
type Run struct {
	Site     site.Site // with the names of all machines
	Facts    survey.Machines
	Findings []survey.Finding
	Changes  []site.Change // of the site's file, since the last complete run
	Needed   plan.Plan     // what is left to do, with the checks between and the proof
	Summary  string        // says what a successful run has done; empty for apply
	Closing  []string      // the lines after that
	Migrated bool          // the owner's command has begun

	began             time.Time
	before            site.Site // the newest record
	contacts, leaving []*contact
	absent            *contact // a machine that the run goes on without, or nil
	switching         survey.Switch
	work, pages, last plan.Plan // a failure in the last undoes nothing
	applies           bool      // it makes the machines what the file says, and records that
	fetch             plan.Plan // the start of work, which restores the data
	goesLive          bool
	storesFile        bool  // it records only the file
	missed            error // the machines that a removal has not reached
	engine            *plan.Engine
	unlocks           []func()
}

// Prepare logs in to the machines, locks and checks them, and makes the plan.
func Prepare(ctx context.Context, d *host.Dialer, s site.Site, o Options) (r *Run, err error) {
	r = &Run{Site: s, applies: true}
	if err := r.Site.ReadSecrets(); err != nil {
		return r, err
	}

	sources, err := sourcesOf(s, o.Program)
	if err != nil {
		return r, err
	}

	if err := r.survey(ctx, d, o); err != nil {
		return r, err
	}

	r.Facts, err = probe(ctx, r.Site, r.contacts)
	if err != nil {
		return r, err
	}

	r.Findings = append(survey.Check(r.Site, r.Facts), checkHistory(r.Site, r.before, r.Facts)...)
	for i, f := range r.Findings {
		if f.Check == survey.Untested && o.Untested {
			r.Findings[i].Stops = false
		}
	}

	r.checkAge(o.Revert)
	r.Findings = append(r.Findings, r.warnings()...)
	r.checkHold(o)

	restores := r.applied() == nil && (o.restore != nil || r.restored() != nil)
	if !restores { // a backup has the apps' files
		r.checkFolder()
	}

	install, upgrade := r.installTasks(sources, o.Program)

	if r.stopped() {
		return r, ErrStopped
	}

	r.leaving = findLeaving(ctx, d, r.Site, r.before, r.Facts)
	if err := r.makePlan(install, upgrade); err != nil {
		return r, err
	}

	if o.restore != nil {
		r.planRestore(*o.restore)
	}
	if r.goesLive {
		r.work = append(r.work, recipe.GoLive(r.Site))
	}

	r.Closing = r.addresses()
	return r, r.inspect(ctx, o)
}

// inspect finds the tasks that are needed, and runs their guards.
func (r *Run) inspect(ctx context.Context, o Options) (err error) {
	r.engine = &plan.Engine{
		Shells: map[string]plan.Shell{plan.Local: host.Local()},
		State:  plan.State,
		Locks:  plan.Locks,
		Report: o.Report,
	}

	for _, c := range r.contacts {
		r.engine.Shells[c.Name] = c.host
	}

	for _, c := range r.leaving {
		if c.host != nil {
			r.engine.Shells[recipe.LeavingName(c.Machine)] = c.host
		}
	}

	r.Needed, err = r.engine.Needed(ctx, r.work)
	r.Needed = slices.Concat(r.Needed, r.pages, r.last)
	if err != nil {
		return errors.Join(err, ErrStopped)
	}

	return nil
}

func (r *Run) survey(ctx context.Context, d *host.Dialer, o Options) error {
	r.began = time.Now()

	all, err := dial(ctx, d, r.Site.Machines)
	r.contacts = slices.DeleteFunc(slices.Clone(all), func(c *contact) bool { return c.err != nil })
	missesOne := len(r.contacts) > 0 && len(r.contacts) == len(all)-1 && ctx.Err() == nil

	switch {
	case errors.Is(err, host.ErrConnection) && o.switches && missesOne:
		r.absent = all[slices.IndexFunc(all, func(c *contact) bool { return c.err != nil })]
	case errors.Is(err, host.ErrConnection):
		return fmt.Errorf("%w\nIf a machine is gone for good, delete its line", err)
	case err != nil:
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

	r.before = latest(r.contacts)
	r.Site.Machines = name(all)
	r.before = findMoved(r.Site, r.before, r.contacts)
	placeBackups(&r.Site, r.before)

	r.Facts = factsOf(r.contacts)
	return r.Site.Validate()
}

// lock locks the machines in the order of their addresses. If two runs start together, one run therefore gets all the
// locks.
func (r *Run) lock(ctx context.Context, waiting func(string)) error {
	var locked []string
	for _, c := range slices.SortedFunc(slices.Values(r.contacts), func(a, b *contact) int { return a.Address.Compare(b.Address) }) {
		if slices.Contains(locked, c.Destination()) {
			return fmt.Errorf("two machines have the ssh destination %s", c.Destination())
		}

		if err := r.lockOne(ctx, c, waiting); err != nil {
			return err
		}

		locked = append(locked, c.Destination())
	}

	return nil
}

func (r *Run) lockOne(ctx context.Context, c *contact, waiting func(string)) error {
	unlock, err := plan.Lock(ctx, c.host, plan.Locks, func() { waiting(c.Label()) })
	if err != nil {
		return fmt.Errorf("%s: %w", c.Label(), err)
	}

	r.unlocks = append(r.unlocks, unlock)
	return nil
}

func (r *Run) stopped() bool {
	return slices.ContainsFunc(r.Findings, func(f survey.Finding) bool { return f.Stops })
}

// applied returns the site of the last complete run, or nil.
func (r *Run) applied() *site.Site {
	if c := lastApplied(r.contacts); c != nil {
		return c.facts.Applied
	}

	return nil
}

// checkFolder checks the apps' folders on this machine. An app that runs does not need its folder.
func (r *Run) checkFolder() {
	var folders []recipe.Folder
	applied := r.applied()
	if r.Site.App == site.Folder && applied == nil {
		folders = append(folders, recipe.Folder{Path: r.Site.Folder, Exclude: r.Site.Exclude})
	}

	for _, e := range r.Site.Extras {
		if applied == nil ||
			!slices.ContainsFunc(applied.Extras, func(old site.Extra) bool { return old.Name == e.Name }) {
			folders = append(folders, recipe.Folder{Path: e.Folder, Exclude: e.Exclude})
		}
	}

	for _, folder := range folders {
		exposed, err := findExposed(folder, site.Folder)
		r.Findings = append(r.Findings, exposed...)

		if err != nil {
			r.Findings = append(r.Findings, stop("", "folder", "The app's folder can't be read: %v", err))
		} else if err := checkPrivate(r.Site, folder.Path); err != nil {
			r.Findings = append(r.Findings, stop("", "folder", "%v", err))
		}
	}
}

// installTasks returns the tasks that install Drover: on machines that are not in the site yet, and on machines that
// are.
func (r *Run) installTasks(sources map[string]source, p Program) (install, upgrade []plan.Task) {
	for _, m := range r.Site.Machines {
		f := r.Facts[m.Name]
		switch needed, err := needsInstall(f, sources, p); {
		case !f.Apt:
		case err != nil:
			r.Findings = append(r.Findings, stop(m.Name, "drover", "%v", err))
		case needed && f.Drover.Member && f.Applied != nil && f.Drover.Version != "" && !f.Drover.Damaged:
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
				if t.File.Absent {
					phase.Tasks[i].Done = "true"
				}
			}
		}
	}

	for _, path := range r.Site.Keep {
		r.Findings = append(r.Findings, survey.Finding{
			Check: "keep",
			Text:  path + " stays as it is. Make changes of the site in it yourself.",
		})
	}

	r.Findings = append(r.Findings, r.notes()...)
	r.pages = proof.Pages(r.Site, r.Facts)
	r.last = proof.Health(r.Site, r.Facts)

	return nil
}

// addresses returns the lines that say where the site and its console are, and what is left to do.
func (r *Run) addresses() []string {
	lines := recipe.Addresses(r.Site, r.Facts)
	if len(r.leaving) > 0 {
		lines = append(lines, "Secrets   a removed machine knows them; run: drover deploy rotate")
	}
	if r.Facts.OnHold() {
		lines = append(lines, "On hold   jobs, mail, alerts and the backups' copy. To start them, run:", "          "+goLiveCommand)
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
