package nginx

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

const clientIP = "{client_ip}"

// A zone is a limit_req_zone.
type zone struct {
	key  string
	rate model.Limit
}

// A limit is a limit_req line. Its key is the client's address, or a map that gives that or nothing.
type limit struct {
	*model.Limit // lines that say the same share it
	key          model.Template
}

// limits translates the limit_req lines of the scope's location. It returns false if Drover can't enforce them.
func (sv *server) limits(s *scope) (list []limit, ok bool) {
	set := &s.at.settings
	for _, d := range set.lists["limit_req"] {
		var z zone
		burst := 0
		undelayed := 0
		for _, arg := range d.args {
			switch key, value, _ := strings.Cut(arg, "="); key {
			case "zone":
				z = sv.zones[value]
			case "burst":
				burst, _ = number(value, 0, 1_000_000)
			case "nodelay":
				undelayed = 1_000_000
			case "delay":
				undelayed, _ = number(value, 0, 1_000_000)
			}
		}

		key, err := s.expand(z.key)
		if err != nil || !s.isClientOrEmpty(key) || sv.movesPaths && s.dependsOnURI(key) {
			d.Close("expected a zone in this file whose key is the client's address, or a map to that or to nothing")
			return nil, false
		}

		if slices.ContainsFunc(list, func(l limit) bool { return !s.exclude(l.key, key) }) {
			d.Close("Drover has one limit in a block, and a request could count for two")
			return nil, false
		}

		undelayed = min(undelayed, burst)
		z.rate.Burst = undelayed + 1
		z.rate.Once = true
		z.rate.Queue = burst - undelayed
		if sv.rates[z.rate] == nil {
			sv.rates[z.rate] = &z.rate
		}

		list = append(list, limit{sv.rates[z.rate], s.need(key)})
		if set.use("limit_req_status").arg(0) != "429" {
			d.Note("Drover answers 429 above the limit")
		}

		d.Translate()
	}

	return list, true
}

func (t *tables) isClientOrEmpty(key model.Template) bool {
	values := t.values(key)
	return slices.Contains(values, clientIP) &&
		!slices.ContainsFunc(values, func(v model.Template) bool { return v != "" && v != clientIP })
}

// dependsOnURI reports whether a key could differ between the choice of a rule and the end of a
// rewrite, where nginx counts.
func (t *tables) dependsOnURI(key model.Template) bool {
	return t.moves(key) ||
		slices.ContainsFunc(t.named(key), func(m *table) bool { return t.dependsOnURI(texts(m.Map)) })
}

// exclude reports whether one of two keys is always empty: they are maps with the same lines, of
// which none gives both a value.
func (t *tables) exclude(a, b model.Template) bool {
	x, y := t.only(a), t.only(b)
	if x == nil || y == nil || x.Of != y.Of {
		return false
	}
	if x.Default != "" && y.Default != "" {
		return false
	}

	return slices.EqualFunc(x.Cases, y.Cases, func(c, d model.Case) bool {
		same := c.Pattern == d.Pattern &&
			c.Regex == d.Regex &&
			c.IgnoreCase == d.IgnoreCase &&
			slices.Equal(c.Networks, d.Networks)
		return same && (c.Value == "" || d.Value == "")
	})
}

// limited returns a rule for each limit, and one for the requests whose keys are all empty, which nginx does not count.
func limited(r model.Rule, limits []limit) (rules []model.Rule) {
	for _, l := range limits {
		own := r
		own.Guards.Limit = l.Limit

		if l.key == clientIP {
			return []model.Rule{own}
		}

		own.When = append([]model.Condition{{On: model.Value, Name: string(l.key)}}, r.When...)
		rules = append(rules, own)
	}

	return append(rules, r)
}
