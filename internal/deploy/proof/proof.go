// Package proof shows that a deployed site works: each server serves its page through the VIP, a
// backup restores, and the doctor finds nothing. On a closed site, an open port is such a finding.
package proof

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// settleTime is how long a proof is tried: directors elect a MASTER, checks pass, and agents report within that time.
const settleTime = 90 * time.Second

const pagesTitle = "Fetch a page from each server"

// consoleSetUp prints what the first visit to a console needs, and nothing once the console has a user.
const consoleSetUp = `text=$(drover console setup)
case $text in *'already used'*) exit ;; esac
echo "$text"
echo 'For the same login on the other directors, then run here: drover console share'
`

// openPorts prints the cause of the doctor's notice site_open.
const openPorts = `drover doctor --json | sed -n 's/^ *"why": "unless\( a firewall .*\)".*/Unless\1./p'
`

// Pages returns the first part of the proof, which shows that visitors are served. The machines must have names.
func Pages(s site.Site, facts survey.Machines) plan.Plan {
	if s.App == site.None {
		return nil
	}
	tasks := slices.Concat(recipe.AwaitCertificates(s), ownPages(s, facts), throughVIP(s))
	return plan.Plan{{Title: pagesTitle, Tasks: tasks}}
}

// ThroughVIP returns the part of Pages that needs the directors.
func ThroughVIP(s site.Site) plan.Plan { return plan.Plan{{Title: pagesTitle, Tasks: throughVIP(s)}} }

// Health returns the rest of the proof.
func Health(s site.Site, facts survey.Machines) plan.Plan {
	backup := plan.Phase{Title: "Restore a backup"}
	doctor := plan.Phase{Title: "Ask the doctor"}
	directors := s.With(site.Director)

	if s.App != site.None {
		backup.Tasks = []plan.Task{restore(s, facts)}
	}

	for _, m := range s.Machines {
		if m.Has(site.Director) || m.Has(site.Web) {
			doctor.Tasks = append(doctor.Tasks, check(m, "find no problem", "drover doctor\n"))
		}
	}

	if !s.Closed {
		open := check(directors[0], "list the open ports", openPorts)
		open.Show = true
		doctor.Tasks = append(doctor.Tasks, open)
	}

	setUp := check(directors[0], "show the console's set-up token", consoleSetUp)
	setUp.Show = true
	phases := plan.Plan{backup, doctor, {Title: "Open the console", Tasks: []plan.Task{setUp}}}

	return slices.DeleteFunc(phases, func(p plan.Phase) bool { return len(p.Tasks) == 0 })
}

func check(m site.Machine, title, script string) plan.Task {
	return plan.Task{Title: title, Machine: m.Name, Script: script, Check: true, Retry: settleTime}
}

func onlyRedirects(s site.Site) bool { return s.Closed && s.HTTPS != "" }

// ownPages checks that each server, asked at its own address, answers for each site as the first server does.
func ownPages(s site.Site, facts survey.Machines) []plan.Task {
	servers := s.With(site.Web)
	model := servers[0]
	if from, found := s.At(s.From); found && from.Has(site.Web) && facts[from.Name].Applied == nil {
		model = from
	}

	var tasks []plan.Task
	for _, m := range servers {
		task := check(m, "serve the site", recipe.PagesScript(s, m)+"each_app page \"$self\"\n")
		if s.App == site.Existing && m.Name != model.Name {
			task.Inputs = []plan.Input{{Name: "expected", Machine: model.Name, Script: recipe.PagesScript(s, model) + "virtual_hosts\n"}}
			task.Script += "same_virtual_hosts " + shell.Quote(model.Name) + "\n"
		}

		tasks = append(tasks, task)
		if onlyRedirects(s) {
			tasks = append(tasks, check(m, "let no request bypass the proxy", recipe.PagesScript(s, m)+"only_redirects\n"))
		}
	}

	return tasks
}

// throughVIP fetches pages through the VIP. A web server has the VIP too, and would only reach itself. So the client is
// another machine: one that is no director, or a director that stands by. If there is none, it is the active director.
func throughVIP(s site.Site) []plan.Task {
	clients := slices.DeleteFunc(slices.Clone(s.Machines), func(m site.Machine) bool { return m.Has(site.Web) })
	call := []string{"from_outside"}
	if i := slices.IndexFunc(clients, func(m site.Machine) bool { return !m.Has(site.Director) }); i >= 0 {
		clients = clients[i : i+1]
	} else if len(clients) < 2 {
		clients = s.With(site.Director)
		call = []string{"from_active"}
	}

	if s.Persistence == 0 { // otherwise one client reaches one server, and the doctor probes the others through the VIP
		for _, m := range s.With(site.Web) {
			call = append(call, m.Name)
		}
	}

	var tasks []plan.Task
	for _, m := range clients {
		task := check(m, "reach the servers through the VIP", recipe.PagesScript(s, m)+shell.Quote(call...)+"\n")
		task.Show = true
		tasks = append(tasks, task)
	}

	return tasks
}

// restore proves the newest backup, on a replica if one is known.
func restore(s site.Site, facts survey.Machines) plan.Task {
	servers := s.With(site.Database)
	m := servers[len(servers)-1]
	if facts[m.Name].Database.Managed && facts[m.Name].Database.Writable {
		m = servers[0]
	}

	task := check(m, "restore the newest backup", "drover backup verify\n")
	task.Show = true
	return task
}
