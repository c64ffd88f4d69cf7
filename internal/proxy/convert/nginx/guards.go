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
		network, ok := convert.Network(d.arg(0))
		switch {
		case d.arg(0) == "all":
			allowed, denied, denyRest = netipx.IPSetBuilder{}, netipx.IPSetBuilder{}, d.name == "deny"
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
	} else if g.Allow = prefixes(&allowed); g.Allow == nil {
		g.Deny = convert.Everyone
	}
	return true
}

func prefixes(b *netipx.IPSetBuilder) []netip.Prefix {
	set, _ := b.IPSet() // all its prefixes are valid
	return append([]netip.Prefix(nil), set.Prefixes()...)
}

// A zone is a limit_req_zone.
type zone struct {
	*directive
	rate  *model.Limit // nil if the zone was refused
	users []*directive
}

func (im *importer) readZone(d *directive) {
	z := &zone{directive: d}
	for _, arg := range d.args {
		if rest, ok := strings.CutPrefix(arg, "zone="); ok {
			name, _, _ := strings.Cut(rest, ":")
			im.zones[name] = z
		} else if rest, ok := strings.CutPrefix(arg, "rate="); ok {
			count, unit, _ := strings.Cut(rest, "r/")
			if n, err := number(count, 1, 1_000_000); err == nil {
				z.rate = &model.Limit{Requests: n, Per: time.Second}
				if unit == "m" {
					z.rate.Per = time.Minute
				}
			}
		}
	}
	if key := d.arg(0); z.rate == nil || key != "$binary_remote_addr" && key != "$remote_addr" {
		z.rate = nil
		d.Refuse("expected the client's address as the key, and a rate such as 10r/s")
	}
	d.Translate()
}

// limit translates the limit_req lines of a block. Blocks of a server that say the same get the same pointer. It returns
// false if Drover can't enforce them.
func (sv *server) limit(s *settings, g *model.Guards) bool {
	for i, d := range s.lists["limit_req"] {
		var z *zone
		burst, delays := 0, true
		for _, arg := range d.args {
			switch key, value, _ := strings.Cut(arg, "="); key {
			case "zone":
				z = sv.zones[value]
			case "burst":
				burst, _ = number(value, 0, 1_000_000)
			case "nodelay":
				delays = false
			}
		}
		if z == nil || z.rate == nil || i > 0 {
			d.Close("Drover has one limit in a block, by the client's address, and needs its zone in this file")
			return false
		}
		limit := model.Limit{Requests: z.rate.Requests, Per: z.rate.Per, Burst: burst + 1}
		if sv.limits[z] == nil || *sv.limits[z] != limit {
			sv.limits[z] = &limit
		}
		g.Limit, z.users = sv.limits[z], append(z.users, d)
		sv.zoneOf[g.Limit] = z
		if delays && burst > 0 {
			d.Note("Drover passes a burst at once, and answers 429 above it")
		} else if s.limitStatus != "429" {
			d.Note("Drover answers 429 above the limit")
		}
		d.Translate()
	}
	return true
}

// closeSharedLimits forbids the rules that share a zone with other rules, unless all rules do. Each block of Drover counts
// by itself, so a client would get the rate several times.
func (sv *server) closeSharedLimits(rules []model.Rule) {
	uses, same := map[*zone]int{}, true
	for _, r := range rules {
		uses[sv.zoneOf[r.Guards.Limit]]++
		same = same && r.Guards.Limit == rules[0].Guards.Limit
	}
	for i, r := range rules {
		z := sv.zoneOf[r.Guards.Limit]
		if z != nil && (uses[z] > 1 && !same || sv.others[z]) {
			for _, d := range z.users {
				d.Close("several blocks share this zone, but each limit of Drover counts by itself: write one for each")
			}
			rules[i] = convert.Forbidden(r.At, r.When)
		}
	}
	for z := range uses {
		sv.others[z] = true
	}
}
