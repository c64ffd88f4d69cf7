package recipe

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

const (
	directorFile = "/etc/keepalived/keepalived.conf"
	isNoMember   = "! " + isMember
)

// findMember sets $id to the ID of the member with $name and $address, or to nothing.
const findMember = `machines=$(drover cluster status --json)
id=$(echo "$machines" | awk -F '"' -v name="$name" -v address="$address:" '
    $2 == "id" {id = $4}
    $2 == "name" {named = $4 == name}
    $2 == "address" && named && index($4, address) == 1 {print id}')
`

// retire takes a running machine out without a failed request. Its files and its database stay on its disk.
func (r *recipe) retire(m site.Machine) plan.Plan {
	self := site.Machine{Name: LeavingName(m)}
	var tasks []plan.Task
	add := func(t plan.Task) {
		t.Done = "if " + isNoMember + "; then exit 0; fi\n" + t.Done
		tasks = append(tasks, on(self, t)...)
	}

	if m.Has(site.Database) {
		add(plan.Task{
			Title:  "hand the database over to " + r.primary.Name,
			Done:   "! " + r.takesWrites(),
			Retry:  settleTime,
			Script: fmt.Sprintf("drover %s switchover --to %s\n", r.Engine(), quote(r.primary.Name)),
		})
	}

	if m.Has(site.Web) || m.Has(site.Database) {
		add(plan.Task{
			Title:  "let its connections end",
			Done:   "false",
			Retry:  settleTime,
			Script: "rm -f " + cronFile + "\n" + r.render("drain-to-leave.sh", m),
		})

		if r.App != site.None {
			add(plan.Task{
				Title:  "hand the files over to " + r.origin.Name,
				Done:   "false",
				Retry:  settleTime,
				Script: "drover files sync\n" + r.moveOrigins(m, ""),
			})
		}
	}

	if m.Has(site.Director) {
		add(handOverVIPs())
		add(plan.Task{
			Title:  "stop the director",
			Done:   "! systemctl --quiet is-active drover",
			Script: "systemctl disable --now drover drover-console\n",
		})
	}

	var last []plan.Task
	if m.Has(site.Database) && len(r.Databases) == 1 {
		last = append(last, plan.Task{
			Title:  "let the primary commit alone",
			Done:   isNoMember,
			Script: "drover " + r.Engine() + " alone\n",
		})
	}

	last = append(last,
		plan.Task{Title: "leave the cluster", Done: isNoMember, Retry: settleTime, Script: "drover cluster leave\n"},
		plan.Task{Title: "stop Drover, and keep the data", Done: "false", Script: r.render("retire.sh", m)},
	)

	return plan.Plan{
		{Title: "Take " + m.Name + " out of service", Tasks: tasks},
		{Title: "Take " + m.Name + " out of the pools", Rolling: true, Tasks: r.leaveOutOfPools(m, "")},
		{Title: "Remove " + m.Name, Tasks: on(self, last...)},
	}
}

// removeDead removes a machine that does not answer. Its last step ends the machine's membership,
// after which no step is needed.
func (r *recipe) removeDead(m site.Machine) plan.Plan {
	find := fmt.Sprintf("name=%s address=%v\n%s", quote(m.Name), m.Address, findMember)
	removed := find + "if [ -z \"$id\" ]; then exit 0; fi\n"
	confirm := plan.Task{
		Title: "find that it is down",
		Check: true,
		Done:  removed + "false",
		Guard: r.render("dead-guard.sh", m),
	}

	var tasks []plan.Task
	if m.Has(site.Database) {
		tasks = append(tasks, on(r.primary, plan.Task{
			Title:  "see that a server takes writes",
			Done:   removed + "false",
			Retry:  settleTime,
			Script: r.takeOverDatabase(),
		})...)
	}

	if len(r.FileServers) > 0 && (m.Has(site.Web) || m.Has(site.Database)) {
		tasks = append(tasks, on(r.origin, plan.Task{
			Title:  "take over the files",
			Done:   removed + "false",
			Script: r.moveOrigins(m, " --force"),
		})...)
	}

	tasks = append(tasks, r.leaveOutOfPools(m, removed)...)
	remove := plan.Task{
		Title:  "remove " + m.Name + " from the cluster",
		Done:   removed + "false",
		Retry:  settleTime,
		Script: find + "drover cluster remove \"$id\"\n",
	}

	return plan.Plan{
		{Title: "Look for " + m.Name, Tasks: on(r.Directors[0], confirm)},
		{Title: "Take over from " + m.Name + ", which does not answer", Rolling: true, Tasks: tasks},
		{Title: "Remove " + m.Name, Tasks: on(r.Directors[0], remove)},
	}
}

// takesWrites returns a test for the primary.
func (r *recipe) takesWrites() string {
	return `[ "$(` + r.Engine() + ` -NBe 'SELECT @@read_only + 0')" = 0 ]`
}

// takeOverDatabase returns the commands of the guide for a dead server. failover refuses if it could lose a commit.
func (r *recipe) takeOverDatabase() string {
	script := fmt.Sprintf("drover %s status --json | grep -q '\"writable\": true' || drover %[1]s failover\n", r.Engine())
	if len(r.Databases) == 1 {
		script += "drover " + r.Engine() + " alone --force\n"
	}
	return script
}

// moveOrigins returns the commands that move each tree whose origin is m.
func (r *recipe) moveOrigins(m site.Machine, flags string) string {
	var script strings.Builder
	for _, t := range r.Trees() {
		fmt.Fprintf(&script, "tree=\n! grep -q 'tree %s {' %s || ", t.Name, agentFile) // this run may be about to add it
		fmt.Fprintf(&script, "tree=$(drover files status %s --json)\nif echo \"$tree\" | grep -q %s; then\n    drover files move-origin %[1]s %[3]s%s\nfi\n",
			quote(t.Name), quote(`"origin": *"`+m.Name+`"`), quote(r.origin.Name), flags)
	}

	return script.String()
}

// leaveOutOfPools writes the directors' files without m. New machines enter them later, when they can serve.
// skip is the start of the tasks' Done tests.
func (r *recipe) leaveOutOfPools(m site.Machine, skip string) (tasks []plan.Task) {
	for _, t := range r.directors()[0].Tasks {
		if t.File != nil {
			t.Title = "leave " + m.Name + " out of keepalived.conf"
			t.Done = fmt.Sprintf("%s[ ! -e %s/pending%s ]\n! grep -qwF %v %[3]s",
				skip, plan.State, directorFile, m.Address)

			if slices.Contains(r.Keep, directorFile) {
				t.File = nil
				t.Guard = "echo " + quote(fmt.Sprintf("%s is yours, and still lists %v.\n"+
					"Run drover agent drain on %s, delete its lines, and run: drover reload", directorFile, m.Address, m.Name)) + "\nexit 1"
			}

			tasks = append(tasks, t)
		}
	}

	return tasks
}
