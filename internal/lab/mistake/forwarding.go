package mistake

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/lab"
)

// Commands that several mistakes share.
const (
	serverUp = "drover realserver up {vips}"
	// The router must ask again who has the VIP.
	forgetVIP = "ip neighbour flush to 192.0.2.100"
	// With round robin, each server gets two of these requests.
	requests = "curl --count 6"
)

// defaultRoute returns the command that sets the IPv4 default route as the lab does.
func defaultRoute(gateway string) string {
	return "ip route replace default via " + gateway + " dev eth0 onlink"
}

func directRouting() []Mistake {
	return []Mistake{{
		Name:    "no-vip",
		Lab:     DR,
		Symptom: "some clients hang, and all checks pass",
		Cause: "rs2 does not have the VIP. Direct routing leaves the destination address as it is, so rs2 drops the packets. " +
			"The health check uses rs2's own address, and passes.",
		Try:   []string{requests},
		steps: []step{on("rs2", command("ip address del 192.0.2.100/32 dev lo", serverUp))},
	}, {
		Name:    "server-answers-arp",
		Lab:     DR,
		Symptom: "one server gets all requests",
		Cause: "rs2 has the VIP on lo, and announces it by ARP. Once the router has learned rs2's MAC address for the VIP, " +
			"clients bypass the director.",
		Try: []string{requests, "exec router -- ip neighbour show 192.0.2.100"},
		steps: []step{
			on(lab.Gate, shell{mend: []string{forgetVIP}}),
			on("rs2", shell{
				make: []string{
					"sysctl -w net.ipv4.conf.all.arp_ignore=0",
					"sysctl -w net.ipv4.conf.all.arp_announce=0",
					"ip neighbour flush to 192.0.2.254",
				},
				mend: []string{serverUp},
			}),
		},
	}, {
		Name:    "vip-netmask",
		Lab:     DR,
		Symptom: "a server is down, though it runs",
		Cause: "rs2 has the VIP on lo as /24. On lo, that makes the whole network local, so rs2 can't exchange packets " +
			"with its neighbours.",
		Try: []string{"exec director -- curl -m 3 192.0.2.12", "exec rs2 -- ip route get 192.0.2.1"},
		steps: []step{on("rs2", shell{
			make: []string{"ip address del 192.0.2.100/32 dev lo", "ip address add 192.0.2.100/24 dev lo"},
			mend: []string{"ip address flush dev lo to 192.0.2.100/32", serverUp},
		})},
	}, {
		Name:    "listen-address",
		Lab:     DR,
		Symptom: "some clients are refused, and all checks pass",
		Cause: "The web server of rs2 listens only on rs2's own address. Clients' packets are addressed to the VIP, " +
			"where nothing listens.",
		Try:   []string{requests, "exec rs2 -- ss -ltn"},
		steps: []step{on("rs2", listen{"192.0.2.12:80"})},
	}, {
		Name:    "server-port",
		Lab:     DR,
		Symptom: "all clients are refused, and all checks pass",
		Cause: "The servers listen on port 8080, and the file names that port. Only NAT changes ports: with DR and TUN, " +
			"packets still arrive at port 80.",
		Try: []string{requests},
		steps: []step{
			on(lab.Director, edit{serverPort(11), serverPort(12), serverPort(13)}),
			{lab.Servers, listen{":8080"}},
		},
	}, {
		Name:    "dr-behind-router",
		Lab:     TUN,
		Symptom: "all clients fail, and all checks pass",
		Cause: "The service uses DR, and the servers are behind a router. DR changes only the MAC address, so it can't " +
			"cross a router.",
		Try:   []string{"curl", "exec director -- ip route get 198.51.100.11"},
		steps: []step{on(lab.Director, edit{{"lb_kind TUN", "lb_kind DR"}})},
	}, {
		Name:    "no-route-back",
		Lab:     DR,
		Symptom: "some clients from other networks hang",
		Cause:   "rs2 has no default route. With DR it replies to clients directly, so it reaches only those on its own network.",
		Try:     []string{requests, "exec rs2 -- ip route"},
		steps:   []step{on("rs2", command("ip route del default", defaultRoute("192.0.2.254")))},
	}}
}

