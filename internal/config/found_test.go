package config_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/test/must"
)

const discoverPool = `virtual_server 192.0.2.100 80 {
    lb_algo rr
    lb_kind %s
    protocol TCP
    slow_start 20
    quorum 2
    %s
}
`

func discoverFile(method, servers, block string) string {
	return fmt.Sprintf(discoverPool, method, servers) + "drover {\ndiscover web {\n" + block + "\n}\n}\n"
}

func webAt(addresses ...string) map[string][]config.Found {
	found := map[string][]config.Found{}
	for _, a := range addresses {
		found["web"] = append(found["web"], config.Found{Addr: netip.AddrPortFrom(netip.MustParseAddr(a), 0)})
	}
	return found
}

func describeServers(c *config.Config) (lines []string) {
	for _, rs := range c.VirtualServers[0].RealServers {
		line := fmt.Sprintf("%s weight %d slow %v found %q", rs.Name, rs.Destination.Weight, rs.SlowStart, rs.Found)
		for _, check := range rs.Checks {
			line += fmt.Sprintf(" check %s down %t warmup %v", check.Addr, check.StartDown, check.Warmup)
		}
		lines = append(lines, line)
	}

	return lines
}

const webBlock = "service 192.0.2.100 80\nnetwork 198.51.100.0/24\n"

func TestWithFound(t *testing.T) {
	c, findings := configtest.Load(t, discoverFile("NAT", "real_server 198.51.100.1 80 {\nweight 9\n}",
		webBlock+"real_server 8080 {\nweight 3\nTCP_CHECK {\nconnect_port 81\n}\n}"), parts.All()...)
	if findings != nil {
		t.Fatal(findings)
	}

	want := []string{
		`[198.51.100.1]:tcp:80 weight 9 slow 20s found ""`,
		`[198.51.100.2]:tcp:8080 weight 3 slow 20s found "web" check 198.51.100.2:81 down true warmup 1s`,
		`[198.51.100.3]:tcp:8080 weight 3 slow 20s found "web" check 198.51.100.3:81 down true warmup 1s`,
	}

	all := c.WithFound(webAt("198.51.100.1", "198.51.100.2", "198.51.100.3", "2001:db8::4"))
	if diff := cmp.Diff(want, describeServers(all)); diff != "" {
		t.Errorf("servers (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(want[:1], describeServers(c)); diff != "" {
		t.Errorf("the file's servers (-want +got):\n%s", diff)
	}
}

func TestTemplateOnlyInNamedService(t *testing.T) {
	const others = "virtual_server_group g { 192.0.2.101 80 }\nvirtual_server group g { lb_kind DR }\nvirtual_server fwmark 7 { lb_kind DR }\n"
	for service, want := range map[string]string{"192.0.2.100 80": "[192.0.2.100]:tcp:80", "group g": "[g]", "fwmark 7": "FWM 7"} {
		c, _ := configtest.Load(t, discoverFile("DR", "", "service "+service+"\nnetwork 198.51.100.0/24\nreal_server 80 { TCP_CHECK { } }")+others, parts.All()...)
		if all := c.VirtualServers; len(all) != 1 || !strings.HasPrefix(all[0].Name, want) { // the others are empty, so they are dropped
			t.Errorf("%s: got %+v, want only %s", service, all, want)
		}
	}
}

// A found server must be what the same block in the file would be, and the effective file must say so.
func TestEffectiveFileLoadsAlike(t *testing.T) {
	c, findings := configtest.Load(t, "$W=4\n"+discoverFile("DR", "", webBlock+
		"real_server { weight $W\ncheck_via vip\nHTTP_GET { warmup 1\nurl { path \"/a  b\" } } }"), parts.All()...)
	if findings != nil || c.VirtualServers[0].Quorum != 2 {
		t.Fatalf("an empty pool with a discover block: findings %q, virtual servers %+v", findings, c.VirtualServers)
	}

	all := c.WithFound(webAt("198.51.100.2", "198.51.100.3"))
	statements, _, _ := syntax.Read(c.File, syntax.Options{})
	var text strings.Builder
	must.NoError(t, all.WriteEffective(&text, statements))

	again, findings := configtest.Load(t, text.String(), parts.All()...)
	if findings != nil || len(again.VirtualServers[0].RealServers) != 2 || !strings.Contains(text.String(), "real_server 198.51.100.3 80 { # found by discover web\n") {
		t.Fatalf("findings %q in\n%s", findings, &text)
	}

	for i, want := range again.VirtualServers[0].RealServers {
		got := all.VirtualServers[0].RealServers[i]
		if got.Destination != want.Destination || got.ViaMark != want.ViaMark || got.Checks[0].Key() != want.Checks[0].Key() {
			t.Errorf("found server:\n%+v\nin the file:\n%+v", got, want)
		}
	}
}

func TestFoundPortsAndWeights(t *testing.T) {
	c, findings := configtest.Load(t, discoverFile("NAT", "real_server 198.51.100.1 80 {\nweight 9\n}", webBlock+
		"file /etc/drover/web.json\nreal_server {\nweight 3\nTCP_CHECK {\n}\nTCP_CHECK {\nconnect_port 80\n}\n}"), parts.All()...)
	if findings != nil {
		t.Fatal(findings)
	}

	at := netip.MustParseAddrPort
	all := c.WithFound(map[string][]config.Found{"web": {
		{Addr: at("198.51.100.1:80")}, {Addr: at("198.51.100.1:81"), HasWeight: true}, {Addr: at("198.51.100.2:0")}, {Addr: at("198.51.100.2:80")},
	}})

	want := []string{
		`[198.51.100.1]:tcp:80 weight 9 slow 20s found ""`,
		`[198.51.100.1]:tcp:81 weight 0 slow 20s found "web" check 198.51.100.1:81 down true warmup 250ms check 198.51.100.1:80 down true warmup 250ms`,
		`[198.51.100.2]:tcp:80 weight 3 slow 20s found "web" check 198.51.100.2:80 down true warmup 250ms check 198.51.100.2:80 down true warmup 250ms`,
	}

	if diff := cmp.Diff(want, describeServers(all)); diff != "" {
		t.Errorf("servers (-want +got):\n%s", diff)
	}

	statements, _, _ := syntax.Read(c.File, syntax.Options{})
	var text strings.Builder
	must.NoError(t, all.WriteEffective(&text, statements))
	if again, _ := configtest.Load(t, text.String(), parts.All()...); !strings.HasPrefix(describeServers(again)[1], "[198.51.100.1]:tcp:81 weight 0 ") {
		t.Errorf("the effective file lacks the port or the weight:\n%s", &text)
	}
}

func TestLeavingServerHidesNoOther(t *testing.T) {
	c, _ := configtest.Load(t, discoverFile("DR", "", webBlock+"real_server { TCP_CHECK { } }"), parts.All()...)
	found := webAt("198.51.100.2", "198.51.100.3", "198.51.100.3")
	found["web"][0].Leaving = true
	found["web"][1].Leaving = true

	got := ""
	for _, rs := range c.WithFound(found).VirtualServers[0].RealServers {
		got += fmt.Sprintf("%v %t, ", rs.Listed.Addr(), rs.Leaving)
	}

	if want := "198.51.100.3 false, 198.51.100.2 true, "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
