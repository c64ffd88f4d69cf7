package recipe

import (
	"cmp"
	"fmt"
	"net/netip"

	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// Host returns the name or the address by which visitors reach the site.
func Host(s site.Site) string { return cmp.Or(s.Domain, s.VIP.String()) }

// URL returns the address of a site that has an app, without a slash at its end.
func URL(s site.Site) string {
	if s.HTTPS != "" {
		return "https://" + Host(s)
	}
	return "http://" + Host(s)
}

// WorstStatus returns the highest HTTP status that a site's first page may have.
func WorstStatus(s site.Site) int {
	if s.App == site.Folder || s.App == site.Existing {
		return 499 // it may have no such page, or ask for a password
	}
	return 399
}

// WorstStatus is for the templates.
func (r *recipe) WorstStatus() int { return WorstStatus(r.Site) }

// Host and URL are for the templates.
func (r *recipe) Host() string { return Host(r.Site) }
func (r *recipe) URL() string  { return URL(r.Site) }

// Addresses returns the closing lines: where the site and its console are, and what is left to the user.
func Addresses(s site.Site, facts survey.Machines) []string {
	r := newRecipe(s, facts)
	var lines []string
	add := func(label, format string, args ...any) {
		lines = append(lines, fmt.Sprintf("%-9s %s", label, fmt.Sprintf(format, args...)))
	}
	if s.App == site.None {
		for _, port := range s.Ports {
			add("Service", "%v", netip.AddrPortFrom(s.VIP, port))
		}
	} else {
		add("Site", "%s/", r.URL())
	}

	for _, a := range r.Apps {
		if a.Extra {
			add("Site", "%s/", URL(site.Site{Domain: a.Host, HTTPS: s.HTTPS}))
		}
		if a.Extra && r.isFresh(a) {
			add("Database", "its address and password are in %s", a.settings)
		}
	}

	if first := r.Directors[0]; r.hasStoppedConsole(first) {
		add("Console", "stopped on %s; there, run: systemctl start drover-console", first.Name)
	} else {
		add("Console", "https://%v/", netip.AddrPortFrom(first.Address, 8443))
	}

	if r.applied {
		return lines
	}

	switch {
	case r.isRestored(r.origin):
		lines = append(lines, r.restoredLines()...)
	case s.App == site.WordPress:
		add("WordPress", "%s/wp-admin/", r.URL())
		add("", "user admin; the password is in %s on %s", passwordFile, r.origin.Name)
	case s.App == site.Folder:
		add("Database", "its address and password are in %s", apps[s.App].settings)
	case s.App == site.Existing:
		add("Saved", "what deploy has changed on %s is in %s", r.origin.Name, savedFolder)
	}

	if s.Domain != "" || s.App == site.Existing {
		add("DNS", "point %s to %v", cmp.Or(s.Domain, "the site's names"), s.VIP)
	}
	if s.App != site.None && !r.AutoFailover() {
		add("Failover", "of the database is by hand; a third machine makes it automatic")
	}

	return lines
}
