package survey

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

// Drift is the Check of a difference between web servers about which the site's file says nothing.
const Drift = "drift"

// sameRelease stops a new web or database server with another Debian than the site's. After a failover to the newer
// MariaDB, the older replicas could not follow. A machine that is in the site may differ, as during an upgrade of Debian.
func (c *checker) sameRelease() {
	runsApp := func(m site.Machine) bool { return m.Has(site.Web) || m.Has(site.Database) }
	if c.Begun || !runsApp(c.Machine) || c.site.App == site.None {
		return
	}

	servers := slices.DeleteFunc(slices.Clone(c.site.Machines), func(m site.Machine) bool { return !runsApp(m) })
	model := servers[max(0, slices.IndexFunc(servers, func(m site.Machine) bool { return c.all[m.Name].Begun }))]

	if theirs := c.all[model.Name]; theirs.System == c.System && theirs.Release != c.Release {
		c.stop(Untested, "it runs Debian %s, and %s runs %s, so their PHP and MariaDB would differ. Install Debian %[3]s. "+
			"To try anyway, pass --untested", c.Release, model.Name, theirs.Release)
	}
}

// likeness names the modules and settings that this server has, and another lacks. It leaves their
// values out, because one may be a password.
func (c *checker) likeness() {
	if !c.Has(site.Web) || c.Applied == nil || c.site.App == site.None {
		return
	}

	for _, other := range c.site.With(site.Web) {
		var names []string
		for _, line := range c.Profile {
			if _, found := slices.BinarySearch(c.all[other.Name].Profile, line); found {
				continue
			}

			name, value, _ := strings.Cut(line, "=")
			if strings.HasSuffix(name, "extension") {
				name = value
			}

			if _, overridden := c.site.PHP[name]; !overridden {
				names = append(names, name)
			}
		}

		if len(names) > 0 && c.all[other.Name].Applied != nil {
			c.note(Drift, "it differs from %s in: %s. Unless the plan repairs that, undo it by hand, or add install and php lines.",
				other.Name, strings.Join(names, ", "))
			return
		}
	}
}
