package zoneconf

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configtest"
)

const zoneSite = "site east {\naddress 192.0.2.100 2001:db8::100\nTCP_CHECK {\nconnect_port 80\n}\n}\n"

// zoneFile returns a file with a good zone, and more lines in it.
func zoneFile(more string) string {
	return "drover {\ndns_zone Sites.Example.com. {\nlisten 192.0.2.53\nnameserver ns1.example.com\n" + zoneSite + "name www {\nsite east\n}\n" + more + "\n}\n}\n"
}

func TestZoneDefaults(t *testing.T) {
	t.Parallel()

	c, reasons := configtest.Load(t, "virtual_server 192.0.2.100 80 {\nlb_algo rr\nlb_kind DR\nprotocol TCP\nreal_server 192.0.2.11 80 { }\n}\n"+
		zoneFile("name @ {\npolicy failover\nsite east\n}\nname a.sites.example.com {\nsite east weight 3\n}"), Part)
	z := Of(c)
	if z == nil || len(reasons) > 0 {
		t.Fatal(reasons)
	}

	got := []any{z.Name, z.Listen[0].String(), z.TTL, z.RateLimit, z.OwnPools[netip.MustParseAddrPort("192.0.2.100:80")], len(z.OwnPools)}
	for _, check := range z.Sites[0].Checks {
		got = append(got, check.Addr.String(), check.Delay, check.Warmup)
	}

	want := []any{
		"sites.example.com", "192.0.2.53:53", 30 * time.Second, 200, "[192.0.2.100]:tcp:80", 1,
		"192.0.2.100:80", 5 * time.Second, time.Duration(0), "[2001:db8::100]:80", 5 * time.Second, time.Duration(0),
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	configtest.Shows(t, c, "DNS zone sites.example.com listener 192.0.2.53:53 name server ns1.example.com TTL 30 s rate limit 200 site east address 192.0.2.100")
	configtest.Shows(t, c, "name www.sites.example.com policy weight sites east:1 name sites.example.com policy failover sites east name")

	names := []*ZoneName{
		{Name: "www.sites.example.com", Sites: []SiteShare{{0, 1}}},
		{Name: "sites.example.com", Failover: true, Sites: []SiteShare{{0, 1}}},
		{Name: "a.sites.example.com", Sites: []SiteShare{{0, 3}}},
	}

	if diff := cmp.Diff(names, z.Names); diff != "" {
		t.Errorf("names (-want +got):\n%s", diff)
	}

	c, _ = configtest.Load(t, zoneFile("ttl 1min"), Part)
	configtest.Shows(t, c, "TTL 60 s")
}

// TestSiteChecks: a check runs once for each address that it can reach, or once if it has an address of its own.
func TestSiteChecks(t *testing.T) {
	t.Parallel()

	for lines, want := range map[string]string{
		"bindto 2001:db8::1": "[2001:db8::100]:80", "connect_ip 192.0.2.9": "192.0.2.9:80", "connect_ip 2001:db8::9\nbindto 2001:db8::1": "[2001:db8::9]:80",
	} {
		c, reasons := configtest.Load(t, strings.Replace(zoneFile(""), "connect_port", lines+"\nconnect_port", 1), Part)
		checks := Of(c).Sites[0].Checks
		if reasons != nil || len(checks) != 1 || checks[0].Addr.String() != want {
			t.Errorf("%q: got %v and %q, want one check of %s", lines, checks, reasons, want)
		}
	}
}

// TestZoneMistakes: each mistake has one finding, and leaves the good site and name alone.
func TestZoneMistakes(t *testing.T) {
	t.Parallel()

	west := func(lines string) string { return "site west {\n" + lines + "\n}" }
	const ping = "address 198.51.100.100\nPING_CHECK {\n}\n"
	for _, row := range []struct {
		name, lines, want string
		leftOut           int
	}{
		{"a wildcard", "listen 0.0.0.0", "expected the IP address of one host", 1},
		{"port 0", "listen 192.0.2.54 0", "expected a number from 1 to 65535", 1},
		{"no glue", "nameserver ns.sites.example.com", "expected its addresses", 1},
		{"foreign glue", "nameserver ns2 192.0.2.54", "is outside the zone", 1},
		{"an address for a name", "nameserver 192.0.2.54", "expected the server's name", 1},
		{"a relative path", west(ping + "disable_file west.disabled"), "expected one absolute path", 1},
		{"a policy twice", "name a {\npolicy failover\npolicy weight\nsite east\n}", "given twice", 0},
		{"a fraction", "ttl 1.5", "expected whole seconds", 1},
		{"a site twice", zoneSite, "there is a block for east already", 1},
		{"no address", west("PING_CHECK {\n}"), "expected an address in it", 1},
		{"no check", west("address 198.51.100.100\ndisable_file /run/west"), "expected a check in it", 1},
		{"no port", west("address 198.51.100.100\nTCP_CHECK {\n}"), "expected connect_port in its TCP_CHECK", 1},
		{"check_via", west("address 198.51.100.100\nTCP_CHECK {\nconnect_port 80\ncheck_via vip\n}"), "are for real servers", 1},
		{"a bad network", west(ping + "network 192.0.2.0/33"), "expected a network", 1},
		{"a network twice", west(ping+"network 192.0.2.0/24") + "\nsite south {\n" + ping + "network 192.0.2.1/24\n}", "belongs to site west", 1},
		{"a wildcard name", "name * {\n}", "expected a domain name", 1},
		{"a long label", "name " + strings.Repeat("a", 64) + " {\n}", "expected a domain name", 1},
		{"another zone", "name www.example.org. {\n}", "is outside the zone", 1},
		{"a name twice", "name WWW {\n}", "there is a block for www.sites.example.com already", 1},
		{"no site", "name a {\n}", "expected a site in it", 1},
		{"an unknown site", "name a {\nsite east\nsite north\n}", "no such site", 1},
		{"a weight under failover", "name a {\npolicy failover\nsite east weight 2\n}", "has no effect", 0},
		{"no network", "name a {\npolicy network\nsite east\n}", "none of its sites has a network", 0},
		{"a second zone", "}\ndns_zone example.org {", "serves one zone", 1},
	} {
		t.Run(row.name, func(t *testing.T) {
			c, reasons := configtest.Load(t, zoneFile(row.lines), Part)
			if len(reasons) != 1 || !strings.Contains(reasons[0], row.want) || len(c.LeftOut) != row.leftOut {
				t.Errorf("got %q and %d left out, want %q and %d", reasons, len(c.LeftOut), row.want, row.leftOut)
			}

			z := Of(c)
			if z == nil || z.Sites[0].Name != "east" || z.Names[0].Name != "www.sites.example.com" {
				t.Errorf("the good items are gone: %+v", z)
			}
		})
	}
}

func TestZoneLeftOut(t *testing.T) {
	t.Parallel()

	for _, change := range [][2]string{{"listen 192.0.2.53", ""}, {"nameserver ns1.example.com", ""}, {"site east\n", "site east\npolicy failovr\n"}, {"site east\n", "site east\npolcy failover\n"}, {"Sites.", "a..b"}} {
		c, _ := configtest.Load(t, strings.Replace(zoneFile(""), change[0], change[1], 1), Part)
		if Of(c) != nil || len(c.LeftOut) == 0 {
			t.Errorf("%q: the zone is %v, and left out are %v", change, Of(c), c.LeftOut)
		}
	}
}

func TestZonePlanShowsOrder(t *testing.T) {
	t.Parallel()

	model := func(first, second string) config.Block {
		c, _ := configtest.Load(t, zoneFile(strings.Replace(zoneSite, "east", "west", 1)+"name db {\npolicy failover\nsite "+first+"\nsite "+second+"\n}"), Part)
		m, err := c.Model()
		if err != nil {
			t.Fatal(err)
		}
		return m
	}

	want := []string{"dns zone sites.example.com: name db.sites.example.com: sites east west becomes west east"}
	if diff := cmp.Diff(want, config.Differences(model("east", "west"), model("west", "east"))); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestZoneNamesThatCannotBeMeant(t *testing.T) {
	t.Parallel()

	for line, warnings := range map[string]int{
		"nameserver ns1": 1, "nameserver NS1.": 1, "nameserver ns1.Sites": 1, "nameserver ns1.sites.": 0, "nameserver ns1.example.net": 0,
		"name shop.sites": 1, "name sites": 1, "name shop.sites.example": 1, "name shop.example.com": 1,
		"name websites": 0, "name shop.east": 0, "name telecom": 0, "name shop.sites.sites.example.com": 0,
	} {
		if strings.HasPrefix(line, "name ") {
			line += " {\nsite east\n}"
		}

		c, reasons := configtest.Load(t, zoneFile(line), Part)
		if z := Of(c); len(reasons) != warnings || len(z.Names)+len(z.NameServers) != 3 {
			t.Errorf("%s: got %q, want %d warnings and the line in use", line, reasons, warnings)
		}
	}
}
