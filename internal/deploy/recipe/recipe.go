// Package recipe turns a site and the facts of its machines into a plan, with the commands of
// docs/guide/lamp.md and the pages that follow it. Drover must be installed before the plan runs.
//
// A plan converges: it is right for bare machines, after an interrupted run, and for a site with a new machine.
package recipe

import (
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// Build returns the plan that sets the site up. Each machine must have a name. Its error says why
// these machines can't run the site, or which of their data is in the way.
func Build(s site.Site, facts survey.Machines) (plan.Plan, error) {
	r := newRecipe(s, facts)
	if err := r.check(); err != nil {
		return nil, err
	}

	return compact(
		r.hold(),
		r.packages(),
		r.clocks(),
		r.moveMembers(),
		r.cluster(),
		r.startDatabases(),
		r.newWebServers(),
		r.backupStore(),
		r.backupKeys(),
		r.rootPassword(),
		r.agents(),
		r.moveDatabases(),
		r.temporaryFolder(),
		r.database(),
		r.installApps(),
		r.files(),
		r.mail(),
		r.proxies(),
		r.catchUp(),
		r.prepareDirectors(),
		r.certificates(),
		r.changeWebServers(),
		r.admitWebServers(),
		r.wordPressAddress(),
		r.directors(),
		r.stopProxies(),
		r.moveExisting(),
		r.backups(),
		r.backupCopy(),
		r.testAlerts(),
		r.cron(),
		r.logRotation(),
		r.consoles(),
	), nil
}

// compact joins plans, without their empty phases.
func compact(plans ...plan.Plan) plan.Plan {
	return slices.DeleteFunc(slices.Concat(plans...), func(p plan.Phase) bool { return len(p.Tasks) == 0 })
}

// A recipe is a site with what follows from its facts. Templates read its exported fields and methods.
type recipe struct {
	site.Site
	facts survey.Machines

	Directors []site.Machine
	Web       []site.Machine
	Databases []site.Machine
	// FileServers have the app's files: the web servers, and the database servers, which take the backups.
	FileServers []site.Machine

	Apps []app // the main one first

	// HasOlderDrover is set for a release on machines with Drover 0.4.0, which don't know all keywords. An apply upgrades first.
	HasOlderDrover bool

	former   site.Site    // of the last complete run
	undoable bool         // the site runs, and its former settings still fit the machines' addresses
	applied  bool         // an earlier run has completed
	origin   site.Machine // the web server from which new machines get what they lack
	primary  site.Machine // takes writes, or is about to
}

func newRecipe(s site.Site, facts survey.Machines) *recipe {
	if facts.OnHold() {
		s = quiet(s)
	}

	r := &recipe{
		Site:      s,
		facts:     facts,
		Directors: s.With(site.Director),
		Web:       s.With(site.Web),
		Databases: s.With(site.Database),
	}

	r.applied = slices.ContainsFunc(s.Machines, r.isOld)
	if r.applied {
		r.undoable = !slices.ContainsFunc(s.Machines, r.hasMoved)
		r.former = *facts[prefer(s.Machines, r.isOld).Name].Applied
	}
	if facts.OnHold() {
		r.former = quiet(r.former)
	}

	if s.App == site.None {
		r.Databases = nil
		return r
	}

	for _, m := range s.Machines {
		if m.Has(site.Web) || m.Has(site.Database) {
			r.FileServers = append(r.FileServers, m)
		}
	}

	r.origin = prefer(r.Web, r.isSource, r.isRestored, r.isOld)
	stayed := func(m site.Machine) bool { return r.isPrimary(m) && !r.hasMoved(m) } // one that has moved may have been replaced
	r.primary = prefer(r.Databases, stayed, r.isPrimary, r.isRestored, r.isManaged, r.isSource)
	r.Apps = r.findApps()

	return r
}

// prefer returns the first machine that passes the earliest of the tests, or else the first
// machine, or else the zero Machine.
func prefer(machines []site.Machine, tests ...func(site.Machine) bool) site.Machine {
	for _, test := range tests {
		if i := slices.IndexFunc(machines, test); i >= 0 {
			return machines[i]
		}
	}

	if len(machines) == 0 {
		return site.Machine{}
	}

	return machines[0]
}

// isOld reports whether a complete run has set the machine up.
func (r *recipe) isOld(m site.Machine) bool { return r.facts[m.Name].Applied != nil }

func (r *recipe) isNew(m site.Machine) bool { return !r.isOld(m) }

// SameMachines reports whether the site runs, and no machine joins, leaves or moves.
func SameMachines(s site.Site, facts survey.Machines) bool {
	return !slices.ContainsFunc(s.Machines, func(m site.Machine) bool {
		f := facts[m.Name]
		pendingDiffers := f.Pending != nil && len(f.Pending.Machines) != len(s.Machines)
		return f.Applied == nil ||
			f.MovedFrom.IsValid() ||
			len(f.Applied.Machines) != len(s.Machines) ||
			pendingDiffers
	})
}

// has returns a test for the machines that have all these files of survey.Facts.Files.
func (r *recipe) has(files ...string) func(site.Machine) bool {
	return func(m site.Machine) bool {
		return !slices.ContainsFunc(files, func(name string) bool {
			return !slices.Contains(r.facts[m.Name].Files, name)
		})
	}
}

// only returns the machines that pass the test.
func only(machines []site.Machine, test func(site.Machine) bool) []site.Machine {
	return slices.DeleteFunc(slices.Clone(machines), func(m site.Machine) bool { return !test(m) })
}

// joins reports whether the machine is new in a site that runs.
func (r *recipe) joins(m site.Machine) bool { return r.applied && !r.isOld(m) }

// isSource reports whether the machine is the running LAMP server that is about to become a cluster.
func (r *recipe) isSource(m site.Machine) bool {
	return r.App == site.Existing && !r.applied && m.Address == r.From
}

func (r *recipe) isManaged(m site.Machine) bool { return r.facts[m.Name].Database.Managed }

func (r *recipe) isPrimary(m site.Machine) bool {
	return r.isManaged(m) && r.facts[m.Name].Database.Writable
}

// each returns a copy of the tasks for each machine.
func each(machines []site.Machine, tasks ...plan.Task) []plan.Task {
	var all []plan.Task
	for _, m := range machines {
		all = append(all, on(m, tasks...)...)
	}
	return all
}

// on returns a copy of the tasks for one machine.
func on(m site.Machine, tasks ...plan.Task) []plan.Task {
	tasks = slices.Clone(tasks)
	for i := range tasks {
		tasks[i].Machine = m.Name
	}
	return tasks
}

// without returns the machines other than m.
func without(machines []site.Machine, m site.Machine) []site.Machine {
	return slices.DeleteFunc(slices.Clone(machines), func(other site.Machine) bool { return other.Name == m.Name })
}

// optional returns a file's task with a title. It writes the file if that is wanted, and removes it otherwise.
func optional(what string, wanted bool, t plan.Task) plan.Task {
	t.Title = "write " + what
	t.File.Absent = !wanted
	if !wanted {
		t.Title = "remove " + what
	}
	return t
}
