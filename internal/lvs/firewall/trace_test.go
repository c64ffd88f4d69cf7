package firewall

import (
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

func TestTrace(t *testing.T) {
	const nat = "*nat\n:PREROUTING ACCEPT [0:0]\n:POSTROUTING ACCEPT [0:0]\n:more - [0:0]\n"
	client := netip.MustParseAddr("203.0.113.10")
	toServer := Packet{Protocol: lvs.TCP, From: client, To: netip.MustParseAddrPort("198.51.100.11:80"), Out: "eth1"}
	toVIP := Packet{Protocol: lvs.TCP, From: client, To: netip.MustParseAddrPort("192.0.2.10:80"), In: "eth0"}
	advert := Packet{Protocol: VRRP, From: netip.MustParseAddr("192.0.2.2"), To: netip.MustParseAddrPort("224.0.0.18:0"), In: "eth0"}

	snat := func(rs *Ruleset) (Place, bool) { return rs.SourceNAT(toServer) }
	dnat := func(rs *Ruleset) (Place, bool) { return rs.DestinationNAT(toVIP) }
	vrrp := func(rs *Ruleset) (Place, bool) { return rs.Denies(advert) }
	for _, row := range []struct {
		name, rules string
		find        func(*Ruleset) (Place, bool)
		want        string
	}{
		{"towards the servers", nat + "-A POSTROUTING -o eth1 -j MASQUERADE", snat, "iptables nat POSTROUTING rule 1"},
		{"towards the internet", nat + "-A POSTROUTING -o eth0 -j MASQUERADE", snat, ""},
		{"all but one interface", nat + "-A POSTROUTING ! -o eth+ -j MASQUERADE", snat, ""},
		{"from the servers", nat + "-A POSTROUTING -s 198.51.100.0/24 -j MASQUERADE", snat, ""},
		{"exempt", nat + "-A POSTROUTING -d 198.51.100.0/24 -j ACCEPT\n-A POSTROUTING -j MASQUERADE", snat, ""},
		{"the ipvs match", nat + "-A POSTROUTING -j more\n-A more -m ipvs --vaddr 192.0.2.10 -j SNAT --to-source 198.51.100.1", snat, "iptables nat more rule 1"},
		{"DNAT of the service", nat + "-A PREROUTING -p tcp --dport 80 -j DNAT --to-destination 198.51.100.9", dnat, "iptables nat PREROUTING rule 1"},
		{"DNAT of another port", nat + "-A PREROUTING -p tcp --dport 22 -j REDIRECT --to-ports 2222", dnat, ""},
		{"VRRP by name", "-p vrrp -j DROP", vrrp, "iptables filter INPUT rule 1"},
		{"VRRP allowed", "-p 112 -j ACCEPT\n-j DROP", vrrp, ""},
		{"only TCP allowed", "-p tcp -j ACCEPT\n-j DROP", vrrp, "iptables filter INPUT rule 2"},
		{"in doubt", "-m limit --limit 1/s -j ACCEPT\n-j DROP", vrrp, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			ruleset, err := filter("ACCEPT", row.rules).parse()
			must.NoError(t, err)

			got := ""
			if at, found := row.find(ruleset); found {
				got = at.Name()
			}

			check(t, []string{row.want}, []string{got})
		})
	}
}
