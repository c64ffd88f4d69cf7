package mistake

import "github.com/drover-lvs/drover/internal/lab"

const webService = "virtual_server 192.0.2.100 80 {\n"

func services() []Mistake {
	return []Mistake{{
		Name:    "vip-nowhere",
		Lab:     DR,
		Symptom: "no packet arrives at the director",
		Cause: "The director has the service, and not its address. A virtual service adds no address, so no machine answers " +
			"ARP for the VIP.",
		Try: []string{"curl", "exec director -- ip address show eth0"},
		steps: []step{
			on(lab.Gate, shell{mend: []string{forgetVIP}}),
			on(lab.Director, command("ip address del 192.0.2.100/32 dev eth0", "ip address replace 192.0.2.100/32 dev eth0")),
			on(lab.Gate, command(forgetVIP)),
		},
	}, {
		Name:    "no-mark-rule",
		Lab:     DR,
		Symptom: "a fwmark service gets no packets",
		Cause: "The service takes packets with mark 1, and a netfilter rule sets that mark. Drover runs before netfilter, " +
			"and needs a rule of its own: see drover mark.",
		Try: []string{"curl", "exec director -- drover mark list"},
		steps: []step{
			on(lab.Director, nftables("marks", "pre", "type filter hook prerouting priority -150", "ip daddr 192.0.2.100 tcp dport 80 mark set 1")),
			on(lab.Director, edit{{webService, "virtual_server fwmark 1 {\n"}}),
		},
	}, {
		Name:    "test-from-director",
		Lab:     DR,
		Symptom: "a test on the director hangs; clients are served",
		Cause: "Nothing is wrong but the test. It comes from an address of the director that the servers have no route " +
			"to, and with direct routing they reply by their own routes.",
		Try: []string{"exec director -- curl -m 3 --interface 198.51.100.200 192.0.2.100", "curl"},
		steps: []step{on(lab.Director, shell{
			make: []string{"ip address add 198.51.100.200/32 dev lo", "curl -s -m 2 --noproxy '*' --interface 198.51.100.200 192.0.2.100 || true"},
			mend: []string{"ip address flush dev lo to 198.51.100.200/32"},
		})},
	}, {
		Name:    "persistence",
		Lab:     DR,
		Symptom: "a test from one client reaches one server",
		Cause: "The service has a persistence_timeout, copied from a sample. It sends all connections of a client to the " +
			"same server, so a test from one machine shows no balancing.",
		Try:   []string{"curl --count 20"},
		steps: []step{on(lab.Director, edit{after(webService, "    persistence_timeout 50\n")})},
	}, {
		Name:    "check-url",
		Lab:     DR,
		Symptom: "all servers are down, though they run",
		Cause:   "The health checks request a path that was copied from a sample. The servers answer 404, and leave the pool.",
		Try:     []string{"curl", "exec director -- drover checks"},
		steps:   []step{on(lab.Director, edit{{"path /\n", "path /testurl/test.jsp\n"}})},
	}}
}
