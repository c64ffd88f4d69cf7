package twin

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// A resource is an address, route or rule of a file.
type resource struct {
	kind    string // address, route or rule
	owner   string // its instance, or "" if it is static
	prefix  netip.Prefix
	key     string // in an observation
	value   string // what the observed value of a route or rule contains
	device  string
	gateway string
	noTrack bool
}

// resources returns a file's addresses, routes and rules.
func (f File) resources() []resource {
	var all []resource
	for _, path := range f {
		parts := strings.Split(path, within)
		if len(parts) < 2 {
			continue
		}

		words := strings.Fields(parts[len(parts)-1])
		r := resource{
			device:  option(words, "dev"),
			gateway: option(words, "via"),
			noTrack: slices.Contains(words, "no_track"),
		}

		if len(parts) > 2 {
			r.owner = strings.TrimPrefix(parts[0], "vrrp_instance ")
		}

		switch parts[len(parts)-2] {
		case "virtual_ipaddress", "virtual_ipaddress_excluded", "static_ipaddress":
			r.kind = "address"
			r.prefix = parsePrefix(words[0])
			r.device = cmp.Or(r.device, f.instance(r.owner).value("interface"))
			r.key = "address " + r.prefix.String()
		case "virtual_routes", "static_routes":
			r.readRoute(words)
		case "virtual_rules", "static_rules":
			r.kind = "rule"
			r.prefix = parsePrefix(option(words, "from"))
			r.key = "rule from " + r.prefix.String()
			r.value = "table " + option(words, "table") + " priority " + option(words, "priority")
		default:
			continue
		}

		all = append(all, r)
	}

	return all
}

func (r *resource) readRoute(words []string) {
	to := words[0]
	r.value = fmt.Sprintf("type 1 via %s dev %s metric %s",
		cmp.Or(r.gateway, "<nil>"), r.device, option(words, "metric"))
	switch {
	case to == "blackhole":
		to = words[1]
		r.value = "type 6 "
	case to == "default" && strings.Contains(r.gateway, ":"):
		to = "::/0"
	case to == "default":
		to = "0.0.0.0/0"
	}

	r.kind = "route"
	r.prefix = parsePrefix(to)
	r.key = fmt.Sprintf("route %s table %s", r.prefix, cmp.Or(option(words, "table"), "254"))
}

// option returns the word after a keyword, or "".
func option(words []string, keyword string) string {
	if i := slices.Index(words, keyword); i >= 0 && i+1 < len(words) {
		return words[i+1]
	}
	return ""
}

// parsePrefix takes an address without a length for a single host. It panics if a scenario has a typo.
func parsePrefix(text string) netip.Prefix {
	if addr, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(addr, addr.BitLen())
	}
	return netip.MustParsePrefix(text)
}

// explains reports whether a difference is about the resource: for an address, also about its moves
// or its subnet's route.
func (r resource) explains(d difference) bool {
	return d.key == r.key ||
		r.kind == "address" && (d.key == "moves "+r.prefix.Addr().String() || d.key == subnetKey(r.prefix))
}

func subnetKey(p netip.Prefix) string { return fmt.Sprintf("subnet %s table 254", p.Masked()) }

// matches reports whether one of the values that a host shows under the resource's key is the resource.
func (r resource) matches(o observation, value string) bool {
	if r.kind != "address" {
		return value != "" && strings.Contains(value, r.value)
	}
	device := option(strings.Fields(value), "dev")
	return device == r.device || strings.HasSuffix(o["vmac "+device], " on "+r.device)
}

// isOn reports whether a host has the resource.
func (r resource) isOn(o observation) bool {
	return slices.ContainsFunc(values(o[r.key]), func(value string) bool { return r.matches(o, value) })
}

// values splits what observation.add has joined.
func values(joined string) []string {
	if joined == "" {
		return nil
	}
	return strings.Split(joined, ", ")
}

// fits reports whether the kernel of a host would accept the resource.
func (r resource) fits(o observation) bool {
	link := o["link "+r.device]
	switch {
	case r.device == "":
		return true
	case r.kind == "address":
		return link != ""
	case link == "" || link == "down":
		return false
	case r.gateway == "":
		return true
	}

	network := networks4[r.device]
	if r.prefix.Addr().Is6() {
		network = networks6[r.device]
	}

	return strings.Contains(o[subnetKey(parsePrefix(r.gateway+network.length))], " dev "+r.device+" ")
}

// isHitBy reports whether a step can have deleted the resource, or kept it from being added.
func (r resource) isHitBy(step Step) bool {
	line := step.Line
	switch {
	case !strings.HasPrefix(line, "ip "):
		return false
	case strings.HasPrefix(line, "ip address flush to "):
		return r.kind == "address" && strings.HasSuffix(line, " "+r.prefix.Addr().String())
	case strings.Contains(line, " rule del "):
		return r.kind == "rule" && strings.Contains(line, " "+r.prefix.String()+" ")
	case strings.Contains(line, " route del "):
		return r.kind == "route" &&
			(strings.Contains(line, " "+r.prefix.String()+" ") || r.prefix.Bits() == 0 && strings.Contains(line, " default "))
	case strings.HasPrefix(line, "ip address del "):
		return r.prefix.Addr().Is4() && strings.HasSuffix(line, " dev "+r.device)
	}

	return line == "ip link del "+r.device || line == "ip link set "+r.device+" down"
}
