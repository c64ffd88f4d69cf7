package survey

import (
	"fmt"
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

// A Finding is something about a machine that the user has to know before deploy starts.
type Finding struct {
	Machine string `json:"machine,omitempty"`
	Check   string `json:"check"` // system, untested, kernel, segment, vip, ports, disk, clock, ...
	Text    string `json:"text"`
	Stops   bool   `json:"stops"` // deploy does not start

	Warns bool     `json:"warns,omitempty"` // the run ends a protection, or drops a change
	Files []string `json:"files,omitempty"` // the files that Text is about
}

func (f Finding) String() string {
	if f.Machine == "" {
		return f.Text
	}
	return f.Machine + ": " + f.Text
}

// Untested is the Check of a system that has apt, but is not one that deploy is tested on.
const Untested = "untested"

const (
	// The free space for the packages, an empty database and etcd; and for a new Drover on a machine that has them.
	needDisk, needDiskLater = 1500 << 20, 400 << 20
)

// A checker collects the findings of one machine.
type checker struct {
	site.Machine
	Facts
	site  site.Site
	all   Machines
	found []Finding
}

func (c *checker) stop(check, format string, args ...any) {
	c.found = append(c.found, Finding{Machine: c.Name, Check: check, Text: fmt.Sprintf(format, args...), Stops: true})
}

func (c *checker) note(check, format string, args ...any) {
	c.found = append(c.found, Finding{Machine: c.Name, Check: check, Text: fmt.Sprintf(format, args...)})
}

// Check returns what stands in the way of the site, and what the user should know. The machines must have names.
func Check(s site.Site, all Machines) (found []Finding) {
	for _, m := range s.Machines {
		c := &checker{Machine: m, Facts: all[m.Name], site: s, all: all}
		if c.system() {
			c.kernel()
			c.segment()
			c.vips()
			c.ports()
			c.firewall()
			c.disk()
			c.clock()
			c.zone()
			c.ipv6()
			c.likeness()
		}

		found = append(found, c.found...)
	}

	return append(found, checkVIPs(s, all)...)
}

// system reports whether the other checks make sense.
func (c *checker) system() bool {
	name := c.System + " " + c.Release
	switch {
	case !c.Apt:
		c.stop("system", "%s has no apt. There deploy will not install Drover or packages, nor set up web servers and "+
			"databases. Install Drover's .rpm, and follow docs/guide/lamp.md.", name)
	case !c.Systemd:
		c.stop("system", "systemd is not running. Without it deploy will not start services. Follow docs/guide/lamp.md.")
	case len(c.Addresses) == 0:
		c.stop("system", "the program ip is missing: apt-get install iproute2")
	case c.System != "debian" || c.Release != "12" && c.Release != "13":
		c.stop(Untested, "deploy is tested on Debian 12 and 13, not on %s. It will not adapt the names of packages or "+
			"their paths. To try anyway: drover deploy apply --untested", name)
		return true
	default:
		c.sameRelease()
		return true
	}

	return false
}

func (c *checker) kernel() {
	var major, minor int
	_, _ = fmt.Sscanf(c.Kernel, "%d.%d", &major, &minor)

	switch version := []int{major, minor}; {
	case slices.Compare(version, []int{4, 18}) < 0:
		c.stop("kernel", "Drover needs Linux 4.18 or later, not %s.", c.Kernel)
	case slices.Compare(version, []int{6, 1}) < 0 && c.Has(site.Director):
		c.note("kernel", "on Linux %s the director may forward with ip_vs. BPF needs 6.1.", c.Kernel)
	}
}

// ports looks for programs that are in the way. A web server or a database that deploy would install is not.
func (c *checker) ports() {
	drover := []string{"drover"}
	allowed := map[uint16][]string{7420: drover, 7421: drover, 8850: drover}
	if c.Has(site.Director) {
		allowed[8443] = drover
		allowed[8851] = drover
	}

	if c.Has(site.Web) && c.site.App != site.None {
		allowed[80] = []string{"apache2", "drover"}
		if c.site.WebServer == site.Nginx || c.site.WebServer == site.Drover {
			allowed[80] = []string{c.site.WebServer, "drover"}
		}

		if c.site.HTTPS != "" {
			allowed[443] = drover
			allowed[7443] = drover
		}
	}

	if c.site.SendsMail(c.Machine) {
		allowed[25] = []string{"msmtpd"}
	}

	if c.Has(site.Database) {
		allowed[3306] = []string{"mariadbd", "mysqld"}
		allowed[3307] = allowed[3306]
	}

	for _, port := range slices.Sorted(maps.Keys(allowed)) {
		isInTheWay := func(l Listener) bool { return l.Port == port && !slices.Contains(allowed[port], l.Program) }
		if i := slices.IndexFunc(c.Listeners, isInTheWay); i >= 0 {
			c.stop("ports", "%q listens on TCP port %d, which the site needs for %s. Stop it, or move it.",
				c.Listeners[i].Program, port, allowed[port][0])
		}
	}

	if c.Has(site.Director) && slices.Contains(c.Units, "keepalived") {
		c.stop("ports", "keepalived is running. To keep its services, see docs/guide/installing.md; or stop it.")
	}

	for _, firewall := range []string{"firewalld", "nftables", "ufw"} {
		if !c.Begun && slices.Contains(c.Units, firewall) {
			c.note("ports", "%s is active, and deploy will not change it. Allow all traffic between the machines.", firewall)
		}
	}
}

func (c *checker) disk() {
	need := int64(needDisk)
	if c.Begun || !c.Has(site.Web) && !c.Has(site.Database) {
		need = needDiskLater
	}
	if c.FreeDisk < need {
		c.stop("disk", "/var/lib has %d MiB free, and needs %d.", c.FreeDisk>>20, need>>20)
	}
}
