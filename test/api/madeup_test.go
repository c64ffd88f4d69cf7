package api_test

import (
	"flag"
	"maps"
	"math"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

var rounds = flag.Int("rounds", 8, "how many made-up requests each route gets")

// TestSlowMadeUp calls every route with values made up from the description: fitting ones first,
// then odd ones too. call judges the answers. A refused change must leave everything as it was.
func TestSlowMadeUp(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newSite(t)
	_, err := s.Ask(lab.V4) // a connection, for the routes that list them
	must.NoError(t, err)

	saved := get[object](s, root, "saveDataPath", nil)
	unanswered := maps.Clone(s.operations)
	for round := range *rounds {
		get[any](s, root, "restoreDataPath", saved) // the last round has deleted the service
		m := maker{s.description, rand.New(rand.NewPCG(1, uint64(round))), round}
		for _, o := range s.all() {
			in := m.value("", o.request())
			if fields, ok := in.(object); ok && len(fields) == 0 && round%7 != 0 {
				continue
			}
			if s.callWatched(o, in, saved) == 200 {
				delete(unanswered, o.Name)
			}
		}
	}

	t.Logf("of %d routes, these have only refused: %s", len(s.operations), slices.Sorted(maps.Keys(unanswered)))
}

// callWatched reports a refusal that changes something. The director also changes things by itself,
// so it must do so every time.
func (s *site) callWatched(o *operation, in any, saved object) (status int) {
	state := func() (all string) {
		for _, name := range []string{"saveDataPath", "listOverrides", "getConfigHistory"} {
			if o.Audited {
				_, body := s.call(root, name, nil)
				all += body
			}
		}

		return all
	}

	for range 10 {
		before := state()
		status, _ = s.call(root, o.Name, in)
		if status == 200 || state() == before {
			return status
		}
		get[any](s, root, "restoreDataPath", saved)
	}

	s.t.Errorf("%s %.80v is refused, but changes something", o.Name, in)
	return status
}

// A maker makes up values.
type maker struct {
	*description
	*rand.Rand
	round int
}

// odd values name no host but the lab's.
var odd = map[any][]any{
	"string": {
		"", " ", "x", "0", "-1", "%s", "a\nb\x00\x1b[2J", "<b>&\"'", "服务器", "{", strings.Repeat("a", 3000),
		"192.0.2.12", "192.0.2.12:80", "192.0.2.12:0", "[2001:db8::1]:80", "2001:db8::/32", "udp/192.0.2.101:53", "fwmark/1",
	},
	"integer": {0, 1, 2, -1, 255, 65535, 65536, math.MaxInt32, math.MaxUint32, math.MaxInt64, math.MinInt64},
	"number":  {0, -1, 0.5, 1e300},
	"boolean": {true, false},
	"wrong":   {nil, true, 1.5, "x", []any{nil}, object{"x": 1}},
}

// fitting has values for fields that the description has no example for.
var fitting = map[string]any{
	"real_server": "192.0.2.12", "virtual_server": "192.0.2.100:80", "vip": "192.0.2.100", "protocol": "tcp",
	"source": "203.0.113.9:1234", "destination": "192.0.2.100:80", "text": siteConfig,
	"seconds": object{"established": 60},
}

func (m maker) pick(from []any) any { return from[m.IntN(len(from))] }

// sometimes is never true in the first round.
func (m maker) sometimes(oneIn int) bool { return m.round > 0 && m.IntN(oneIn) == 0 }

func (m maker) value(name string, s *schema) any {
	if s.Ref != "" {
		s = m.Components.Schemas[path.Base(s.Ref)]
	}

	kind := s.Type
	if kinds, ok := kind.([]any); ok {
		kind = kinds[0]
	}

	switch known := slices.Concat(s.Enum, s.Examples); {
	case m.sometimes(25):
		return m.pick(odd["wrong"])
	case kind == "object" && s.Properties != nil:
		return m.object(s)
	case kind == "array" && s.Items != nil:
		return []any{m.value(name, s.Items), m.value(name, s.Items)}[:(m.round+1)%3]
	case odd[kind] != nil && m.sometimes(4):
		return m.pick(odd[kind])
	case len(known) > 0:
		return m.pick(known)
	case s.Format == "date-time":
		return "2100-01-01T00:00:00Z"
	case fitting[name] != nil:
		return fitting[name]
	}

	return map[any]any{"string": "x", "integer": 1, "number": 1, "boolean": true}[kind]
}

func (m maker) object(s *schema) object {
	fields := object{}
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		if slices.Contains(s.Required, name) && !m.sometimes(25) || m.sometimes(3) {
			fields[name] = m.value(name, s.Properties[name])
		}
	}

	return fields
}
