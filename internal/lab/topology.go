package lab

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
)

// The nodes. Node N of lab L is the network namespace L-N. Segment holds the networks' bridges.
const (
	Client   = "client"
	Gate     = "router"
	Director = "director" // in a lab with one director; see Directors for a lab with two
	Segment  = "segment"
)

// Directors are the director nodes of a lab with two directors. The first has the higher VRRP priority.
var Directors = []string{"director1", "director2"}

// Servers are the nodes that are real servers.
var Servers = []string{"rs1", "rs2", "rs3"}

// A Network is one Ethernet segment of a lab. It is a bridge with the network's name, in a
// namespace that holds all bridges.
type Network struct {
	Name     string         `json:"name"`
	Prefixes []netip.Prefix `json:"prefixes"`

	number byte // the last but one byte of its MACs
}

// A Port is one interface of a node on a network.
type Port struct {
	Node      string         `json:"node"`
	Interface string         `json:"interface"`
	Network   string         `json:"network"`
	MAC       MAC            `json:"mac"`
	Addrs     []netip.Prefix `json:"addresses"`
}

// MAC is a hardware address that is text in JSON.
type MAC net.HardwareAddr

func (m MAC) String() string { return net.HardwareAddr(m).String() }

// MarshalText formats the address like "02:00:00:00:02:01".
func (m MAC) MarshalText() ([]byte, error) { return []byte(m.String()), nil }

// UnmarshalText parses the format of MarshalText.
func (m *MAC) UnmarshalText(text []byte) error {
	mac, err := net.ParseMAC(string(text))
	*m = MAC(mac)
	return err
}

// BridgePort returns the name of the bridge's end of the veth pair that connects this interface to its network.
func (p Port) BridgePort() string { return p.Node + "-" + p.Interface }

// addrLike returns the port's address of the same family as a, or the zero Addr.
func (p Port) addrLike(a netip.Addr) netip.Addr {
	for _, prefix := range p.Addrs {
		if prefix.Addr().Is4() == a.Is4() {
			return prefix.Addr()
		}
	}
	return netip.Addr{}
}

// A route sends packets for a prefix to a gateway on the node's interface.
type route struct {
	node, iface string
	to          netip.Prefix
	via         netip.Addr
}

// Topology describes a lab's nodes, networks, addresses and routes. It is pure data, and depends only on the Config.
type Topology struct {
	Nodes    []string     `json:"nodes"` // without the segment
	Networks []Network    `json:"networks"`
	Ports    []Port       `json:"ports"`
	VIPs     []netip.Addr `json:"vips"`
	// Gateways are where the servers send what is for clients, if that moves with the VIPs.
	Gateways []netip.Addr `json:"gateways,omitempty"`
	// Path tells in words which way a request and its reply take once the director balances.
	Path string `json:"path"`

	directors []string // the nodes that balance
	routes    []route
	forwards  map[string]bool // nodes with ip_forward=1
	// offlink servers have no route to their own network: all they send goes to their gateway, so
	// that replies to a client on the same segment return through a one-armed NAT director.
	offlink bool
}

// Host numbers: the last number of the addresses in each network, in both families, and the last
// byte of the MACs.
const (
	directorHost = 1
	clientHost   = 10
	serverHost   = 10 // plus 1, 2, 3
	vipHost      = 100
	routerHost   = 254
)

// The networks, from documentation prefixes (RFC 5737, RFC 3849).
var (
	clientsNet = network("clients", 1, "203.0.113.0/24", "2001:db8:1::/64")
	frontNet   = network("front", 2, "192.0.2.0/24", "2001:db8:2::/64")
	backNet    = network("back", 3, "198.51.100.0/24", "2001:db8:3::/64")
)

func network(name string, number byte, prefixes ...string) Network {
	n := Network{Name: name, number: number}
	for _, p := range prefixes {
		n.Prefixes = append(n.Prefixes, netip.MustParsePrefix(p))
	}
	return n
}

// only returns n with only the prefixes of family f.
func (n Network) only(f Family) Network {
	var kept []netip.Prefix
	for _, p := range n.Prefixes {
		if f == Both || p.Addr().Is4() == (f == V4) {
			kept = append(kept, p)
		}
	}

	n.Prefixes = kept
	return n
}

// host returns the address in prefix that ends in number, which reads the same in both families: 192.0.2.100 and
// 2001:db8:2::100.
func host(prefix netip.Prefix, number int) netip.Addr {
	if prefix.Addr().Is4() {
		a := prefix.Addr().As4()
		a[3] = byte(number)
		return netip.AddrFrom4(a)
	}
	return netip.MustParseAddr(fmt.Sprintf("%s%d", prefix.Addr(), number))
}

// attach adds the next interface of node, on network n. number is the last part of its addresses and of its MAC.
func (t *Topology) attach(node string, n Network, number int) {
	port := Port{
		Node:    node,
		Network: n.Name,
		MAC:     MAC{0x02, 0, 0, 0, n.number, byte(number)}, // 02: locally administered
	}

	taken := 0
	for _, p := range t.Ports {
		if p.Node == node {
			taken++
		}
	}

	port.Interface = fmt.Sprintf("eth%d", taken)
	if taken == 0 {
		t.Nodes = append(t.Nodes, node)
	}

	for _, prefix := range n.Prefixes {
		port.Addrs = append(port.Addrs, netip.PrefixFrom(host(prefix, number), prefix.Bits()))
	}

	t.Ports = append(t.Ports, port)
}

// Port finds a node's interface on a network.
func (t *Topology) Port(node, network string) (Port, bool) {
	for _, p := range t.Ports {
		if p.Node == node && p.Network == network {
			return p, true
		}
	}
	return Port{}, false
}

// DirectorNodes returns the nodes that balance.
func (t *Topology) DirectorNodes() []string { return slices.Clone(t.directors) }

// VIP returns the virtual address of family f, V4 or V6, or the zero Addr if the lab has none.
func (t *Topology) VIP(f Family) netip.Addr {
	for _, vip := range t.VIPs {
		if vip.Is4() == (f == V4) {
			return vip
		}
	}
	return netip.Addr{}
}

// Addr returns a node's first address of family f, V4 or V6, or the zero Addr if it has none.
func (t *Topology) Addr(node string, f Family) netip.Addr {
	for _, p := range t.Ports {
		for _, a := range p.Addrs {
			if p.Node == node && a.Addr().Is4() == (f == V4) {
				return a.Addr()
			}
		}
	}

	return netip.Addr{}
}
