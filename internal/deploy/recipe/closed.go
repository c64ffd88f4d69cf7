package recipe

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

const redirectSite = "000-drover-redirect"

// insiders returns the addresses and networks that may use the database's VIPs, or nil if all may. A machine with several
// addresses on the segment may connect from any of them.
func (r *recipe) insiders() (all []string) {
	if !r.Closed {
		return nil
	}
	for _, m := range r.Machines {
		for _, a := range r.OwnAddresses(m) {
			if r.facts[m.Name].Prefix.Contains(a) {
				all = append(all, a.String())
			}
		}
	}
	for _, network := range r.DatabaseClients {
		all = append(all, network.String())
	}
	return all
}

// OwnAddresses returns a machine's IPv4 addresses, without loopback addresses and VIPs.
func (r *recipe) OwnAddresses(m site.Machine) []netip.Addr {
	own := []netip.Addr{m.Address}
	for _, a := range r.facts[m.Name].Addresses {
		if addr := a.Prefix.Addr(); !addr.IsLoopback() && !slices.Contains(r.VIPs(), addr) && !slices.Contains(own, addr) {
			own = append(own, addr)
		}
	}
	return own
}

// redirect returns the task that leaves port 80 only the redirect to HTTPS, if the site is closed. Its virtual hosts name
// the machine's addresses, so both web servers prefer them to all that listen on any address, whatever name a request has.
// Those serve only the proxy, at 127.0.0.1.
func (r *recipe) redirect(m site.Machine) []plan.Task {
	if !r.Closed || r.HTTPS == "" {
		return nil
	}
	task := plan.Task{Title: "redirect all of port 80 to HTTPS", File: r.siteFile(redirectSite, "redirect", m)}
	if r.WebServer != site.Nginx {
		task.File.Then = "a2enmod -q rewrite\n" + task.File.Then
	}
	if r.HTTPS == acme && !slices.Contains(r.Keep, "/etc/drover/proxy.conf") {
		task.Guard = r.render("redirect-guard.sh", m)
	}
	return on(m, task)
}

// endRedirect returns the task that undoes redirect, on a site that is no longer closed or has given HTTPS up.
func (r *recipe) endRedirect(m site.Machine) []plan.Task {
	if r.redirect(m) != nil {
		return nil
	}
	file := r.siteFile(redirectSite, "redirect", m).Path
	return []plan.Task{{
		Title: "serve port 80 again", Done: "[ ! -e " + file + " ]",
		Script: "rm -f /etc/" + r.Service() + "/sites-enabled/" + redirectSite + ".conf\n" + r.reloadWeb() + "rm " + file + "\n",
	}}
}
