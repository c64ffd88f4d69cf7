package recipe

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

const (
	catchUpScript = "/usr/local/share/drover/catch-up"
	// CatchUpUnit is the service that runs that script, and the path unit that starts the service.
	CatchUpUnit = "drover-catch-up"
)

// CatchUpScript is for the templates.
func (*recipe) CatchUpScript() string { return catchUpScript }

// CanRelease reports whether deploy can switch the site's code.
func (r *recipe) CanRelease() bool { return r.App != site.None && r.App != site.Existing }

// catchUp installs the service with which a web server catches up with the releases that it has missed.
func (r *recipe) catchUp() plan.Plan {
	if !r.CanRelease() {
		return nil
	}

	phase := plan.Phase{Title: "Prepare for missed releases", Undoable: r.undoable}
	for _, m := range r.Web {
		script := &plan.File{Path: catchUpScript, Mode: 0o755, Content: r.catchUpText(m)}

		service := ownUnit(CatchUpUnit+".service", r.render("catch-up.service", m))
		service.Holds = "systemctl --quiet is-enabled " + CatchUpUnit + "\n" // it ends when there is nothing to do
		service.File.Then = "systemctl daemon-reload\nsystemctl enable " + CatchUpUnit + "\n"

		phase.Tasks = append(phase.Tasks, on(m,
			optional("the script that catches up", true, plan.Task{File: script}),
			optional("its service", true, service),
			optional("its trigger", true, ownUnit(CatchUpUnit+".path", r.render("catch-up.path", m))),
		)...)
	}

	return plan.Plan{phase, r.awaitCatchUp()}
}

func (r *recipe) catchUpText(m site.Machine) string {
	var firstRoots []string
	for _, a := range r.Apps {
		firstRoots = append(firstRoots, a.Name+"="+a.Root)
	}

	reload := scripts("reload.sh") + "reload_web() { reload_unit " + r.Service() + "; }\n"
	v := vars{
		"name":          m.Name,
		"peers":         joinWords(addresses(without(r.Web, m))),
		"health":        HealthHost,
		"folder":        healthFolder,
		"first_roots":   joinWords(firstRoots),
		"virtual_hosts": r.virtualHost(m).File.Path,
		"state":         plan.State,
	}

	return scriptHeader + reload + "\n" + v.script("catch-up.sh")
}

// awaitCatchUp returns the phase in which each server that is behind gets the current releases. The directors keep a
// reinstalled server out in the same way, because it has lost its tokens.
func (r *recipe) awaitCatchUp() plan.Phase {
	phase := plan.Phase{Title: "Catch up with missed releases"}
	for _, m := range only(r.Web, r.isPresent) {
		for _, token := range r.facts.OpenTokens(m.Name) {
			phase.Tasks = append(phase.Tasks, on(m, plan.Task{
				Title:  "serve the current releases",
				Done:   "[ -e " + quote(healthFolder+"/caught-up/"+token) + " ]",
				Retry:  settleTime,
				Script: catchUpScript + " now " + quote(r.note(token)) + "\n",
			})...)
		}
	}

	return phase
}

// note returns the line that tells a server which releases to serve.
func (r *recipe) note(token string) string {
	words := []string{token}
	for _, a := range r.Apps {
		if a.releases.Current > 0 {
			words = append(words, fmt.Sprint(a.Name, "=", a.releases.Current))
		}
	}

	return strings.Join(words, " ")
}

// fencePrefix returns the start of the name of the file that keeps a web server out of the directors' pools.
func fencePrefix(m site.Machine) string { return "/etc/drover/absent-" + m.Name + "." }

// FencePattern returns what the HTTP check of a real server includes, or "" if it includes nothing. A pattern may match no file.
func (r *recipe) FencePattern(server netip.Addr) string {
	i := slices.IndexFunc(r.Web, func(m site.Machine) bool {
		return server == m.Address || server == r.facts[m.Name].Address6(r.VIP6).Addr()
	})
	if i < 0 || !r.CanRelease() {
		return ""
	}

	return fencePrefix(r.Web[i]) + "*"
}
