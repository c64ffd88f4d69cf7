package lab

import (
	"net/netip"
	"strings"
)

// plan returns the topology for a Config whose defaults are filled in. The layouts are these; front
// and back are networks:
//
//	router:         client -- router -- front{director, rs1, rs2, rs3}
//	gateway:        client -- router -- front -- director -- back{rs1, rs2, rs3}
//	one-arm:        front{client, director, rs1, rs2, rs3}
//	two-interface:  client -- router -- front -- director -- back{rs1, rs2, rs3} -- router
//	remote:         client -- router -- front{director}, router -- back{rs1, rs2, rs3}
//
// Two directors are wired alike, and routes through "the director" use an address that the MASTER holds.
func plan(cfg Config) *Topology {
	if cfg.LAMP != nil {
		return cfg.LAMP.plan()
	}

	t := &Topology{forwards: map[string]bool{}, directors: []string{Director}}
	if cfg.Directors == len(Directors) {
		t.directors = Directors
	}

	front := frontNet.only(cfg.Family)
	for _, prefix := range front.Prefixes {
		t.VIPs = append(t.VIPs, host(prefix, vipHost))
	}

	if cfg.Active {
		t.planActive(cfg)
	}

	switch cfg.Layout {
	case Router:
		t.planRouter(clientsNet.only(cfg.Family), front)
	case Gateway:
		t.planGateway(clientsNet.only(cfg.Family), front, backNet.only(cfg.Family))
	case OneArm:
		t.planOneArm(front, cfg.Mode)
	case TwoInterface:
		t.planTwoInterface(clientsNet.only(cfg.Family), front, backNet.only(cfg.Family))
	case Remote:
		t.planRemote(clientsNet.only(cfg.Family), front, backNet.only(cfg.Family))
	}

	if cfg.Mode == FNAT {
		there, _, _ := strings.Cut(t.Path, ",")
		t.Path = there + " and back the same way"
	}

	return t
}

func (t *Topology) planRouter(clients, front Network) {
	t.Networks = []Network{clients, front}
	t.Path = "client > router > director > server, server > router > client"
	t.attachRouter(clients, front)
	t.attachDirectors(front)
	t.attachServers(front)
	t.directorRoutes(front, Gate)
	t.serverRoutes(front, Gate)
}

func (t *Topology) planGateway(clients, front, back Network) {
	t.Networks = []Network{clients, front, back}
	t.Path = "client > router > director > server and back the same way"
	t.attachRouter(clients, front)
	t.attachDirectors(front, back)
	t.attachServers(back)
	t.forwardDirectors()
	t.directorRoutes(front, Gate)
	t.serverRoutes(back, Director)

	for _, prefix := range back.Prefixes {
		t.route(Gate, prefix, front, Director)
	}
}

func (t *Topology) planOneArm(front Network, mode Mode) {
	t.Networks = []Network{front}
	t.attach(Client, front, clientHost)
	t.attachDirectors(front)
	t.attachServers(front)

	if mode != NAT {
		t.Path = "client > director > server, server > client"
		return
	}

	t.Path = "client > director > server and back the same way"
	t.forwardDirectors()
	t.offlink = true
	t.serverRoutes(front, Director)
}

func (t *Topology) planTwoInterface(clients, front, back Network) {
	t.Networks = []Network{clients, front, back}
	t.Path = "client > router > director > server, server > router > client"
	t.attachRouter(clients, front)
	t.attach(Gate, back, routerHost)
	t.attachDirectors(front, back)
	t.attachServers(back)
	t.directorRoutes(front, Gate)
	t.serverRoutes(back, Gate)
}

func (t *Topology) planRemote(clients, front, back Network) {
	t.Networks = []Network{clients, front, back}
	t.Path = "client > router > director > router > server, server > router > client"
	t.attachRouter(clients, front)
	t.attach(Gate, back, routerHost)
	t.attachDirectors(front)
	t.attachServers(back)
	t.directorRoutes(front, Gate)
	t.serverRoutes(back, Gate)
}

// attachRouter puts a router between the client's network and the front.
func (t *Topology) attachRouter(clients, front Network) {
	t.attach(Client, clients, clientHost)
	t.attach(Gate, clients, routerHost)
	t.attach(Gate, front, routerHost)
	t.forwards[Gate] = true
	t.defaultRoute(Client, clients, Gate)
}

// attachDirectors gives each director an interface on each of the networks.
func (t *Topology) attachDirectors(networks ...Network) {
	for i, director := range t.directors {
		for _, n := range networks {
			t.attach(director, n, directorHost+i)
		}
	}
}

func (t *Topology) forwardDirectors() {
	for _, director := range t.directors {
		t.forwards[director] = true
	}
}

func (t *Topology) directorRoutes(n Network, gateway string) {
	for _, director := range t.directors {
		t.defaultRoute(director, n, gateway)
	}
}

func (t *Topology) attachServers(n Network) {
	for i, rs := range Servers {
		t.attach(rs, n, serverHost+1+i)
	}
}

func (t *Topology) serverRoutes(n Network, gateway string) {
	if gateway == Director && len(t.directors) > 1 {
		for _, prefix := range n.Prefixes {
			t.Gateways = append(t.Gateways, host(prefix, vipHost))
		}
	}

	for _, rs := range Servers {
		t.defaultRoute(rs, n, gateway)
	}
}

// defaultRoute gives node a default route through gateway, another node on network n.
func (t *Topology) defaultRoute(node string, n Network, gateway string) {
	for _, prefix := range n.Prefixes {
		everything := netip.PrefixFrom(netip.IPv6Unspecified(), 0)
		if prefix.Addr().Is4() {
			everything = netip.PrefixFrom(netip.IPv4Unspecified(), 0)
		}
		t.route(node, everything, n, gateway)
	}
}

func (t *Topology) route(node string, to netip.Prefix, n Network, gateway string) {
	from, _ := t.Port(node, n.Name)
	next, _ := t.Port(gateway, n.Name)
	if gateway == Director && len(t.directors) > 1 { // use the address that the MASTER holds
		next = Port{}
		for _, prefix := range n.Prefixes {
			next.Addrs = append(next.Addrs, netip.PrefixFrom(host(prefix, vipHost), prefix.Bits()))
		}
	}

	t.routes = append(t.routes, route{node, from.Interface, to, next.addrLike(to.Addr())})
}
