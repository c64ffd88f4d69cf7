package verdict

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lab"
)

// A Site is a lab that serves all its clients.
type Site struct {
	Protocol Protocol
	Mode     lab.Mode
	Layout   lab.Layout
	Family   lab.Family
	Servers  []string
	Service  Service
	Checked  bool // the service has a client_check, and machines that send it

	Clients int // how many addresses they have
	Habits  []Habit

	Rate               float64 // steady visitors a second
	Downloads, Uploads int     // percent of the requests; the others fetch a small page
}

func drawSite(d dice, checked bool) Site {
	s := Site{
		Protocol:  drawProtocol(d),
		Mode:      pick(d, lab.DR, lab.NAT, lab.TUN, lab.FNAT),
		Family:    pick(d, lab.V4, lab.V6),
		Servers:   lab.Servers[:d.between(2, 3)],
		Checked:   checked,
		Rate:      float64(d.between(4, 8)),
		Clients:   pick(d, 1, d.between(2, 9), d.between(10, 20), d.between(10, 40), d.between(20, 40)),
		Downloads: d.between(15, 45),
		Uploads:   d.between(10, 35),
	}
	if s.hasPeer() {
		s.Servers = s.Servers[:2]
	}

	s.Layout = pick(d, slices.DeleteFunc(slices.Clone(s.Mode.Layouts()), func(l lab.Layout) bool {
		return l == lab.OneArm
	})...)
	s.Service = Service{Method: s.Mode, Scheduler: pick(d, "rr", "wrr", "wlc", "lc", "sh"), DelayLoop: d.between(2, 3)}
	s.Service.LocalAddress = s.Mode == lab.FNAT && d.percent(50)
	s.Service.OnlyPings = s.Protocol == DNS && d.percent(50)

	for i := range s.Service.Servers {
		s.Service.Servers[i] = RealServer{Port: s.port(), Weight: 1}
	}

	return s
}

// peer is the node that a site with hasPeer turns into a second director.
const peer = "rs3"

// hasPeer reports whether a second director sends the client_check. In the other modes the servers' agents do.
func (s Site) hasPeer() bool { return s.Checked && s.Mode == lab.NAT }

func (s Site) String() string {
	return fmt.Sprintf("%s by %s %s, layout %s, %d servers, %s, %d clients, %v requests/s (%d%% downloads, %d%% uploads)",
		s.Protocol, s.Mode, s.Family, s.Layout, len(s.Servers), s.Service.Scheduler, s.Clients, s.Rate, s.Downloads, s.Uploads)
}

// The lab's networks.
const (
	clientsNet = iota + 1
	frontNet
	backNet
)

// Host numbers, as package lab assigns them, and some that it leaves free.
const (
	directorHost = 1
	peerHost     = 2
	nobodyHost   = 77
	vipHost      = 100
	localHost    = 200
	routerHost   = 254
)

// inFamily returns the value for the site's family.
func inFamily[T any](s Site, v4, v6 T) T {
	if s.Family == lab.V4 {
		return v4
	}
	return v6
}

// host returns an address as package lab numbers them.
func (s Site) host(network, number int) netip.Addr {
	v4 := [...]string{clientsNet: "203.0.113.", frontNet: "192.0.2.", backNet: "198.51.100."}[network]
	return netip.MustParseAddr(fmt.Sprint(inFamily(s, v4, fmt.Sprintf("2001:db8:%d::", network)), number))
}

func (s Site) network(number int) netip.Prefix {
	return netip.PrefixFrom(s.host(number, 0), inFamily(s, 24, 64))
}

func (s Site) vip() netip.Addr { return s.host(frontNet, vipHost) }

func (s Site) service() netip.AddrPort { return netip.AddrPortFrom(s.vip(), s.port()) }

func single(a netip.Addr) netip.Prefix { return netip.PrefixFrom(a, a.BitLen()) }

func (s Site) serverNet() int {
	if s.Layout == lab.Router {
		return frontNet
	}
	return backNet
}

func (s Site) server(node string) netip.Addr {
	return s.host(s.serverNet(), 11+slices.Index(lab.Servers, node))
}

// outside returns the address in the clients' network that ends in this byte. Clients use 0 to 127,
// and forged packets the rest.
func (s Site) outside(last byte) netip.Addr {
	bytes := s.host(clientsNet, 0).AsSlice()
	bytes[len(bytes)-1] = last
	a, _ := netip.AddrFromSlice(bytes)
	return a
}

// outsiders returns the prefix of 2^bits addresses from outside(first).
func (s Site) outsiders(first byte, bits int) netip.Prefix {
	return netip.PrefixFrom(s.outside(first), s.vip().BitLen()-bits)
}

// clients returns addresses that spread from 9 to 127. They are odd, because the lab's own client has an even one.
func (s Site) clients() (all []netip.Addr) {
	const first, odd = 9, 60
	for i := range s.Clients {
		all = append(all, s.outside(byte(first+2*(i*odd/s.Clients))))
	}

	return all
}

// strangers returns the addresses that scans and junk come from. The client's node has them too.
func (s Site) strangers() (all []netip.Addr) {
	const first = 3
	for i := range byte(maxStrangers) {
		all = append(all, s.outside(first+i))
	}

	return all
}

// networksOf returns the networks of a node's interfaces, eth0 first.
func (s Site) networksOf(node string) []int {
	switch {
	case node == lab.Client:
		return []int{clientsNet}
	case node == lab.Gate && (s.Layout == lab.Remote || s.Layout == lab.TwoInterface):
		return []int{clientsNet, frontNet, backNet}
	case node == lab.Gate:
		return []int{clientsNet, frontNet}
	case node == lab.Director && (s.Layout == lab.Gateway || s.Layout == lab.TwoInterface):
		return []int{frontNet, backNet}
	case node == lab.Director:
		return []int{frontNet}
	}

	return []int{s.serverNet()}
}

// device returns a node's interface on one of its networks.
func (s Site) device(node string, network int) string {
	return fmt.Sprint("eth", slices.Index(s.networksOf(node), network))
}

// addressesOf returns a node's own addresses.
func (s Site) addressesOf(node string) (all []netip.Addr) {
	if node == lab.Client {
		return s.clients()
	}

	number, ok := map[string]int{lab.Gate: routerHost, lab.Director: directorHost}[node]
	if !ok {
		return []netip.Addr{s.server(node)}
	}

	for _, network := range s.networksOf(node) {
		all = append(all, s.host(network, number))
	}

	return all
}

// gateway returns the default gateway of a node other than the router.
func (s Site) gateway(node string) netip.Addr {
	if s.Layout == lab.Gateway && isServer(node) {
		return s.host(backNet, directorHost)
	}
	return s.host(s.networksOf(node)[0], routerHost)
}

func isServer(node string) bool { return slices.Contains(lab.Servers, node) }

// ip returns the ip command for the site's family.
func (s Site) ip() string { return inFamily(s, "ip -4", "ip -6") }
