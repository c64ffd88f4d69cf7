package route

import (
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func networks(prefix string) []netip.Prefix { return []netip.Prefix{netip.MustParsePrefix(prefix)} }

func TestAllowAndDeny(t *testing.T) {
	client := networks("198.51.100.9/32")
	for _, c := range []struct {
		name, client string
		site, rule   model.Guards
		refused      bool
	}{
		{"denied", "198.51.100.9:1", model.Guards{Deny: client}, model.Guards{}, true},
		{"not denied", "198.51.100.8:1", model.Guards{Deny: client}, model.Guards{}, false},
		{"deny wins", "198.51.100.9:1", model.Guards{Allow: client, Deny: client}, model.Guards{}, true},
		{"a rule can't open a closed site", "198.51.100.9:1", office, model.Guards{Allow: client}, true},
		{"a mapped network", "198.51.100.9:1", model.Guards{Deny: networks("::ffff:198.51.100.0/120")}, model.Guards{}, true},
		{"a neighbour in IPv6", "[2001:db8::2]:1", model.Guards{Allow: networks("2001:db8::1/128")}, model.Guards{}, true},
		{"a zone", "[fe80::1%eth0]:1", model.Guards{Deny: networks("fe80::/10")}, model.Guards{}, true},
	} {
		r := get("/")
		r.Client = netip.MustParseAddrPort(c.client)
		if got := compile(t, model.Site{Guards: c.site, Rules: []model.Rule{{Guards: c.rule}}}).Lookup(r).Forbidden; got != c.refused {
			t.Errorf("%s: refused is %t", c.name, got)
		}
	}
}

func TestBodyLimitRisesOnlyForCertain(t *testing.T) {
	table := compile(t, model.Site{Guards: model.Guards{MaxBody: 10}, Rules: []model.Rule{
		{When: paths("/up/*"), Guards: model.Guards{MaxBody: 100}}, {When: paths("/*"), Guards: office},
	}})
	for path, want := range map[string]int64{"/x": 10, "/up": 10, "/up/x": 100, "/up/x.php/y": 100, "/up/x;y": 10} {
		if got := table.Lookup(get(path)).MaxBody; got != want {
			t.Errorf("%s: got %d, want %d", path, got, want)
		}
	}
}
