package recipe

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/proxy/certs"
	"github.com/drover-lvs/drover/internal/text/shell"
)

const acme = "acme"

// hasOwnHTTPS reports whether the web server of an existing site listens on port 443 itself.
func (r *recipe) hasOwnHTTPS() bool {
	return r.App == site.Existing && slices.ContainsFunc(r.Web, func(m site.Machine) bool {
		return slices.Contains(r.facts[m.Name].Listeners, survey.Listener{Port: 443, Program: r.Service()})
	})
}

const proxyFile = "/etc/drover/proxy.conf"

func (r *recipe) hasProxy() bool {
	return r.App != site.None && (r.HTTPS != "" || r.WebServer == site.Drover)
}

// proxies runs drover-proxy on port 443 of each web server. Port 80 stays as it is, so a running site can turn HTTPS
// on without a failed request.
func (r *recipe) proxies() plan.Plan {
	if !r.hasProxy() {
		return nil
	}

	phase := plan.Phase{Title: "Set up HTTPS", Undoable: r.undoable}
	if r.HTTPS == "" {
		phase.Title = "Start the proxies"
	}

	for _, m := range r.Web {
		tasks := []plan.Task{proxyArguments()}
		switch begin := r.proxyConfig(m, true); {
		case r.isNew(m):
			tasks = append(tasks, r.proxyConfig(m, false))
		case r.HTTPS == acme:
			begin.Title = "start the proxy, and order certificates"
			begin.Done = "false"
			begin.Skip = succeeds(hasCertificates(r.Site))
			tasks = append(tasks, begin)
		case r.HTTPS != "":
			begin.Title = "start the proxy on port 443"
			begin.Done = "systemctl --quiet is-active drover-proxy\ngrep -q 'listen 443' " + proxyFile
			tasks = append(tasks, begin)
		}

		phase.Tasks = append(phase.Tasks, on(m, tasks...)...)
	}

	return append(r.proxyKeys(), phase)
}

// proxyKeys makes the self-signed certificate, or the key with which the proxies share theirs. It
// takes what a server has.
func (r *recipe) proxyKeys() plan.Plan {
	if r.HTTPS == "" {
		return nil
	}

	files := []string{"site.key", "site.pem"}
	create := r.selfSigned()

	if r.HTTPS == acme {
		create = plan.Task{
			Title:  "make the proxies' key",
			Script: "drover proxy key\n",
			Done:   "[ -s /etc/drover/proxy.key ]",
		}
		files = []string{"proxy.key"}
	}

	holder := prefer(r.Web, r.has(files...), r.isSource, r.isOld)
	return plan.Plan{{Title: "Make the key for HTTPS", Rolling: true, Tasks: append(on(holder, create), each(without(r.Web, holder), plan.Task{
		Title:  "copy the key for HTTPS",
		Done:   create.Done,
		Stdin:  &plan.Source{Machine: holder.Name, Script: "tar -C /etc/drover -ch " + shell.Quote(files...)},
		Script: "tar -C /etc/drover -xp " + shell.Quote(files...) + "\n",
	})...)}}
}

// selfSigned returns the task that makes a certificate for the site's names and its VIP.
func (r *recipe) selfSigned() plan.Task {
	var altNames string
	for _, name := range r.Names() {
		altNames += "DNS:" + name + ","
	}

	var required []string
	if len(r.Aliases) > 0 || len(r.Extras) > 0 {
		required = r.Names()
	}

	return plan.Task{
		Title:  "make a self-signed certificate",
		Done:   arguments(required...) + scripts("certificate-done.sh"),
		Script: vars{"alt_names": altNames + "IP:" + r.VIP.String()}.script("certificate.sh"),
	}
}

func proxyArguments() plan.Task {
	return plan.Task{
		Title: "name the proxy's file",
		File:  &plan.File{Path: "/etc/default/drover-proxy", Content: "PROXY_ARGS=\"-f " + proxyFile + "\"\n"},
	}
}

