package bgpconf

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/config/parts/syncconf"
)

// loadBGP loads a file with these lines in a complete bgp block, and returns the reasons of its findings.
func loadBGP(t *testing.T, lines, rest string) (*config.Config, string) {
	t.Helper()
	c, reasons := configtest.Load(t, "drover {\nconnection_sync {\ninterface eth1\nno_key\n}\n"+
		"bgp {\nlocal_as 64512\nneighbor 198.51.100.1 {\nremote_as 64511\n}\n"+lines+"\n}\n}\n"+rest, Part, syncconf.Part)
	return c, strings.Join(reasons, "\n")
}

func serviceBy(head, method, server string) string {
	protocol := "protocol TCP\n"
	if strings.HasPrefix(head, "fwmark") {
		protocol = ""
	}
	return fmt.Sprintf("virtual_server %s {\nlvs_sched mh\nlvs_method %s\n%sreal_server %s {\n}\n}\n",
		head, method, protocol, server)
}

func TestBGPSettings(t *testing.T) {
	t.Parallel()

	c, reasons := loadBGP(t, "router_id 198.51.100.2\ncommunity 64512:7 no-export\nmed 0\nwithdraw_without_quorum\nwithdraw_delay 500ms\n"+
		"neighbor 2001:db8::1 {\nremote_as 4200000000\nport 1179\nsource_ip 2001:db8::2\npassword_file /p\nhold_time 3\nnext_hop 198.51.100.2 2001:db8::3\nbfd\n}",
		serviceBy("192.0.2.1 80", "DR", "198.51.100.11"))
	addr := netip.MustParseAddr
	want := &BGP{
		AS: 64512, RouterID: addr("198.51.100.2"), Communities: []uint32{64512<<16 | 7, noExport}, MED: new(uint32(0)), WithdrawDelay: time.Second / 2,
		WithdrawWithoutQuorum: true,
		VIPs:                  []AnnouncedVIP{{addr("192.0.2.1"), []string{"[192.0.2.1]:tcp:80"}}},
		Neighbors: []BGPNeighbor{{Addr: netip.MustParseAddrPort("198.51.100.1:179"), AS: 64511, HoldTime: 9 * time.Second}, {
			Addr: netip.MustParseAddrPort("[2001:db8::1]:1179"), AS: 4200000000, Source: addr("2001:db8::2"), PasswordFile: "/p",
			HoldTime: 3 * time.Second, NextHop4: addr("198.51.100.2"), NextHop6: addr("2001:db8::3"), BFD: "bgp-2001:db8::1", wantsBFD: true,
		}},
	}

	diff := cmp.Diff(want, Of(c), cmpopts.IgnoreFields(BGP{}, "At", "listed"), cmpopts.EquateComparable(netip.Addr{}, BGPNeighbor{}))
	if diff != "" || reasons != "" {
		t.Errorf("findings %q; (-want +got):\n%s", reasons, diff)
	}

	configtest.Shows(t, c, "BGP block local AS 64512 router ID 198.51.100.2 vip 192.0.2.1 community value 64512:7 community value 65535:65281 MED 0 withdraw delay 0.5 s")
	configtest.Shows(t, c, "remote AS 4200000000 port 1179 source 2001:db8::2 password file /p hold time 3 s IPv4 next hop 198.51.100.2 IPv6 next hop 2001:db8::3 BFD bgp-2001:db8::1")
	if len(c.BFD) != 1 || c.BFD[0].Name != "bgp-2001:db8::1" || c.BFD[0].TTL != 255 || c.BFD[0].Multihop {
		t.Errorf("BFD sessions %+v, want one of a single hop, with a hop limit that routers accept", c.BFD)
	}
}

func TestNoNeighborWithoutLocalAS(t *testing.T) {
	t.Parallel()
	if c, _ := configtest.Load(t, "drover { bgp { neighbor 198.51.100.1 { remote_as 64511 } } }", Part); Of(c).Neighbors != nil {
		t.Errorf("got the neighbors %v", Of(c).Neighbors)
	}
}

