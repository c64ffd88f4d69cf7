package devices

import (
	"errors"
	"fmt"
	"net/netip"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/test/must"
)

// A Kind is a way to join the director and another host. Both have the device that it names.
type Kind string

// The kinds. All but the first two, Tun and the cards pass the switch.
const (
	Direct     Kind = "direct"   // one veth pair: packets arrive whole, and nobody makes their checksums
	BigTCP     Kind = "big-tcp"  // the same, with packets of over 64 KB
	Veth       Kind = "veth"     // the director gets whole packets without checksums
	GRO        Kind = "gro"      // veth that gets single frames and joins them, as a card does
	Prepared   Kind = "prepared" // veth that is fit for native XDP, and is given it by a flag
	Bridge     Kind = "bridge"
	VLAN       Kind = "vlan"
	Bond       Kind = "bond"
	Macvlan    Kind = "macvlan"
	Tap        Kind = "tap"         // with the offloads of a virtual machine; the other host has veth
	Tun        Kind = "tun"         // no Ethernet headers: only a way out, for direct routing
	Virtio     Kind = "virtio"      // an emulated card whose driver has XDP
	E1000      Kind = "e1000"       // one whose driver has none
	VirtioBond Kind = "virtio-bond" // a bond over a card
	VirtioVLAN Kind = "virtio-vlan" // a VLAN on a card
)

// stacked has the commands that put a device (1) over a port (2).
var stacked = map[Kind]string{
	Bridge:  "link add %[1]s type bridge; link set %[2]s master %[1]s",
	VLAN:    "link add %[1]s link %[2]s type vlan id 5",
	Bond:    "link add %[1]s type bond mode active-backup; link set %[2]s master %[1]s",
	Macvlan: "link add %[1]s link %[2]s type macvlan",
}

// parts returns the kind of the port, and of the device over it if there is one.
func (k Kind) parts() (port, over Kind) {
	switch {
	case k == VirtioBond:
		return Virtio, Bond
	case k == VirtioVLAN:
		return Virtio, VLAN
	case stacked[k] != "":
		return Veth, k
	}

	return k, ""
}

// Exists reports whether the kernel has such devices. The kind must be a type of ip-link(8).
func (k Kind) Exists(t *testing.T) (exists bool) {
	t.Helper()

	must.NoError(t, namespace.OnOwnThread(func() error {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return err
		}
		err := netlink.LinkAdd(&netlink.GenericLink{LinkAttrs: netlink.LinkAttrs{Name: "probe"}, LinkType: string(k)})
		exists = !errors.Is(err, unix.EOPNOTSUPP)
		return nil
	}))

	return exists
}

// hook is where the data path has to attach.
func (k Kind) hook() string {
	switch k {
	case Virtio, VirtioBond, Prepared:
		return "xdp"
	case Tun:
		return ""
	default:
		return "tc"
	}
}

// A link joins two hosts. Its number decides its names and addresses.
type link int

// The ends of a link. The director is at the near one.
const (
	near = 1
	far  = 2
)

// device is the name of the interface that has the addresses, at both ends. It tells Drover nothing.
func (l link) device() string { return fmt.Sprintf("net%d", l) }

func (l link) addr(end int, f lab.Family) netip.Addr {
	if f == lab.V4 {
		return netip.AddrFrom4([4]byte{198, 51, 100, byte(4*int(l) + end)})
	}
	return netip.MustParseAddr(fmt.Sprintf("2001:db8:3:%d::%d", l, end))
}

// join makes a link.
func (s *Site) join(t *testing.T, kind Kind, a, b Host) link {
	t.Helper()

	s.last++

	l := s.last
	below, over := kind.parts()
	port := l.device()
	stack := ""
	if over != "" {
		port = fmt.Sprintf("port%d", l)
		stack = fmt.Sprintf(stacked[over]+"; link set %[2]s up;", l.device(), port)
	}

	switch below {
	case Direct, BigTCP:
		a.ip(t, "link add %s type veth peer name %[1]s netns %s", port, b.name)
	case Tun:
		relay(t, openTap(t, a, port, Tun), openTap(t, b, port, Tun))
	case Virtio, E1000:
		takeCards(t, below, port, a, b)
	default:
		s.throughSwitch(t, below, port, a, b)
	}

	if kind == BigTCP {
		must.NoError(t, b.Do(func() error { // IPv4 has it since Linux 6.3, and older kernels ignore the request
			const size = 185_000
			device := &netlink.Device{LinkAttrs: netlink.LinkAttrs{Name: port}}
			return errors.Join(netlink.LinkSetGSOMaxSize(device, size), netlink.LinkSetGSOIPv4MaxSize(device, size))
		}))
	}

	for end, h := range map[int]Host{near: a, far: b} {
		h.ip(t, "%s link set %s up; address add %v/30 dev %[2]s; address add %[4]v/64 dev %[2]s nodad",
			stack, l.device(), l.addr(end, lab.V4), l.addr(end, lab.V6))
	}

	return l
}

// throughSwitch joins two hosts by a bridge, whose port towards b has no offloads. There the kernel does what a
// sending card does: it cuts packets up and makes their checksums, as the packet's metadata says. So b gets frames as
// from a wire, and checks them. The hosts' own devices keep their offloads.
func (s *Site) throughSwitch(t *testing.T, kind Kind, port string, a, b Host) {
	t.Helper()

	const veth = "link add %s type veth peer name %s netns %s;"
	toA, toB := port+"a", port+"b"
	pairs := fmt.Sprintf(veth, toB, port, b.name)
	if kind == Tap {
		relay(t, openTap(t, a, port, Tap), openTap(t, s.wires, toA, Tap))
	} else {
		pairs += fmt.Sprintf(veth, toA, port, a.name)
	}

	s.wires.ip(t, "%s link add %s up type bridge mcast_snooping 0; link set %s up master %[2]s; link set %[4]s up master %[2]s",
		pairs, port+"br", toA, toB)
	s.wires.offload(t, toB, lab.TXChecksum, false)

	switch kind {
	case Tap:
		b.offload(t, port, lab.GRO, true) // fewer ACKs for the relay, which is slow
	case GRO:
		s.wires.offload(t, toA, lab.TXChecksum, false)
		a.offload(t, port, lab.GRO, true)
		b.offload(t, port, lab.GRO, true)
	case Prepared:
		s.wires.offload(t, toA, lab.TXChecksum, false)
		s.wires.offload(t, toA, lab.GRO, true)
	}
}
