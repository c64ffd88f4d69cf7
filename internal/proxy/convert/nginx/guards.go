package nginx

import (
	"net/netip"
	"strings"
	"time"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// noLimit stands for client_max_body_size 0 in a location of a server that has a limit.
const noLimit = 1 << 40

// access translates allow and deny lines, of which the first match counts. It returns false if one is malformed.
func access(list []*directive, g *model.Guards) bool {
	var allowed, denied netipx.IPSetBuilder
	denyRest := false
	for i := len(list) - 1; i >= 0; i-- { // backwards, so that an earlier line overrides
		d := list[i]
		d.Translate()

		network, ok := convert.Network(strings.Replace(d.arg(0), "unix:", "0.0.0.0", 1)) // the address of a Unix socket's clients
		switch {
		case d.arg(0) == "all":
			allowed = netipx.IPSetBuilder{}
			denied = netipx.IPSetBuilder{}
			denyRest = d.name == "deny"
		case !ok:
			d.Close("%q: expected an address, a network or all", d.arg(0))
			return false
		case d.name == "allow":
			allowed.AddPrefix(network)
			denied.RemovePrefix(network)
		default:
			denied.AddPrefix(network)
			allowed.RemovePrefix(network)
		}
	}

	if !denyRest {
		g.Deny = prefixes(&denied)
	} else {
		g.Allow = prefixes(&allowed)
		if g.Allow == nil {
			g.Deny = convert.Everyone
		}
	}

	return true
}

func prefixes(b *netipx.IPSetBuilder) []netip.Prefix {
	set, _ := b.IPSet() // all its prefixes are valid
	return append([]netip.Prefix(nil), set.Prefixes()...)
}

// except returns all addresses but some.
func except(networks []netip.Prefix) []netip.Prefix {
	var b netipx.IPSetBuilder
	for _, n := range networks {
		b.AddPrefix(n)
	}
	b.Complement()
	return prefixes(&b)
}

// readZone reads a limit_req_zone or a limit_conn_zone.
func (im *importer) readZone(d *directive) {
	rate := model.Limit{Per: time.Second}
	for _, arg := range d.args {
		if rest, ok := strings.CutPrefix(arg, "zone="); ok {
			rate.Zone, _, _ = strings.Cut(rest, ":")
		} else if rest, ok := strings.CutPrefix(arg, "rate="); ok {
			count, unit, _ := strings.Cut(rest, "r/")
			rate.Requests, _ = number(count, 1, 1_000_000)
			if unit == "m" {
				rate.Per = time.Minute
			}
		}
	}

	switch byClient := variables[variableName(d.arg(0))] == "{client_ip}"; {
	case byClient && d.name == "limit_conn_zone":
		im.perClient[rate.Zone] = true
	case rate.Requests > 0:
		im.zones[rate.Zone] = zone{d.arg(0), rate}
	default:
		d.Ignore("a zone counts only where it is used")
		return
	}

	d.Translate()
}

// A clientLimit is the smallest limit_conn of a block.
type clientLimit struct {
	most int
	zone string
}

// otherGuard translates limit_conn as far as Drover can, and closes a block for the guards that it lacks.
func (im *importer) otherGuard(s *settings, d *directive) {
	most, err := number(d.arg(1), 1, 65535)
	if d.name == "limit_conn" && err == nil && im.perClient[d.arg(0)] && !s.inLocation {
		if s.perClient.most == 0 || most < s.perClient.most {
			s.perClient = clientLimit{most, d.arg(0)}
		}
		d.Note("Drover answers 429 above the limit")
	} else {
		s.guards[d.name] = d.arg(0) != "off" || d.name == "limit_conn"
		if s.guards[d.name] {
			d.Close("Drover lacks this guard")
		}
	}
}
