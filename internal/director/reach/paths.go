package reach

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// A route is the host's way to a server. The zero value means that it has none.
type route struct {
	link   string
	direct bool // it has no gateway
}

// A network is the host's interfaces and routes at one moment.
type network struct {
	links   map[string]status.LinkState // empty for one that works
	routeTo func(netip.Addr) route
}

// paths finds the links to servers. It remembers them, because an interface that is set down loses its routes.
type paths struct {
	network
	before, now map[netip.Addr]string // the link to each server, in the last round and in this one
}

// begin starts a round of calls to deadLink. Servers that the last round has not asked about are forgotten.
func (p *paths) begin(n network) {
	p.network = n
	p.before = p.now
	p.now = map[netip.Addr]string{}
}

// deadLink returns the link to a server if that is dead, and else the zero value. If the route has
// left a dead link for a gateway, such as the default one, the server counts as reached only while
// it passes its checks.
func (p *paths) deadLink(server netip.Addr, passing bool) status.DeadLink {
	r := p.routeTo(server)
	was := p.before[server]
	p.now[server] = cmp.Or(r.link, was)
	if lost := p.ifDead(was); lost.Interface != "" && !r.direct {
		p.now[server] = was
		if !passing || r.link == "" {
			return lost
		}
	}

	return p.ifDead(r.link)
}

func (n *network) ifDead(name string) status.DeadLink {
	state, exists := n.links[name]
	switch {
	case name == "", exists && state == "":
		return status.DeadLink{}
	case !exists:
		state = status.LinkGone
	}

	return status.DeadLink{Interface: name, State: state}
}

// forgetGone forgets the links that no longer exist.
func (p *paths) forgetGone() {
	for server, name := range p.now {
		if _, exists := p.links[name]; !exists {
			delete(p.now, server)
		}
	}
}

// readNetwork reads the interfaces of the calling thread's network namespace.
func readNetwork() (network, error) {
	all, err := rtnl.Links()
	if err != nil {
		return network{}, fmt.Errorf("list interfaces: %w", err)
	}

	links := map[string]status.LinkState{}
	names := map[int]string{}
	for _, link := range all {
		a := link.Attrs()
		links[a.Name] = stateOf(a.Flags)
		names[a.Index] = a.Name
	}

	routes := map[netip.Addr]route{} // pools share servers
	return network{links, func(server netip.Addr) route {
		if _, known := routes[server]; !known {
			if found, err := netlink.RouteGet(server.AsSlice()); err == nil && len(found) > 0 {
				routes[server] = route{names[found[0].LinkIndex], found[0].Gw == nil && found[0].Via == nil}
			}
		}
		return routes[server]
	}}, nil
}

func stateOf(flags net.Flags) status.LinkState {
	switch {
	case flags&net.FlagUp == 0:
		return status.LinkDown
	case flags&net.FlagRunning == 0:
		return status.LinkNoCarrier
	}

	return ""
}
