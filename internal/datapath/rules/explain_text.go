package rules

import (
	"fmt"
	"strings"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
)

// advice maps a packet's outcome, written as verdict and reason ("drop no_route"), to what the user should do about it.
var advice = map[string]string{
	"pass not_ours":      "compare VIP, port and protocol with the services in ipvsadm -Ln",
	"pass no_connection": "the connection has ended, or never went through this director: the host answers with a reset",
	"pass other_host":    "the frame has another machine's MAC address: check which machine answers ARP for the VIP",
	"pass standby":       "if this director should balance the VIP: drover datapath vip VIP active",
	"answer unreachable": "add a server, raise a server's weight, or check the thresholds: ipvsadm -Ln --thresholds",
	"answer syn_cookie":  "the SYN proxy picks a server only when the client has answered",
	"drop await":         "another director may still sync the connection: if none does, the client's retransmission gets a reset",
	"drop server_gone":   "add the server again, or end such connections: drover tune set expire_nodest_conn 1",
	"drop no_route":      "check the route on the director: ip route get SERVER",
	"drop no_neighbour":  "the next hop does not answer ARP: check that the server is up and on this segment",
	"drop table_full":    "load the data path with a larger table (drover datapath load --connections N), or see the defences in drover tune list",
	"drop no_port":       "add local addresses to the service: local_address_group, or ipvsadm -P",
	"drop limit":         "see the limit in drover acl list, and change it with drover acl limit",
	"drop wait":          "the service has no primary at the moment: see drover mariadb status",
	"drop loopback":      "use -g for a server on a loopback address",
	"drop no_source":     "the director needs an address and a route towards the server",
}

// frameText formats the addresses and ports in a frame, layer by layer. For a tunnel, the outer ones come first.
func frameText(frame []byte) string {
	var words []string
	for _, layer := range gopacket.NewPacket(frame, layers.LayerTypeEthernet, gopacket.NoCopy).Layers() {
		switch l := layer.(type) {
		case *layers.Ethernet:
			words = append(words, fmt.Sprintf("%s > %s", l.SrcMAC, l.DstMAC))
		case *layers.IPv4:
			words = append(words, fmt.Sprintf("%s > %s TTL %d", l.SrcIP, l.DstIP, l.TTL))
		case *layers.IPv6:
			words = append(words, fmt.Sprintf("%s > %s hop limit %d", l.SrcIP, l.DstIP, l.HopLimit))
		case *layers.TCP:
			words = append(words, fmt.Sprintf("TCP %d > %d", l.SrcPort, l.DstPort))
		case *layers.UDP:
			words = append(words, fmt.Sprintf("UDP %d > %d", l.SrcPort, l.DstPort))
		case *layers.SCTP:
			words = append(words, fmt.Sprintf("SCTP %d > %d", l.SrcPort, l.DstPort))
		case *layers.GRE:
			words = append(words, "GRE")
		case *layers.ICMPv4:
			words = append(words, "ICMP "+l.TypeCode.String())
		case *layers.ICMPv6:
			words = append(words, "ICMPv6 "+l.TypeCode.String())
		}
	}

	return strings.Join(words, ", ")
}
