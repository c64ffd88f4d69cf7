// Package proof shows that a deployed site works: each server serves its page through the VIP, a
// backup restores, and the doctor finds nothing. On a closed site, an open port is such a finding.
package proof

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/console"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// settleTime is how long a proof is tried: directors elect a MASTER, checks pass, and agents report within that time.
const settleTime = 90 * time.Second

const pagesTitle = "Fetch a page from each server"

// Pages returns the first part of the proof, which shows that visitors are served. The machines must have names.
func Pages(s site.Site, facts survey.Machines) plan.Plan {
	if s.App == site.None {
		return nil
	}
	tasks := slices.Concat(recipe.AwaitCertificates(s), ownPages(s, facts), throughVIP(s, facts))
	return plan.Plan{{Title: pagesTitle, Tasks: tasks}}
}

// ThroughVIP returns the part of Pages that needs the directors.
func ThroughVIP(s site.Site, facts survey.Machines) plan.Plan {
	return plan.Plan{{Title: pagesTitle, Tasks: throughVIP(s, facts)}}
}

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
		doctor.Tasks = append(doctor.Tasks, report(directors[0], "list the open ports", "drover doctor", listOpenPorts))
	}

	setUp := report(directors[0], "show the console's set-up token", "drover console setup", showConsoleSetUp)
	phases := plan.Plan{backup, doctor, {Title: "Open the console", Tasks: []plan.Task{setUp}}}

	return slices.DeleteFunc(phases, func(p plan.Phase) bool { return len(p.Tasks) == 0 })
}

func check(m site.Machine, title, script string) plan.Task {
	return plan.Task{Title: title, Machine: m.Name, Script: script, Check: true, Retry: settleTime}
}

// report returns a check whose output is for the user.
func report(m site.Machine, title, manual string, do plan.Func) plan.Task {
	return plan.Task{Title: title, Machine: m.Name, Func: do, Manual: manual, Check: true, Show: true, Retry: settleTime}
}

// listOpenPorts shows the cause of the doctor's notice site_open.
func listOpenPorts(ctx context.Context, m plan.Remote) error {
	found, err := plan.Fetch[examine.Report](ctx, m, "drover doctor")
	for _, p := range found.Findings {
		if p.Code == problem.SiteOpen && p.Why != "" {
			m.Printf("%s%s.\n", strings.ToUpper(p.Why[:1]), p.Why[1:])
		}
	}

	return err
}

// showConsoleSetUp shows what the first visit to a console needs, and nothing once the console has a user.
func showConsoleSetUp(ctx context.Context, m plan.Remote) error {
	info, err := plan.Fetch[console.SetupInfo](ctx, m, "drover console setup")
	if err != nil || info.Token == "" {
		return err
	}

	return m.Show(ctx, "drover console setup\necho 'For the same login on the other directors, then run here: drover console share'")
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
			task.Script += "same_virtual_hosts " + shell.Quote(model.Name) + ` "$expected"` + "\n"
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
func throughVIP(s site.Site, facts survey.Machines) []plan.Task {
	clients := slices.DeleteFunc(slices.Clone(s.Machines), func(m site.Machine) bool { return m.Has(site.Web) })
	fromActive := false
	if i := slices.IndexFunc(clients, func(m site.Machine) bool { return !m.Has(site.Director) }); i >= 0 {
		clients = clients[i : i+1]
	} else if len(clients) < 2 {
		clients = s.With(site.Director)
		fromActive = true
	}

	var servers []string
	if s.Persistence == 0 { // otherwise one client reaches one server, and the doctor probes the others through the VIP
		for _, m := range s.With(site.Web) {
			if !facts[m.Name].Drained {
				servers = append(servers, m.Name)
			}
		}
	}

	var tasks []plan.Task
	for _, m := range clients {
		pages := recipe.PagesScript(s, m)

		task := check(m, "reach the servers through the VIP", "")
		task.Show = true
		if fromActive {
			call := "from_active " + shell.Quote(servers...) + "\n"
			task.Func = onActive(pages, call)
			task.Manual = pages + "! holds_vip || " + call
		} else {
			task.Script = pages + "from_outside " + shell.Quote(servers...) + "\n"
		}

		tasks = append(tasks, task)
	}

	return tasks
}

// onActive returns the code that calls a function of the script pages, if the director holds the VIP. Any other
// director must stand by.
func onActive(pages, call string) plan.Func {
	return func(ctx context.Context, m plan.Remote) error {
		holdsVIP, err := m.Output(ctx, pages+"if holds_vip; then echo yes; fi")
		if err != nil {
			return err
		}
		if holdsVIP != "" {
			return m.Show(ctx, pages+call)
		}

		routers, err := plan.Fetch[[]status.RouterStatus](ctx, m, "drover vrrp")
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(routers, func(r status.RouterStatus) bool { return r.State == status.StateBackup }) {
			return errors.New("the director neither holds the VIP nor stands by: see drover vrrp")
		}

		return nil
	}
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
	task.HasDetails = true

	return task
}
