package system

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
)

// A hostChange is something that an operator or another program does to a director's host. If it
// takes away what clients need, it returns a function that undoes it.
type hostChange struct {
	name string
	do   func(h *changingHost, p lab.Port) (undo func())
}

// harmlessChanges leave the director all that it needs, and may come while another change is in effect.
var harmlessChanges = []hostChange{
	{"remove a program", func(h *changingHost, _ lab.Port) func() {
		pins, _ := filepath.Glob(filepath.Join(h.pinFolder(), "[hl][oi][on]k_*"))
		if len(pins) > 0 {
			pin := pins[h.random.IntN(len(pins))]
			h.t.Log(filepath.Base(pin))
			_ = os.Remove(pin) // the director may have been faster
		}

		return nil
	}},
	{"remove the qdisc", func(h *changingHost, p lab.Port) func() { // it has the hooks before Linux 6.6
		_, _ = h.try(lab.Director, "tc qdisc del clsact dev "+p.Interface)
		return nil
	}},
	{"write a sysctl", func(h *changingHost, _ lab.Port) func() {
		h.run(lab.Director, "sysctl -w "+oneOf(h.random, "net.ipv4.ip_forward=1 net.ipv4.ip_forward=0", "net.ipv6.conf.all.forwarding=0", "net.ipv4.conf.lo.accept_local=0"))
		return nil
	}},
	{"take lo down", func(h *changingHost, _ lab.Port) func() { h.ip("link set lo down"); return nil }},
	{"flush the neighbours", func(h *changingHost, _ lab.Port) func() { h.ip("neigh flush all"); return nil }},
	{"add and delete another interface", func(h *changingHost, _ lab.Port) func() {
		address := map[lab.Family]string{lab.V4: "203.0.113.200/32", lab.V6: "2001:db8:9::1/64"}[h.Config.Family]
		h.ip("link add other0 up type veth peer name other1", "address add "+address+" dev other0", "link del other0")
		return nil
	}},
}

var linkChanges = []hostChange{
	{"delete the interface", func(h *changingHost, p lab.Port) func() {
		h.ip("link del " + p.Interface)
		return func() { h.create(p) }
	}},
	{"delete and create the interface", func(h *changingHost, p lab.Port) func() {
		h.ip("link del " + p.Interface)
		h.create(p)
		return nil
	}},
	{"take the interface down", func(h *changingHost, p lab.Port) func() {
		h.ip("link set " + p.Interface + " down")
		return func() { h.configure(p, p.Interface) }
	}},
	{"pull the cable", func(h *changingHost, p lab.Port) func() {
		h.ipAtSwitch("link set " + p.BridgePort() + " down")
		return func() { h.ipAtSwitch("link set " + p.BridgePort() + " up") }
	}},
	{"rename the interface", func(h *changingHost, p lab.Port) func() {
		h.rename(p, p.Interface, "renamed")
		return func() { h.rename(p, "renamed", p.Interface) }
	}},
	{"put the interface into a bridge", func(h *changingHost, p lab.Port) func() {
		h.ip("link add br0 type bridge mcast_snooping 0", "address flush scope global dev "+p.Interface, "link set "+p.Interface+" master br0")
		h.configure(p, "br0")
		return func() {
			h.ip("link del br0")
			h.configure(p, p.Interface)
		}
	}},
	{"remove the addresses", func(h *changingHost, p lab.Port) func() {
		h.ip("address flush scope global dev " + p.Interface)
		return func() { h.configure(p, p.Interface) }
	}},
	{"change the MAC address", func(h *changingHost, p lab.Port) func() {
		h.ip(fmt.Sprintf("link set %s address 02:d0:00:00:%02x:%02x",
			p.Interface, h.random.IntN(256), h.random.IntN(256)))
		return nil
	}},
	{"renumber the interface", func(h *changingHost, p lab.Port) func() {
		if _, inner := h.Topology.Port(lab.Servers[0], p.Network); inner && h.Config.Mode == lab.NAT {
			return nil // its address is the servers' gateway
		}

		other := p
		other.Addrs = nil
		for _, a := range p.Addrs {
			b := a.Addr().AsSlice()
			b[len(b)-1] += 50 // no machine of the lab has it
			address, _ := netip.AddrFromSlice(b)
			other.Addrs = append(other.Addrs, netip.PrefixFrom(address, a.Bits()))
		}

		h.ip("address flush scope global dev " + p.Interface)
		h.configure(other, p.Interface)

		return func() {
			h.ip("address flush scope global dev " + p.Interface)
			h.configure(p, p.Interface)
		}
	}},
	{"lower the MTU", func(h *changingHost, p lab.Port) func() {
		h.ip(fmt.Sprintf("link set %s mtu %d", p.Interface, oneOf(h.random, 1400, 1500)))
		return nil
	}},
	{"add a route that drops", func(h *changingHost, _ lab.Port) func() {
		route := "blackhole " + h.Topology.Addr(oneOf(h.random, lab.Servers...), h.Config.Family).String()
		h.ip("route add " + route)
		return func() { h.ip("route flush type blackhole") } // an IPv6 one is gone already if lo was down
	}},
	{"delete the default route", (*changingHost).deleteDefaultRoute},
	{"add a rule that drops", func(h *changingHost, _ lab.Port) func() {
		rule := "prohibit pref 100 to " + h.Topology.Addr(oneOf(h.random, lab.Servers...), h.Config.Family).String()
		h.ip("rule add " + rule)
		return func() { h.ip("rule del " + rule) }
	}},
}