func TestBGPVIPs(t *testing.T) {
	t.Parallel()

	const (
		one, two = "192.0.2.1=[192.0.2.1]:tcp:80 ", "192.0.2.2=[192.0.2.2]:tcp:80 "
		instance = "vrrp_instance VI {\ninterface eth0\nvirtual_router_id 1\npriority 100\nvirtual_ipaddress {\n192.0.2.2\n}\n}\n"
	)

	second := func(method string) string { return serviceBy("192.0.2.2 80", method, "198.51.100.11") }
	from := func(local string, vips ...string) string {
		text := "local_address_group g {\n" + local + "\n}\n"
		for _, vip := range vips {
			text += serviceBy(vip+" 80", "FNAT\nladdr_group_name g", "198.51.100.11")
		}
		return text
	}

	for _, row := range []struct {
		name, lines, rest string
		vips              string
		loaded            int
		reason            string
	}{
		{"all by default", "", second("TUN"), one + two, 2, ""},
		{"listed", "vip 192.0.2.2", second("DR"), two, 2, ""},
		{"NAT beside it, by VRRP", "", second("NAT") + instance, one, 2, ""},
		{"NAT", "", second("NAT"), one, 1, "NAT needs both directions"},
		{"FULLNAT", "", second("FNAT"), one + two, 2, ""},
		{"local addresses", "", from("203.0.113.1-4", "192.0.2.2"), one + two, 2, ""},
		{"local addresses without a neighbor", "", from("203.0.113.1\n2001:db8::1", "192.0.2.2"), one + two, 2, "no neighbor gets the local address 2001:db8::1"},
		{"a VIP as a local address", "", from("192.0.2.1", "192.0.2.2"), one + two, 2, "192.0.2.1 is a VIP"},
		{"a neighbor as a local address", "", from("198.51.100.1", "192.0.2.2"), one + two, 2, "198.51.100.1 is a neighbor"},
		{"local addresses of VRRP", "", from("2001:db8::1\n203.0.113.1", "192.0.2.2") + instance, one, 2, ""},
		{"shared with VRRP", "", from("203.0.113.1", "192.0.2.2", "192.0.2.3") + instance, one + "192.0.2.3=[192.0.2.3]:tcp:80 ", 3, "203.0.113.1 moves with VI"},
		{"listed and held", "vip 192.0.2.1\nvip 192.0.2.2", second("DR") + instance, one, 2, "belongs to vrrp_instance VI"},
		{"listed and not served", "vip 192.0.2.1\nvip 192.0.2.9", "", one, 1, "no virtual_server serves it"},
		{"a bad list is not all", "vip 192.0.2.300", "", "", 1, "expected the address of one host"},
		{"two VIPs in a line", "vip 192.0.2.1 192.0.2.2", "", "", 1, "expected ADDRESS [fwmark N]"},
		{"firewall mark", "vip 192.0.2.7 fwmark 5", serviceBy("fwmark 5", "DR", "198.51.100.11"), "192.0.2.7=FWM 5 ", 2, ""},
		{"family without a neighbor", "", serviceBy("2001:db8::80 80", "DR", "2001:db8::11"), one + "2001:db8::80=[2001:db8::80]:tcp:80 ", 2, "no neighbor gets 2001:db8::80"},
		{"ip_vs", "", "drover {\ndata_path ip_vs\n}\n", "", 1, "BGP is off"},
		{"graceful restart in a fleet", "graceful_restart 30", "", one, 1, "only for a single one"},
		{"IPv4 next hop for IPv6", "neighbor 198.51.100.9 {\nremote_as 1\nnext_hop 198.51.100.2\n}", serviceBy("2001:db8::80 80", "DR", "2001:db8::11"), one + "2001:db8::80=[2001:db8::80]:tcp:80 ", 2, "no neighbor gets 2001:db8::80"},
		{"neighbor without AS", "neighbor 198.51.100.9 {\n}", "", one, 1, "expected remote_as"},
		{"neighbor twice", "neighbor 198.51.100.1 {\nremote_as 1\n}", "", one, 1, "already defined"},
		{"hold time", "neighbor 198.51.100.9 {\nremote_as 1\nhold_time 2\n}", "", one, 1, "expected 3 to 65535 seconds"},
		{"a network for a VIP", "vip 192.0.2.1/30", "", one, 1, "only 192.0.2.1 is used"},
		{"a host route", "vip 192.0.2.1/32", "", one, 1, ""},
		{"AS twice", "local_as 64513", "", one, 1, "given twice"},
		{"a blank in a path", "neighbor 198.51.100.9 {\nremote_as 1\npassword_file /my file\n}", "", one, 1, "expected one absolute path"},
		{"community", "community 70000:1", "", one, 1, "two numbers up to 65535"},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()

			c, reasons := loadBGP(t, row.lines, serviceBy("192.0.2.1 80", "DR", "198.51.100.11")+row.rest)
			vips := ""
			if Of(c) != nil {
				for _, vip := range Of(c).VIPs {
					vips += fmt.Sprintf("%s=%s ", vip.Addr, strings.Join(vip.VirtualServers, " "))
				}
			}

			if vips != row.vips || len(c.VirtualServers) != row.loaded || !strings.Contains(reasons, row.reason) || row.reason == "" && reasons != "" {
				t.Errorf("VIPs %q, %d virtual servers, findings %q; want %q, %d, %q",
					vips, len(c.VirtualServers), reasons, row.vips, row.loaded, row.reason)
			}
			if got, want := c.AnnouncesFullNAT(), strings.Contains(row.rest, "FNAT") && vips != one; got != want {
				t.Errorf("AnnouncesFullNAT is %v", got)
			}

			for _, v := range c.VirtualServers {
				if v.Announced != strings.Contains(vips, v.Name) {
					t.Errorf("%s: Announced is %v", v.Name, v.Announced)
				}
			}
		})
	}
}
