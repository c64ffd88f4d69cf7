package recipe

import (
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

const acme = "acme"

// hasOwnHTTPS reports whether the web server of an existing site listens on port 443 itself.
func (r *recipe) hasOwnHTTPS() bool {
	return r.App == site.Existing && slices.ContainsFunc(r.Web, func(m site.Machine) bool {
		return slices.Contains(r.facts[m.Name].Listeners, survey.Listener{Port: 443, Program: r.Service()})
	})
}

// turnsHTTPSOn reports whether the machine serves plain HTTP, and is about to get HTTPS.
func (r *recipe) turnsHTTPSOn(m site.Machine) bool {
	return r.HTTPS != "" && r.isOld(m) && r.facts[m.Name].Applied.HTTPS == ""
}

// proxies runs drover-proxy on port 443 of each web server. The web server keeps port 80, so a running site can turn HTTPS
// on without a failed request.
func (r *recipe) proxies() plan.Plan {
	if r.HTTPS == "" || r.App == site.None {
		return nil
	}
	create, files := plan.Task{Title: "make a self-signed certificate", Script: r.render("certificate.sh", r.origin)}, "site.key site.pem"
	create.Done = "[ -s /etc/drover/site.pem ]"
	if r.HTTPS == acme {
		create, files = plan.Task{Title: "make the proxies' key", Script: "drover proxy key\n", Done: "[ -s /etc/drover/proxy.key ]"}, "proxy.key"
	}
	phase := plan.Phase{Title: "Set up HTTPS", Tasks: each(without(r.Web, r.origin), plan.Task{
		Title: "copy the key for HTTPS", Done: create.Done,
		Stdin:  &plan.Source{Machine: r.origin.Name, Script: "tar -C /etc/drover -ch " + files},
		Script: "tar -C /etc/drover -xp\n",
	})}
	for _, m := range r.Web {
		phase.Tasks = append(phase.Tasks, on(m,
			plan.Task{Title: "trust the proxy's headers", File: r.behindProxy(m)},
			plan.Task{Title: "name the proxy's file", File: &plan.File{Path: "/etc/default/drover-proxy", Content: "PROXY_ARGS=\"-f /etc/drover/proxy.conf\"\n"}},
			plan.Task{Title: "write proxy.conf", File: &plan.File{
				Path: "/etc/drover/proxy.conf", Content: r.render("proxy.conf", m), Validate: `drover proxy check -f "$new"`,
				Then: "systemctl enable drover-proxy\nsystemctl reload-or-restart drover-proxy\n",
			}},
		)...)
		if r.joins(m) { // before it enters the pools
			phase.Tasks = append(phase.Tasks, r.redirect(m)...)
		}
	}
	return plan.Plan{{Title: "Make the key for HTTPS", Tasks: on(r.origin, create)}, phase}
}

// behindProxy returns the file that makes the web server take the client's address and scheme from the proxy.
func (r *recipe) behindProxy(m site.Machine) *plan.File {
	if r.WebServer == site.Nginx {
		return &plan.File{Path: "/etc/nginx/conf.d/drover-proxy.conf", Content: r.render("proxy.nginx", m), Then: r.reloadWeb()}
	}
	return &plan.File{
		Path: "/etc/apache2/conf-available/drover-proxy.conf", Content: r.render("proxy.apache2", m),
		Then: "a2enmod -q remoteip\na2enconf -q drover-proxy\n" + r.reloadWeb(),
	}
}

// switchToHTTPS sends visitors to the site's address once the directors serve it, and stops the proxies that a site has given up.
func (r *recipe) switchToHTTPS() plan.Plan {
	if r.App == site.None {
		return nil
	}
	phase := plan.Phase{Title: "Set the site's address"}
	for _, m := range r.Web {
		if r.turnsHTTPSOn(m) && r.App != site.Existing {
			phase.Tasks = append(phase.Tasks, on(m, r.virtualHost(m))...)
		}
		if !r.joins(m) {
			phase.Tasks = append(phase.Tasks, r.redirect(m)...)
		}
		if r.HTTPS == "" && r.isOld(m) && r.facts[m.Name].Applied.HTTPS != "" {
			phase.Tasks = append(phase.Tasks, on(m, plan.Task{
				Title: "stop the proxy", Done: "! systemctl --quiet is-enabled drover-proxy", Script: "systemctl disable --now drover-proxy\n",
			})...)
		}
	}
	if before := r.facts[r.origin.Name].Applied; r.App == site.WordPress && before != nil && URL(*before) != r.URL() {
		phase.Tasks = append(phase.Tasks, on(r.origin, plan.Task{
			Title: "tell WordPress its address", Version: URL(*before) + " " + r.URL(), Script: r.render("wordpress-address.sh", r.origin),
		})...)
	}
	return plan.Plan{phase}
}
