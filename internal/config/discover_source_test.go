package config

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

const (
	fileSource = "file /etc/drover/web.json\n"
	tcpChecked = "real_server {\nweight 3\nTCP_CHECK {\n}\nTCP_CHECK {\nconnect_port 80\n}\n}"
)

func TestFoundPortsAndWeights(t *testing.T) {
	c, findings := loadDiscover(t, discoverFile("NAT", "real_server 198.51.100.1 80 {\nweight 9\n}", webBlock+fileSource+tcpChecked))
	if findings != nil {
		t.Fatal(findings)
	}
	at := netip.MustParseAddrPort
	all := c.WithFound(map[string][]Found{"web": {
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
	if err := all.WriteEffective(&text, statements); err != nil {
		t.Fatal(err)
	}
	if again, _ := loadDiscover(t, text.String()); !strings.HasPrefix(describeServers(again)[1], "[198.51.100.1]:tcp:81 weight 0 ") {
		t.Errorf("the effective file lacks the port or the weight:\n%s", &text)
	}
}

func TestRefuses(t *testing.T) {
	const zooKeeper, port80 = "zookeeper {\nhosts 192.0.2.9\napplication shop\n}\n", "real_server 80 {\nTCP_CHECK {\n}\n}"
	for _, row := range []struct{ method, block, server, want string }{
		{"NAT", fileSource + tcpChecked, "198.51.100.1:81", ""},
		{"DR", fileSource + tcpChecked, "198.51.100.1:80", ""},
		{"DR", fileSource + tcpChecked, "198.51.100.1:0", ""},
		{"DR", fileSource + port80, "198.51.100.1:81", ""},
		{"TUN", fileSource + tcpChecked, "198.51.100.1:81", "DR and TUN can't change port 80 to 81: use NAT, or write real_server 80 in the discover block"},
		{"NAT", fileSource + tcpChecked, "203.0.113.1:80", "its address is in no network of the discover block"},
		{"DR", fileSource + tcpChecked, "192.0.2.100:80", "it is a VIP: expected the server's own address"},
		{"DR", zooKeeper + tcpChecked, "192.0.2.100:80", "it is a VIP: a Dubbo provider with the VIP on lo registers that as its own address, so set DUBBO_IP_TO_REGISTRY there"},
	} {
		c, _ := loadDiscover(t, discoverFile(row.method, "", webBlock+row.block))
		if got := c.Drover.Discover[0].Refuses(netip.MustParseAddrPort(row.server)); got != row.want {
			t.Errorf("%s with %s: got %q, want %q", row.server, row.method, got, row.want)
		}
	}
}

func TestKubernetesSkipsTheOtherFamily(t *testing.T) {
	for network, want := range map[string]string{"": "IPv6", "network 2001:db8::/64\n": ""} {
		c, _ := loadDiscover(t, discoverFile("NAT", "", webBlock+network+"kubernetes {\nservice web\n}\n"+tcpChecked))
		if got := c.Drover.Discover[0].Source.Kubernetes.OtherFamily; got != want {
			t.Errorf("with %q: got %q, want %q", network, got, want)
		}
	}
}

func TestBadSource(t *testing.T) {
	for source, want := range map[string]string{
		"file web.json":                            "file: expected one absolute path",
		fileSource + "dns web.example.com":         "dns: the discover block has the source file already: expected only one",
		"url ftp://192.0.2.9/":                     "url: expected one URL that begins with http:// or https://",
		"url http://u:secret@192.0.2.9/":           "url: expected a URL without a login: use user and password_file",
		"url http://192.0.2.9/ {\nca_file /ca\n}":  "url: expected a URL that begins with https://, because the block has settings for TLS",
		"url https://192.0.2.9/ {\nuser u\n}":      "url: expected both user and password_file, or neither",
		"url https://192.0.2.9/ {\ntoken /t\n}":    "token: unknown keyword in url of discover",
		"dns web..example.com":                     "dns: expected one DNS name, such as web.example.com or _http._tcp.example.com",
		"dns web.example.com {\ntype A SRV\n}":     "type: expected A, AAAA, both, or SRV",
		"dns web.example.com {\nserver ns.test\n}": "server: expected an IP address, and perhaps a port",
	} {
		c, findings := loadDiscover(t, discoverFile("DR", "real_server 198.51.100.1 80 {\nweight 2\n}", webBlock+source+"\n"+tcpChecked))
		if diff := cmp.Diff([]string{"discover: web: its source has a mistake, so the block keeps its last list", want}, findings); diff != "" {
			t.Errorf("%q: findings (-want +got):\n%s", source, diff)
		}
		if d := c.Drover.Discover; len(d) != 1 || !cmp.Equal(d[0].Source, Source{Kind: d[0].Source.Kind, Settings: d[0].Source.Settings, Broken: true}) {
			t.Errorf("%q: the block must stay, and ask no source: %+v", source, d)
		}
	}
}
