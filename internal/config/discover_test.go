package config

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/syntax"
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

func loadDiscover(t *testing.T, text string) (*Config, []string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "keepalived.conf")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c, findings, err := Load(file, Options{})
	if err != nil {
		t.Fatal(err)
	}
	var reasons []string
	for _, f := range findings {
		reasons = append(reasons, f.Keyword+": "+f.Reason)
	}
	return c, reasons
}

func discoverFile(method, servers, block string) string {
	return fmt.Sprintf(discoverPool, method, servers) + "drover {\ndiscover web {\n" + block + "\n}\n}\n"
}

func webAt(addresses ...string) map[string][]Found {
	found := map[string][]Found{}
	for _, a := range addresses {
		found["web"] = append(found["web"], Found{Addr: netip.AddrPortFrom(netip.MustParseAddr(a), 0)})
	}
	return found
}

func describeServers(c *Config) (lines []string) {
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
	c, findings := loadDiscover(t, discoverFile("NAT", "real_server 198.51.100.1 80 {\nweight 9\n}",
		webBlock+"real_server 8080 {\nweight 3\nTCP_CHECK {\nconnect_port 81\n}\n}"))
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

// A found server must be what the same block in the file would be, and the effective file must say so.
func TestEffectiveFileLoadsAlike(t *testing.T) {
	c, findings := loadDiscover(t, "$W=4\n"+discoverFile("DR", "", webBlock+
		"real_server { weight $W\ncheck_via vip\nHTTP_GET { warmup 1\nurl { path \"/a  b\" } } }"))
	if findings != nil || c.VirtualServers[0].Quorum != 2 {
		t.Fatalf("an empty pool with a discover block: findings %q, virtual servers %+v", findings, c.VirtualServers)
	}
	all := c.WithFound(webAt("198.51.100.2", "198.51.100.3"))
	statements, _, _ := syntax.Read(c.File, syntax.Options{})
	var text strings.Builder
	if err := all.WriteEffective(&text, statements); err != nil {
		t.Fatal(err)
	}
	again, findings := loadDiscover(t, text.String())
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

func TestBadDiscover(t *testing.T) {
	const checked = "real_server {\nTCP_CHECK {\n}\n}"
	const unchecked = "discover: expected real_server { } in it, with a check that connects to the server: the block is ignored"
	for _, row := range []struct{ name, block, want string }{
		{"no service", "network 198.51.100.0/24\n" + checked, "discover: expected a service in it: the block is ignored"},
		{"no network", "service 192.0.2.100 80\n" + checked, "discover: expected a network in it, such as 192.0.2.0/24: the block is ignored"},
		{"bad network", webBlock + "network 10.0.0.1\n" + checked, `network: "10.0.0.1": expected a network, such as 192.0.2.0/24`},
		{"unknown service", webBlock + "service 192.0.2.100 81\n" + checked, "service: 192.0.2.100 81: the file has no such virtual_server"},
		{"no check", webBlock + "real_server {\nweight 1\n}", unchecked},
		{"a check of another host", webBlock + "real_server {\nTCP_CHECK {\nconnect_ip 192.0.2.9\n}\n}", unchecked},
		{"a role", webBlock + "real_server {\nMYSQL_CHECK {\nrole writer\n}\n}", "discover: a check with a role needs its database servers in the file: the block is ignored"},
		{"other family", "service 192.0.2.100 80\nnetwork 2001:db8::/64\n" + checked, "discover: web: no network has the address family of 192.0.2.100:80, so it gets no servers"},
	} {
		t.Run(row.name, func(t *testing.T) {
			c, findings := loadDiscover(t, discoverFile("DR", "real_server 198.51.100.1 80 {\nweight 2\n}", row.block))
			if diff := cmp.Diff([]string{row.want}, findings); diff != "" {
				t.Errorf("findings (-want +got):\n%s", diff)
			}
			if n := len(c.VirtualServers[0].RealServers); n != 1 {
				t.Errorf("the pool has %d servers, want the file's one", n)
			}
		})
	}
}
