package route

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// yields reports whether an earlier rule takes a request that r may match. If r matches the Host header only without
// its port or in lower case, the earlier rules get that reading too, as they get the reading of the path.
func (r *rule) yields(v *view, path string) bool {
	if anyHolds(r.earlier, *v, path) {
		return true
	}
	if r.acceptsHost(v.Host) {
		return false
	}

	readings := []string{v.host, strings.ToLower(v.Host)}
	readings = slices.DeleteFunc(readings, func(host string) bool { return !r.acceptsHost(host) })

	for _, host := range readings {
		other := *v
		other.Request = new(*v.Request)
		other.Host = host

		if !anyHolds(r.earlier, other, path) {
			return false
		}
	}

	return len(readings) > 0
}

// acceptsHost reports whether a Host header has each value that the rule demands.
func (r *rule) acceptsHost(host string) bool {
	for i := range r.when {
		c := &r.when[i]
		if c.on == model.Header && c.name == "Host" && !c.not && !c.accepts(host) {
			return false
		}
	}

	return true
}

func anyHolds(rules []rule, v view, path string) bool {
	v.path = path
	for i := range rules {
		if rules[i].holds(&v) {
			return true
		}
	}

	return false
}
