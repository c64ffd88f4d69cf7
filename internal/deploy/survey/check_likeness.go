package survey

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

// Drift is the Check of a difference between web servers about which the site's file says nothing.
const Drift = "drift"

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
