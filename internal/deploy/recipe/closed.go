package recipe

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

const redirectSite = "000-drover-redirect"

// insiders returns the addresses and networks that may use the database's VIPs, or nil if all may.
// A machine with several addresses on the segment may connect from any of them.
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
		addr := a.Prefix.Addr()
		if !addr.IsLoopback() && !slices.Contains(r.VIPs(), addr) && !slices.Contains(own, addr) {
			own = append(own, addr)
		}
	}

	return own
}

// redirect returns the task that leaves port 80 only the redirect to HTTPS, if the site is closed.
// Its virtual hosts name the machine's addresses, so both web servers prefer them to all that
// listen on any address, whatever name a request has. Those serve only the proxy, at 127.0.0.1.
func (r *recipe) redirect(m site.Machine) plan.Task {
	task := r.withModule("rewrite", r.siteTask("redirect all of port 80 to HTTPS", redirectSite, "redirect", m))
	if !r.Closed || r.HTTPS == "" {
		task.Title = "serve port 80 again"
		task.File.Absent = true
	} else if r.HTTPS == acme && !slices.Contains(r.Keep, proxyFile) {
		task.Guard += arguments(r.Names()...) + vars{"service": r.Service()}.script("redirect-guard.sh")
	}

	return task
}

// PublicPorts returns where others reach port 80 of a web server.
func (r *recipe) PublicPorts(m site.Machine) (all []netip.AddrPort) {
	for _, a := range slices.Concat([]netip.Addr{r.VIP}, r.OwnAddresses(m), []netip.Addr{r.VIP6, r.facts[m.Name].Address6(r.VIP6).Addr()}) {
		if a.IsValid() {
			all = append(all, netip.AddrPortFrom(a, 80))
		}
	}
	return all
}

// Subnets returns the networks from which the directors check a web server.
func (r *recipe) Subnets(m site.Machine) []netip.Prefix {
	f := r.facts[m.Name]
	return slices.DeleteFunc([]netip.Prefix{f.Prefix.Masked(), f.Address6(r.VIP6).Masked()}, func(p netip.Prefix) bool {
		return !p.IsValid()
	})
}
