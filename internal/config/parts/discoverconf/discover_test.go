package discoverconf

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

const (
	webBlock   = "service 192.0.2.100 80\nnetwork 198.51.100.0/24\n"
	fileSource = "file /etc/drover/web.json\n"
	tcpChecked = "real_server {\nweight 3\nTCP_CHECK {\n}\nTCP_CHECK {\nconnect_port 80\n}\n}"
)

func discoverFile(method, servers, block string) string {
	return "virtual_server 192.0.2.100 80 {\nlb_algo rr\nlb_kind " + method + "\nprotocol TCP\n" + servers + "\n}\ndrover {\ndiscover web {\n" + block + "\n}\n}\n"
}

func TestRefuses(t *testing.T) {
	const zooKeeper, port80 = "zookeeper {\nhosts 192.0.2.9\napplication shop\n}\n", "real_server 80 {\nTCP_CHECK {\n}\n}"
	const instance = "vrrp_instance A {\ninterface eth0\nvirtual_router_id 1\nvirtual_ipaddress { 198.51.100.254 }\n}\n"
	for _, row := range []struct{ method, block, server, want string }{
		{"NAT", fileSource + tcpChecked, "198.51.100.1:81", ""},
		{"DR", fileSource + tcpChecked, "198.51.100.1:80", ""},
		{"DR", fileSource + tcpChecked, "198.51.100.1:0", ""},
		{"DR", fileSource + port80, "198.51.100.1:81", ""},
		{"TUN", fileSource + tcpChecked, "198.51.100.1:81", "DR and TUN can't change port 80 to 81: use NAT, or write real_server 80 in the discover block"},
		{"NAT", fileSource + tcpChecked, "203.0.113.1:80", "its address is in no network of the discover block"},
		{"DR", fileSource + tcpChecked, "192.0.2.100:80", "it is a VIP: expected the server's own address"},
		{"NAT", fileSource + tcpChecked, "198.51.100.254:80", "it is a VIP: expected the server's own address"},
		{"DR", zooKeeper + tcpChecked, "192.0.2.100:80", "it is a VIP: a Dubbo provider with the VIP on lo registers that as its own address, so set DUBBO_IP_TO_REGISTRY there"},
	} {
		c, _ := configtest.Load(t, instance+discoverFile(row.method, "", webBlock+row.block), Part)
		if got := Of(c)[0].Refuses(netip.MustParseAddrPort(row.server)); got != row.want {
			t.Errorf("%s with %s: got %q, want %q", row.server, row.method, got, row.want)
		}
	}
}

func TestKubernetesSkipsTheOtherFamily(t *testing.T) {
	for network, want := range map[string]string{"": "IPv6", "network 2001:db8::/64\n": ""} {
		c, _ := configtest.Load(t, discoverFile("NAT", "", webBlock+network+"kubernetes {\nservice web\n}\n"+tcpChecked), Part)
		if got := Of(c)[0].Source.Kubernetes.OtherFamily; got != want {
			t.Errorf("with %q: got %q, want %q", network, got, want)
		}
	}
}

