//go:build kernel61

package cards

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// A network is a switch with a client and a server. Directors plug their cards into it.
type network struct{ links.Nodes }

// The switch's VLANs.
const (
	clientVLAN = 10
	serverVLAN = 20
)

// newNetwork makes one that ends with the test. Client and server have an eth0 each, without an address.
func newNetwork(t *testing.T) network {
	t.Helper()
	n := network{links.Nodes{T: t}}
	addNodes(t, "switch", "client", "server")

	n.set("switch", "ipv6/conf/default/disable_ipv6=1")
	n.ip("switch", `link add switch up type bridge mcast_snooping 0 vlan_filtering 1 vlan_default_pvid 0
		link add client up mtu %[1]d master switch type veth peer name eth0 netns client
		link add server up mtu %[1]d master switch type veth peer name eth0 netns server`, Jumbo)

	for _, node := range []string{"client", "server"} {
		// A redirect would lead around the director.
		n.set(node, "ipv4/conf/all/accept_redirects=0", "ipv4/conf/eth0/accept_redirects=0",
			"ipv6/conf/eth0/accept_redirects=0", "ipv4/conf/all/arp_ignore=1", "ipv4/conf/all/arp_announce=2")

		// They notice soon when a link is back.
		for _, family := range []string{"ipv4", "ipv6"} {
			n.set(node, family+"/neigh/eth0/retrans_time_ms=100", family+"/neigh/eth0/mcast_solicit=100")
		}
	}

	// The garbage collection of IPv6 routes would drop the path MTU that the client has learned.
	n.set("client", "ipv6/route/gc_interval=86400")
	return n
}

// addNodes makes network namespaces that end with the test.
func addNodes(t *testing.T, names ...string) {
	t.Helper()
	n := network{links.Nodes{T: t}}

	n.IP("", "netns add "+strings.Join(names, "\nnetns add "))
	t.Cleanup(func() { n.IP("", "netns delete "+strings.Join(names, "\nnetns delete ")) })

	for _, name := range names {
		n.set(name, "ipv6/conf/default/accept_dad=0")
		n.do(name, func() error { return netlink.LinkSetUp(&netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: 1}}) })
	}
}

func (n network) do(node string, f func() error) {
	n.Helper()
	must.NoError(n.T, n.In(node, f))
}

// in returns what open makes on a node.
func in[T any](n network, node string, open func() (T, error)) (made T) {
	n.Helper()
	n.do(node, func() (err error) {
		made, err = open()
		return err
	})
	return made
}

// ip runs lines of iproute2 in one process: an emulated machine starts processes slowly.
func (n network) ip(node, format string, args ...any) {
	n.Helper()
	n.IP(node, fmt.Sprintf(format, args...))
}

// run runs a command line that must succeed, and returns all that it prints.
func (n network) run(node, line string, input ...string) string {
	n.Helper()
	output, exit := n.Exec(node, strings.Join(input, "\n")+"\n", strings.Fields(line)...)
	if exit != 0 {
		n.Fatalf("%s: %s: exit status %d\n%s", node, line, exit, output)
	}
	return output
}

// set writes settings below /proc/sys/net, each given as path=value.
func (n network) set(node string, settings ...string) {
	n.Helper()

	n.do(node, func() (err error) {
		for _, setting := range settings {
			path, value, _ := strings.Cut(setting, "=")
			err = errors.Join(err, os.WriteFile("/proc/sys/net/"+path, []byte(value), 0))
		}
		return err
	})
}

func (n network) link(node, name string) netlink.Link {
	n.Helper()
	return in(n, node, func() (netlink.Link, error) { return netlink.LinkByName(name) })
}

// joinVLAN makes a port of the switch a member of a VLAN.
func (n network) joinVLAN(port string, vlan uint16, tagged bool) {
	n.Helper()
	link := n.link("switch", port)
	n.do("switch", func() error { return netlink.BridgeVlanAdd(link, vlan, !tagged, !tagged, false, true) })
}

// An uplink is a director's card or bond, and the same at the switch.
type uplink struct {
	director string
	name     string
	bond     Bond
	cables   []cable
}

// connect plugs a director into the switch. The switch's side is in no VLAN yet.
func (n network) connect(director, name string, card Card, bond Bond) uplink {
	n.Helper()
	u := uplink{director: director, name: name, bond: bond}

	if bond == NoBond {
		u.cables = []cable{takeCable(n.Nodes, card, director, name)}
		n.ip(director, "link set %s up", name)
	} else {
		u.cables = []cable{takeCable(n.Nodes, card, director, name+"a"), takeCable(n.Nodes, card, director, name+"b")}
		n.addBond(director, u)
	}

	// Whenever QEMU's vmxnet3 starts, it forgets the MAC that the bond has given it.
	if bond != NoBond && card == VMXNet3 {
		n.ip(director, "link set %s promisc on", u.cables[1].name)
	}

	if bond == LACP {
		n.addBond("switch", u)
	}

	var lines []string
	for _, port := range u.switchPorts() {
		lines = append(lines, fmt.Sprintf("link set %s up mtu %d master switch", port, Jumbo))
	}
	n.IP("switch", strings.Join(lines, "\n"))

	// Merged packets would pass where a frame is too long.
	for _, c := range u.cables {
		n.do("switch", func() error { return lab.GRO.Set(c.name, false) })
	}
	return u
}

func (n network) addBond(node string, u uplink) {
	n.Helper()
	mode := string(u.bond)
	if u.bond == LACP {
		mode += " lacp_rate fast xmit_hash_policy layer3+4"
	}

	n.ip(node, `link add %[1]s type bond miimon 100 mode %[2]s
		link set %[3]s master %[1]s
		link set %[4]s master %[1]s
		link set %[1]s up`, u.name, mode, u.cables[0].name, u.cables[1].name)
	n.Cleanup(func() { n.ip(node, "link delete %s", u.name) })
}

// switchPorts returns the uplink's ports of the switch, which knows nothing of an active-backup bond.
func (u uplink) switchPorts() []string {
	if u.bond == ActiveBackup {
		return []string{u.cables[0].name, u.cables[1].name}
	}
	return []string{u.name}
}

// carries reports whether both ends of one of the uplink's cables are ready for traffic.
func (n network) carries(u uplink, c cable) bool {
	const inUse = 0x30 // LACP's port state: collecting and distributing

	for _, node := range []string{u.director, "switch"} {
		attrs := n.link(node, c.name).Attrs()
		if attrs.OperState != netlink.OperUp {
			return false
		}

		port, isBonded := attrs.Slave.(*netlink.BondSlave)
		if isBonded && port.MiiStatus != netlink.BondLinkUp {
			return false
		}
		if isBonded && u.bond == LACP && port.AdActorOperPortState&inUse != inUse {
			return false
		}
	}
	return true
}

// reaches reports whether a node exchanges packets with an address. No load balancing takes part.
func (n network) reaches(node string, address netip.Addr) bool {
	const closedPort = 9
	err := n.In(node, func() error {
		_, err := net.DialTimeout("tcp", netip.AddrPortFrom(address, closedPort).String(), 300*time.Millisecond)
		return err
	})
	return errors.Is(err, syscall.ECONNREFUSED)
}