func (h *changingHost) deleteDefaultRoute(lab.Port) (undo func()) {
	h.ip("route del default")
	return func() {
		for _, p := range h.ports() {
			h.configure(p, p.Interface)
		}
	}
}

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

func (h *changingHost) ip(lines ...string) {
	h.t.Helper()

	for _, line := range lines {
		if strings.HasPrefix(line, "r") { // a route or a rule
			line = map[lab.Family]string{lab.V4: "-4 ", lab.V6: "-6 "}[h.Config.Family] + line
		}
		ip(h.t, "-n "+h.Namespace(lab.Director)+" "+line)
	}
}

func (h *changingHost) ipAtSwitch(line string) { ip(h.t, "-n "+h.Namespace(lab.Segment)+" "+line) }

func (h *changingHost) rename(p lab.Port, from, to string) {
	h.ip("link set "+from+" down", "link set "+from+" name "+to)
	h.configure(p, to)
}

// create makes a deleted interface again, as the lab had made it.
func (h *changingHost) create(p lab.Port) {
	h.ip(fmt.Sprintf("link add %s address %s type veth peer name %s netns %s",
		p.Interface, p.MAC, p.BridgePort(), h.Namespace(lab.Segment)))
	if h.Config.Tuned {
		h.must(h.Do(lab.Segment, func() error { return lab.TXChecksum.Set(p.BridgePort(), false) }))
		h.must(h.Do(lab.Segment, func() error { return lab.GRO.Set(p.BridgePort(), true) }))
		h.must(h.Do(lab.Director, func() error { return lab.TXChecksum.Set(p.Interface, false) }))
	}

	h.ipAtSwitch("link set " + p.BridgePort() + " up master " + p.Network)
	h.configure(p, p.Interface)
}

// configure does what ifup does, to the device that stands for a port.
func (h *changingHost) configure(p lab.Port, device string) {
	h.ip("link set " + device + " up")
	for _, address := range p.Addrs {
		h.ip(fmt.Sprintf("address replace %s dev %s", address, device))
	}

	if gate, ok := h.Topology.Port(lab.Gate, p.Network); ok {
		h.ip(fmt.Sprintf("route replace default via %s dev %s", gate.Addrs[0].Addr(), device))
	}
}
