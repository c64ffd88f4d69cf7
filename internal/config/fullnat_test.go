package config

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// fullNATFacts loads a file, and returns its findings and what it says about FULLNAT, a line each.
func fullNATFacts(t *testing.T, text string) (facts []string) {
	t.Helper()

	file := filepath.Join(t.TempDir(), "keepalived.conf")
	must.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	c, findings, err := Load(file, Options{})
	must.NoError(t, err)

	for _, f := range findings {
		facts = append(facts, f.Keyword+": "+f.Reason)
	}

	for _, v := range c.VirtualServers {
		flags := v.Template.Flags
		facts = append(facts, fmt.Sprintf("from [%s] syn=%t proxy=%t",
			v.Template.Local, flags&lvs.SynProxy != 0, flags&lvs.ProxyProtocol != 0))
		for _, r := range v.RealServers {
			facts = append(facts, fmt.Sprint(r.Destination.Forwarding, " ", r.Destination.Addr))
			for _, check := range r.Checks {
				facts = append(facts, fmt.Sprintf("check %s header=%t", check.Addr, check.ProxyHeader))
			}
		}
	}

	for _, l := range c.Local {
		facts = append(facts, fmt.Sprintf("%s dev=%s with=%s", l.Addr, l.Device, l.Instance))
	}

	return facts
}

