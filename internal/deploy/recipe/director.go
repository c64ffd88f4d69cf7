package recipe

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/text/shell"
)

const databasePort = 3306

// A service is a virtual_server block.
type service struct {
	VIP         netip.Addr
	Port        uint16
	Scheduler   string
	Interval    string // between checks, in seconds
	Persistence int    // in seconds
	Check       string // "http", "tcp", "writer" or "reader"
	QuickProbe  bool   // not for the database: an open port does not show which server may take writes
	FirstPage   bool   // it has the client_check
	Servers     []netip.Addr
	Allow       []string // its only clients; nil means all
}

// WebPorts returns the ports for visitors.
func (r *recipe) WebPorts() []uint16 {
	switch {
	case r.App == site.None:
		return r.Ports
	case r.HTTPS != "" || r.hasOwnHTTPS():
		return []uint16{80, 443}
	}

	return []uint16{80}
}

// Services returns the directors' virtual services. In a transition, the first page may have either
// address, and is not checked.
func (v view) Services() (services []service) {
	for _, port := range v.WebPorts() {
		web := service{
			VIP:         v.VIP,
			Port:        port,
			Scheduler:   "rr",
			Interval:    "0.5",
			Persistence: int(v.Persistence.Seconds()),
			Check:       "tcp",
			QuickProbe:  true,
		}

		web.Servers = append(addresses(v.Web), v.Servers...)
		if v.App != site.None {
			web.Check = "http"
			web.FirstPage = (port == 443) == (v.HTTPS != "") && v.hasSender() && !v.Transition
		}

		services = append(services, web)
		if v.VIP6.IsValid() {
			web.VIP = v.VIP6
			web.Servers = nil
			for _, m := range v.Web {
				web.Servers = append(web.Servers, v.facts[m.Name].Address6(v.VIP6).Addr())
			}
			services = append(services, web)
		}
	}

	if v.App == site.None {
		return services
	}

	return append(services,
		service{
			VIP:       v.WriterVIP,
			Port:      databasePort,
			Scheduler: "wlc",
			Interval:  "0.05",
			Check:     "writer",
			Servers:   addresses(v.Databases),
			Allow:     v.insiders(),
		},
		service{
			VIP:       v.ReaderVIP,
			Port:      databasePort,
			Scheduler: "wlc",
			Interval:  "0.5",
			Check:     "reader",
			Servers:   addresses(v.Databases),
			Allow:     v.insiders(),
		},
	)
}

// hasSender reports whether a request of client_check can cross the network: from a second
// director, or between two servers.
func (r *recipe) hasSender() bool { return len(r.Directors) > 1 || len(r.Web) > 1 }

func addresses(machines []site.Machine) []netip.Addr {
	var all []netip.Addr
	for _, m := range machines {
		all = append(all, m.Address)
	}
	return all
}

// Facts returns what the survey has found on a machine.
func (r *recipe) Facts(m site.Machine) survey.Facts { return r.facts[m.Name] }

// Priority returns a director's VRRP priority. The first in site.conf holds the VIPs.
func (r *recipe) Priority(m site.Machine) int {
	i := slices.IndexFunc(r.Directors, func(d site.Machine) bool { return d.Name == m.Name })
	if i == 0 {
		return 150
	}
	return 101 - i
}

func (r *recipe) directors() plan.Plan {
	secrets := "ls /etc/drover/sync.key"
	if len(r.Databases) > 0 {
		secrets += " /etc/drover/mariadb-check.secret"
	}

	phase := plan.Phase{Title: "Start the directors", Rolling: r.applied, Undoable: r.undoable}

	// A new director may take the VIPs at once, so the old ones first get their side of connection sync.
	for _, m := range append(only(r.Directors, r.isOld), only(r.Directors, r.isNew)...) {
		phase.Tasks = append(phase.Tasks, on(m,
			plan.Task{Title: "wait for the cluster's secrets", Check: true, Retry: settleTime, Script: secrets + "\n"},
			plan.Task{
				Title: "write keepalived.conf",
				File:  view{recipe: r, Self: m}.directorConfig(),
				Holds: "systemctl --quiet is-active drover",
			},
		)...)
	}

	return plan.Plan{phase}
}

func (v view) directorConfig() *plan.File {
	return &plan.File{
		Path:     directorFile,
		Content:  v.render("keepalived.conf"),
		Validate: `drover config check -f "$new"`,
		Then:     "systemctl enable drover\nsystemctl reload-or-restart drover\n",
		Gone:     "systemctl disable --now drover\n",
	}
}

// prepareDirectors opens what the web servers need before they change or join: port 443 for the authority and the
// redirect, and the database for new addresses. It closes nothing, and adds no new server to a pool.
func (r *recipe) prepareDirectors() plan.Plan {
	if r.App == site.None {
		return nil
	}

	early := *r
	done := "[ ! -e " + plan.State + "/pending" + directorFile + " ]\n"
	early.Web = only(r.Web, r.isOld)
	early.HTTPS = cmp.Or(r.HTTPS, r.former.HTTPS)

	expect := func(format string, value any) {
		done += shell.Quote("grep", "-qwF", fmt.Sprintf(format, value), directorFile) + "\n"
	}
	for _, m := range r.Databases {
		expect("real_server %v 3306", m.Address)
	}

	for _, vip := range []netip.Addr{r.VIP, r.VIP6} {
		if r.HTTPS != "" && vip.IsValid() {
			expect("virtual_server %v 443", vip)
		}
	}

	phase := plan.Phase{Title: "Prepare the directors", Rolling: true, Undoable: r.undoable}
	for _, m := range only(r.Directors, r.isOld) {
		file := view{recipe: &early, Self: m, Transition: true}.directorConfig()
		phase.Tasks = append(phase.Tasks, on(m, plan.Task{Title: "open the new services", Done: done, File: file})...)
	}

	return plan.Plan{phase}
}
