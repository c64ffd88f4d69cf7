package recipe

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

// maintenanceFile exists during a release of a site that is in maintenance mode. It ends with the run's journal.
const maintenanceFile = plan.State + "/undo/maintenance"

// PagesScript returns the beginning of a script that calls the functions of pages.sh on a machine. They fetch the main
// app's page, unless each_app calls them.
func PagesScript(s site.Site, m site.Machine) string {
	plain := m.Address.String() // where port 80 serves pages
	if s.Closed && s.HTTPS != "" {
		plain = "127.0.0.1"
	}

	script := fmt.Sprintf("vip=%v vip6= self=%v from= plain=%s health=%s https=%s maintenance=%s\n",
		s.VIP, m.Address, plain, HealthHost, quote(s.HTTPS), maintenanceFile)
	if s.VIP6.IsValid() {
		script += fmt.Sprintf("vip6=%v\n", s.VIP6)
	}

	script += selectApp(s, s.App, Host(s)) + "\neach_app() {\n    \"$@\"\n"
	for _, e := range s.Extras {
		script += "    (" + selectApp(s, site.Folder, e.Domain) + "; \"$@\")\n"
	}

	return script + "}\n" + scripts("pages.sh")
}

// selectApp returns the assignments that make pages.sh fetch the first page of an app.
func selectApp(s site.Site, kind site.App, host string) string {
	s.App = kind
	s.Domain = host
	return fmt.Sprintf("app=%s host=%s url=%s worst=%d", kind, quote(host), quote(URL(s)), WorstStatus(s))
}
