package verdict

import (
	"slices"

	"github.com/drover-lvs/drover/internal/lab"
)

// A Fact is what a change has made true of a machine.
type Fact string

// The facts.
const (
	Filter         Fact = "filter"
	Route          Fact = "route"
	Address        Fact = "address" // an own address is gone, or a foreign one added
	LinkDown       Fact = "link down"
	NoVIP          Fact = "no VIP"
	SecondVIP      Fact = "second VIP"
	VIPMask        Fact = "VIP's mask"
	Neighbour      Fact = "neighbour"
	MTU            Fact = "MTU"
	Sysctl         Fact = "sysctl" // one without a fact of its own
	RPFilter       Fact = "rp_filter"
	AnswersARP     Fact = "answers ARP"
	NoForwarding   Fact = "no forwarding"
	NoListener     Fact = "no listener"
	OwnAddressOnly Fact = "listens on its own address"
	BadApplication Fact = "application" // it listens, but does not serve its clients
	ACL            Fact = "acl"
	Limit          Fact = "limit" // acl limit or uthreshold
	Weight         Fact = "weight"
	Method         Fact = "forwarding method"
	Port           Fact = "server's port"
	ProxyProtocol  Fact = "proxy_protocol"
	Setting        Fact = "setting" // a keyword without a fact of its own
	Tune           Fact = "tune"
	SourceNAT      Fact = "source NAT"
	Shaper         Fact = "shaper"
	SecondMAC      Fact = "second MAC" // it uses another machine's MAC address
	IdleTimeout    Fact = "idle timeout"
	FullQueue      Fact = "full accept queue"
)

// A claim lists the facts that make a problem's cause true, by the machine that has them. Any one is enough. If the
// problem has the value "server", a fact of a server must be that server's.
type claim struct{ server, director, router, client []Fact }

type facts = []Fact

// symptoms are the codes that report what was seen, and claim no cause.
var symptoms = []string{
	"server_down", "server_unsteady", "service_down", "service_empty", "quorum_lost", "mass_failure", "check_fails", "handshakes_stuck",
	"verdict_incomplete", "agent_silent", "director_silent",
}

// claims has the codes whose words name a cause. A problem with a list of causes needs no entry, and nor does a notice.
var claims = map[string]claim{
	"server_lacks_vip":     {server: facts{NoVIP, Filter}, director: facts{Method}},
	"server_vip_netmask":   {server: facts{VIPMask, Filter}},
	"server_not_listening": {server: facts{OwnAddressOnly}},
	"server_refuses":       {server: facts{NoListener}, director: facts{Port}},
	"server_unreachable": {
		server:   facts{LinkDown, Address, Filter},
		router:   facts{Filter},
		director: facts{Filter},
	},
	"server_behind_router": {director: facts{Method, Route}},
	"server_no_return_route": {
		server:   facts{Route, Address, Filter},
		router:   facts{Filter},
		director: facts{Filter},
		client:   facts{Filter},
	},
	"server_answers_arp":  {server: facts{AnswersARP, SecondVIP}},
	"port_not_translated": {director: facts{Port}},
	"director_is_gateway": {server: facts{Route}, director: facts{Method}},
	"server_full":         {server: facts{BadApplication}},
	"nat_gateway":         {server: facts{Route}, director: facts{Method}},
	"tunnel_no_end":       {server: facts{NoVIP}, director: facts{Method}},
	"tunnel_silent": {
		server:   facts{NoVIP, RPFilter, Filter},
		router:   facts{Filter, RPFilter},
		director: facts{Filter, Method},
	},
	"tunnel_icmp_filtered": {router: facts{Filter}, director: facts{Filter}, client: facts{Filter}},
	"vip_not_held":         {director: facts{NoVIP, Address, LinkDown}},
	"vip_duplicate":        {server: facts{SecondVIP, AnswersARP}, router: facts{SecondVIP}},
	"no_server":            {director: facts{Weight}},
	"forwarding_off":       {director: facts{NoForwarding, Method}},
	"no_default_route":     {director: facts{Route, Address, LinkDown}},
	"drop_bypassed":        {director: facts{Filter}},
	"dnat_bypassed":        {director: facts{Filter}},
	"access_denies":        {director: facts{ACL}},
	"limit_denies":         {director: facts{Limit}},
	"director_drops":       {director: facts{Route, Address, LinkDown, MTU, Tune, Method, Shaper, IdleTimeout}},
	"setup_failed":         {director: facts{Sysctl, Address, LinkDown}},
	"answers_arp":          {server: facts{AnswersARP, SecondVIP}},
	"left_out":             {director: facts{Method, Port, Setting}},

	"local_address_missing":     {director: facts{Address, LinkDown}},
	"local_address_unreachable": {server: facts{Route, Filter, Neighbour}, router: facts{Route, Filter, Neighbour}},

	// No block makes these true.
	"nat_client_on_server_network": {},
	"local_ports_exhausted":        {},
	"snat_bypassed":                {},
	"hook_lost":                    {},
	"not_forwarding":               {},
}

// heldBy reports whether the change makes the claim true. server is the node that the problem is about, or "".
func (c claim) heldBy(change Change, server string) bool {
	return slices.ContainsFunc(change.Machines, func(node string) bool {
		if isServer(node) {
			return (server == "" || server == node) && slices.Contains(c.server, change.Fact)
		}
		return slices.Contains(map[string]facts{lab.Director: c.director, lab.Gate: c.router, lab.Client: c.client}[node], change.Fact)
	})
}