func TestDNSSource(t *testing.T) {
	c, _ := configtest.Load(t, discoverFile("NAT", "", webBlock+"dns web.example.com {\nserver 192.0.2.53\nserver 192.0.2.54 5353\n}\n"+tcpChecked), Part)
	const want = "&{web.example.com. [A] [A] [192.0.2.53:53 192.0.2.54:5353] 30s}"
	if got := fmt.Sprint(Of(c)[0].Source.DNS); got != want {
		t.Errorf("got %s, want %s", got, want)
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
		"zookeeper {\nhosts a;b\napplication c\n}": `hosts: "a;b": expected HOST or HOST:PORT`,
		"zookeeper {\nhosts a\n}":                  "zookeeper: expected an interface or an application in it",
		"consul {\nservice web\ntag a\n}":          "consul: expected a server and a service in it",
		"dns web..example.com":                     "dns: expected one DNS name, such as web.example.com or _http._tcp.example.com",
		"dns web.example.com {\ntype A SRV\n}":     "type: expected A, AAAA, both, or SRV",
		"dns web.example.com {\nserver ns.test\n}": "server: expected an IP address, and perhaps a port",
	} {
		c, findings := configtest.Load(t, discoverFile("DR", "real_server 198.51.100.1 80 {\nweight 2\n}", webBlock+source+"\n"+tcpChecked), Part)
		if diff := cmp.Diff([]string{"discover: web: its source has a mistake, so the block keeps its last list", want}, findings); diff != "" {
			t.Errorf("%q: findings (-want +got):\n%s", source, diff)
		}

		d := Of(c)
		if len(d) != 1 || !cmp.Equal(d[0].Source, Source{Kind: d[0].Source.Kind, Settings: d[0].Source.Settings, Broken: true}) {
			t.Errorf("%q: the block must stay, and ask no source: %+v", source, d)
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
		{"a service without a port", webBlock + "service 192.0.2.100\n" + checked, "service: expected an address and a port, fwmark N, or group NAME"},
		{"a name twice", webBlock + checked + "\n}\ndiscover web {", "discover: there is a block for web already: this one is ignored"},
		{"a bad name", webBlock + checked + "\n}\ndiscover a/b {", "discover: expected one name of letters, digits, dots, dashes and underscores"},
		{"no check", webBlock + "real_server {\nweight 1\n}", unchecked},
		{"a check of another host", webBlock + "real_server {\nTCP_CHECK {\nconnect_ip 192.0.2.9\n}\n}", unchecked},
		{"a role", webBlock + "real_server {\nMYSQL_CHECK {\nrole writer\n}\n}", "discover: a check with a role needs its database servers in the file: the block is ignored"},
		{"other family", "service 192.0.2.100 80\nnetwork 2001:db8::/64\n" + checked, "discover: web: no network has the address family of 192.0.2.100:80, so it gets no servers"},
	} {
		t.Run(row.name, func(t *testing.T) {
			c, findings := configtest.Load(t, discoverFile("DR", "real_server 198.51.100.1 80 {\nweight 2\n}", row.block), Part)
			if diff := cmp.Diff([]string{row.want}, findings); diff != "" {
				t.Errorf("findings (-want +got):\n%s", diff)
			}
			if n := len(c.VirtualServers[0].RealServers); n != 1 {
				t.Errorf("the pool has %d servers, want the file's one", n)
			}
		})
	}
}

func TestShow(t *testing.T) {
	c, _ := configtest.Load(t, discoverFile("NAT", "", webBlock+"url https://192.0.2.9/secret {\ninterval 1\n}\n"+tcpChecked), Part)
	configtest.Shows(t, c, "discover block web service 192.0.2.100 80 network 198.51.100.0/24 max 50 source url https://192.0.2.9/*** source interval 1")
}

func TestReadInPool(t *testing.T) {
	const network = "network 198.51.100.0/24;"
	for block, want := range map[string]string{
		network + "max 10000;file /f;real_server": "", network + "dns _http._tcp.example.com": "", network + "max 10001;file /f": "from 1 to 10000",
		network: "expected a source", "file /f": "expected a network", network + "dns example.com": "expected a port",
		network + "file /f;real_sever": "unknown keyword",
	} {
		s := &syntax.Statement{Words: []string{"discover"}}
		for line := range strings.SplitSeq(strings.TrimSuffix(block, ";"), ";") {
			s.Block = append(s.Block, syntax.Statement{Words: strings.Fields(line)})
		}

		d, findings := ReadInPool("web", s, 0, []checker.Check{{}})
		why := d.Refuses(netip.MustParseAddrPort("198.51.100.1:0"))
		if want == "" && !strings.HasPrefix(why, "it has no port") {
			t.Errorf("%s: got %q for a server without a port", block, why)
		}
		if len(findings) != min(len(want), 1) || !strings.Contains(fmt.Sprint(findings), want) {
			t.Errorf("%s: got %v, want %q", block, findings, want)
		}
	}
}