func (r *recipe) proxyConfig(m site.Machine, transition bool) plan.Task {
	return plan.Task{Title: "write proxy.conf", File: &plan.File{
		Path:     proxyFile,
		Content:  view{recipe: r, Self: m, Transition: transition}.render("proxy.conf"),
		Validate: `drover proxy check -f "$new"`,
		Then:     "systemctl enable drover-proxy\nsystemctl reload-or-restart drover-proxy\n",
		Gone:     "systemctl disable --now drover-proxy\n",
	}}
}

const listCertificates = "drover proxy certificates --name main"

// hasCertificates returns the code that fails unless the proxy has a certificate from the authority for each name.
func hasCertificates(s site.Site) plan.Func {
	return func(ctx context.Context, m plan.Remote) error {
		report, err := plan.Fetch[certs.Report](ctx, m, listCertificates)
		if err != nil {
			return err
		}

		for _, name := range s.Names() {
			if issued, cause := findIssued(report, name); !issued {
				return fmt.Errorf("the ACME authority has issued no certificate for %s.\n%s"+
					"The name must lead to %v, with port 443 open to the Internet", name, cause, s.VIP)
			}
		}

		return nil
	}
}

// findIssued reports whether the authority has issued a certificate for the name. If not, cause has a line for each
// order that has failed.
func findIssued(report certs.Report, name string) (issued bool, cause string) {
	for _, c := range report.Certificates {
		switch {
		case c.File != "" || !slices.Contains(c.Names, name):
		case c.State == certs.Valid || c.State == certs.Expiring:
			return true, ""
		case c.Error != "":
			cause += c.Error + "\n"
		}
	}

	return false, cause
}

// AwaitCertificates returns the checks that each web server has its certificates by ACME, if deploy has ordered any.
func AwaitCertificates(s site.Site) []plan.Task {
	if s.HTTPS != acme || slices.Contains(s.Keep, proxyFile) {
		return nil
	}

	has := hasCertificates(s)
	return each(s.With(site.Web), plan.Task{
		Title:  "get certificates by ACME",
		Check:  true,
		Retry:  90 * time.Second,
		Skip:   succeeds(has),
		Func:   has,
		Manual: listCertificates,
	})
}

// certificates waits for the authority before a running site sends visitors to HTTPS. The first
// order may have come before the directors served port 443, and a reload repeats it.
func (r *recipe) certificates() plan.Plan {
	waits := AwaitCertificates(r.Site)
	if !r.applied || waits == nil {
		return nil
	}

	again := plan.Task{
		Title:  "repeat the order",
		Skip:   waits[0].Skip,
		Script: "sleep 2\nsystemctl reload drover-proxy\n",
	}

	return plan.Plan{{Title: "Get the certificates", Tasks: append(each(r.Web, again), waits...)}}
}

// behindProxy returns the task that makes the web server take the client's address and scheme from the proxy.
func (r *recipe) behindProxy(m site.Machine) plan.Task {
	file := &plan.File{
		Path:    "/etc/nginx/conf.d/drover-proxy.conf",
		Content: r.render("proxy."+r.Service(), m),
		Then:    r.reloadWeb(),
		Gone:    r.reloadWeb(),
	}

	task := plan.Task{Title: "trust the proxy's headers", File: file}
	if r.WebServer == site.Apache {
		const link = "/etc/apache2/conf-enabled/drover-proxy.conf"
		file.Path = "/etc/apache2/conf-available/drover-proxy.conf"
		task.Holds = "[ -e " + link + " ]\n"
		file.Then = "a2enconf -q drover-proxy\n" + file.Then
		file.Gone = "rm -f " + link + "\n" + file.Gone
	}

	return r.withModule("remoteip", task)
}

// stopProxies stops the proxies that a site has given up, once the directors no longer use them.
func (r *recipe) stopProxies() plan.Plan {
	if r.App == site.None || r.hasProxy() {
		return nil
	}

	stop := r.proxyConfig(r.origin, false)
	stop.Title = "stop the proxy"
	stop.File.Absent = true

	return plan.Plan{{Title: "End HTTPS", Undoable: r.undoable, Tasks: each(r.Web, stop,
		optional("the proxy's arguments", false, proxyArguments()), optional("the trust in the proxy's headers", false, r.behindProxy(r.origin)))}}
}