func serverPort(host int) replacement {
	line := fmt.Sprintf("real_server 192.0.2.%d ", host)
	return replacement{line + "80 {", line + "8080 {"}
}

func masquerading() []Mistake {
	otherGateway := command("ip route replace default via 198.51.100.254", defaultRoute("198.51.100.1"))
	return []Mistake{{
		Name:    "nat-gateway",
		Lab:     NAT,
		Symptom: "some clients hang, and all checks pass",
		Cause: "The default gateway of rs2 is not the director. With NAT, replies must pass the director, which puts the VIP " +
			"back as their source.",
		Try:   []string{requests, "exec rs2 -- ip route"},
		steps: []step{on("rs2", otherGateway)},
	}, {
		Name:    "nat-local-client",
		Lab:     NAT,
		Symptom: "clients on the servers' network hang",
		Cause: "The client has moved to the servers' network. The servers reply to it directly, from their own addresses, " +
			"and it rejects those replies. Clients on other networks are served.",
		Try: []string{"curl", "exec router -- curl -sS 192.0.2.100"},
		steps: []step{
			on(lab.Segment, shell{
				make: []string{"ip link add client-eth1 type veth peer eth1 netns {client}", "ip link set client-eth1 master back up"},
				mend: []string{"! ip link show client-eth1 || ip link del client-eth1"},
			}),
			on(lab.Client, shell{make: []string{
				"ip link set eth1 address 02:00:00:00:03:0a up",
				"ip address add 198.51.100.10/24 dev eth1",
				"ip route add 192.0.2.100 via 198.51.100.1",
			}}),
		},
	}, {
		Name:    "nat-masquerade",
		Lab:     NAT,
		Symptom: "all clients hang, despite a MASQUERADE rule",
		Cause: "The servers have another gateway, and a MASQUERADE rule should bring their replies back to the director. " +
			"Drover forwards before netfilter, so the rule never sees those packets.",
		Try: []string{"curl", "exec director -- nft list ruleset"},
		steps: []step{
			on(lab.Director, nftables("snat4", "out", "type nat hook postrouting priority 100", "ip daddr 198.51.100.0/24 masquerade")),
			{lab.Servers, otherGateway},
		},
	}, {
		Name:    "nat-ftp",
		Lab:     NAT,
		Symptom: "FTP logs in, and transfers fail",
		Cause: "FTP opens a second connection for data, at an address and port that the server names. The director " +
			"follows that with NAT, but this service uses FULLNAT.",
		Try: []string{"exec client -- curl -v -m 5 ftp://192.0.2.100/"},
		steps: []step{
			on("rs2", listen{":80", ":8080", ":21"}),
			on(lab.Director, edit{before(webService, ftpService)}),
		},
	}}
}

const ftpService = `virtual_server 192.0.2.100 21 {
    protocol TCP
    lb_kind FNAT
    lb_algo rr
    real_server 198.51.100.12 21 {
        TCP_CHECK {
        }
    }
}

`

func tunnelling() []Mistake {
	tunnelUp := fmt.Sprintf("%s --tunnel xdp --tunnel-port %d --interface eth0", serverUp, lab.TunnelPort)
	return []Mistake{{
		Name:    "no-tunnel",
		Lab:     TUN,
		Symptom: "some clients fail, and all checks pass",
		Cause:   "rs2 has the VIP, and no tunnel end. It can't unpack the packets that the director sends.",
		Try:     []string{requests, "exec rs2 -- drover realserver status"},
		steps:   []step{on("rs2", command(serverUp, tunnelUp))},
	}, {
		Name:    "icmp-filtered",
		Lab:     TUN,
		Symptom: "pages load, and uploads hang",
		Cause: "The router drops ICMP. A full-sized packet does not fit into the tunnel, and the client never gets the " +
			"director's request to send smaller ones.",
		Try: []string{"curl", "exec client -- curl -m 5 --data-binary @/bin/sh 192.0.2.100"},
		steps: []step{
			on(lab.Gate, nftables("firewall", "through", "type filter hook forward priority 0", "ip protocol icmp drop")),
			on(lab.Client, command("ip route flush cache")), // it may have learned the tunnel's MTU
		},
	}}
}