func TestFullNAT(t *testing.T) {
	service := func(vip, lines string) string {
		return "virtual_server " + vip + " 80 {\nlb_algo rr\nprotocol TCP\nlb_kind FNAT\n" + lines + "\n}\n"
	}
	instance := func(name string, id int, vips string) string {
		return fmt.Sprintf("vrrp_instance %s {\ninterface lo\nvirtual_router_id %d\nvirtual_ipaddress {\n%s\n}\n}\n",
			name, id, vips)
	}

	const (
		group   = "local_address_group g {\n198.51.100.200\n}\n"
		server  = "real_server 198.51.100.11 8080 {\n}"
		listed  = "FullNat 198.51.100.11:8080"
		grouped = "from [198.51.100.200] syn=false proxy=false"
		plain   = "from [] syn=false proxy=false"
	)

	for _, row := range []struct {
		name, text string
		want       []string
	}{
		{
			"a range, an interface, and the group after its use",
			service("192.0.2.100", "syn_proxy\nladdr_group_name g\n"+server) + "local_address_group g {\n198.51.100.200-201 dpdk0\n}\n",
			[]string{"from [198.51.100.200 198.51.100.201] syn=true proxy=false", listed, "198.51.100.200 dev=dpdk0 with=", "198.51.100.201 dev=dpdk0 with="},
		},
		{
			"the addresses move with the VIP",
			group + instance("A", 1, "192.0.2.100") + service("192.0.2.100", "laddr_group_name g\n"+server),
			[]string{grouped, listed, "198.51.100.200 dev= with=A"},
		},
		{
			"another instance lists the address",
			group + instance("A", 1, "192.0.2.100") + instance("B", 2, "198.51.100.200") + service("192.0.2.100", "laddr_group_name g\n"+server),
			[]string{"laddr_group_name: 198.51.100.200 moves with B, but the VIP with A: use a group for each, or a vrrp_sync_group", grouped, listed},
		},
		{
			"VRRP without a group",
			instance("A", 1, "192.0.2.100") + service("192.0.2.100", server),
			[]string{"virtual_server: [192.0.2.100]:tcp:80: without laddr_group_name, a failover ends its open connections", plain, listed},
		},
		{
			"the sync protocol of ip_vs",
			"global_defs {\nlvs_sync_daemon lo\n}\n" + service("192.0.2.100", server),
			[]string{"virtual_server: [192.0.2.100]:tcp:80: lvs_sync_daemon does not sync FNAT or syn_proxy: use connection_sync", plain, listed},
		},
		{
			"the data path ip_vs",
			"drover {\ndata_path ip_vs\n}\n" + service("192.0.2.100", server),
			[]string{"virtual_server: [192.0.2.100]:tcp:80: data_path ip_vs has neither FNAT nor syn_proxy: use data_path bpf", plain, listed},
		},
		{"NAT64", service("2001:db8::100", server), []string{plain, listed}},
		{
			"only checks of the served port send a PROXY header",
			service("192.0.2.100", "proxy_protocol v2\ncheck_via vip\nreal_server 198.51.100.11 8080 {\nSMTP_CHECK {\n}\nTCP_CHECK {\nconnect_port 81\n}\n}"),
			[]string{"from [] syn=false proxy=true", listed, "check 198.51.100.11:8080 header=true", "check 198.51.100.11:81 header=false"},
		},
		{
			"a NAT server gets the PROXY header too",
			service("192.0.2.100", "proxy_protocol v2\n"+server+"\nreal_server 198.51.100.12 25 {\nlvs_method NAT\nSMTP_CHECK {\n}\n}"),
			[]string{"from [] syn=false proxy=true", listed, "Masq 198.51.100.12:25", "check 198.51.100.12:25 header=true"},
		},
		{
			"one-packet scheduling",
			service("192.0.2.100", "protocol UDP\nops\n"+server),
			[]string{"ops: 192.0.2.100:80: FNAT ignores it, and holds a port for each flow: shorten the UDP timeout", plain, listed},
		},
		{
			"mistakes",
			"local_address_group g {\n127.0.0.1\n198.51.0.0/16\n}\n" +
				service("192.0.2.100", "proxy_protocol v1\nladdr_group_name g\nreal_server 2001:db8::11 80 {\n}\n"+server),
			[]string{
				"local_address_group: g has no addresses: it is ignored",
				`127.0.0.1: local address "127.0.0.1": expected a unicast address, not loopback or link-local`,
				"198.51.0.0/16: expected at most 256 local addresses in one group",
				`proxy_protocol: "v1": expected v2 or disable`,
				"laddr_group_name: local_address_group g does not exist: the source is the director's own address",
				"real_server: [2001:db8::11]:80: its address family is not that of 192.0.2.100:80, and it is no tunnel: it is skipped",
				plain, listed,
			},
		},
		{
			"a second word that is no interface",
			"local_address_group g {\n198.51.100.200\n198.51.100.201 198.51.100.202\n198.51.100.203 -205\n}\n" +
				service("192.0.2.100", "laddr_group_name g\n"+server),
			[]string{
				`198.51.100.201: "198.51.100.202": expected an interface; write each address or range on a line of its own, without spaces`,
				`198.51.100.203: "-205": expected an interface; write each address or range on a line of its own, without spaces`,
				grouped, listed, "198.51.100.200 dev= with=",
			},
		},
		{
			"a range that includes a server",
			"local_address_group g {\n198.51.100.10-11\n}\n" + service("192.0.2.100", "laddr_group_name g\n"+server),
			[]string{
				"laddr_group_name: g has 198.51.100.11, which is a real server: it is not used as a local address",
				"from [198.51.100.10] syn=false proxy=false", listed, "198.51.100.10 dev= with=",
			},
		},
		{"ipvsadm's word for off", service("192.0.2.100", "syn_proxy disable\n"+server), []string{plain, listed}},
		{
			"only an access list with addresses is an error",
			"deny_address_group d {\n}\nallow_address_group a {\n203.0.113.1\n}\n",
			[]string{
				"deny_address_group: DPVS's; a list that has addresses is an error: use drover acl",
				"allow_address_group: DPVS's; a list that has addresses is an error: use drover acl",
				"allow_address_group: DPVS's access lists are not applied: use drover acl",
			},
		},
		{
			"direct routing",
			service("192.0.2.100", "syn_proxy\nproxy_protocol v2\nreal_server 192.0.2.11 80 {\nlvs_method DR\n}"),
			[]string{
				"syn_proxy: 192.0.2.100:80: it needs TCP, and NAT or FNAT for all servers: it is ignored",
				"proxy_protocol: 192.0.2.100:80: it needs TCP and FNAT: it is ignored", plain, "Route 192.0.2.11:80",
			},
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			if diff := cmp.Diff(row.want, fullNATFacts(t, row.text)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestSCTPMethods(t *testing.T) {
	for method, want := range map[string][]string{
		"NAT":  {"from [] syn=false proxy=false", "Masq 198.51.100.1:3868"},
		"FNAT": {"virtual_server: 192.0.2.1:3868: FNAT does not work with SCTP: use NAT, DR or TUN"},
	} {
		text := "virtual_server 192.0.2.1 3868 {\nlb_algo rr\nprotocol SCTP\nlb_kind " + method + "\nreal_server 198.51.100.1 3868 {\n}\n}\n"
		if diff := cmp.Diff(want, fullNATFacts(t, text)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", method, diff)
		}
	}
}
