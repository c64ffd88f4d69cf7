package lab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
)

// connect makes a bridge per network in the namespace that holds the bridges (Segment), and wires
// every node's interfaces to them. It sets the nodes' sysctls first, because an interface inherits
// the defaults when it is created.
func (l *Lab) connect(ctx context.Context) error {
	for _, node := range l.Topology.Nodes {
		if err := l.Do(node, func() error { return l.prepareNode(node) }); err != nil {
			return fmt.Errorf("prepare %s: %w", node, err)
		}
	}

	return l.Do(Segment, func() error {
		if err := setSysctls(segmentSysctls); err != nil {
			return err
		}

		for _, n := range l.Topology.Networks {
			if err := l.addBridge(n); err != nil {
				return fmt.Errorf("make network %s: %w", n.Name, err)
			}
		}

		for _, p := range l.Topology.Ports {
			if err := l.plug(p); err != nil {
				return fmt.Errorf("connect %s to %s: %w", p.Node, p.Network, err)
			}
			if err := ctx.Err(); err != nil {
				return err
			}
		}

		return nil
	})
}

// disconnect removes the lab's links that still exist.
func (l *Lab) disconnect() error {
	return l.ifOurs(l.Namespace(Segment), func() error {
		for _, p := range l.Topology.Ports {
			if err := p.unplug(); err != nil {
				return err
			}
		}
		return nil
	})
}

// unplug deletes the veth pair of a node's interface, if it exists. Call it in the network
// namespace that holds the bridges.
func (p Port) unplug() error {
	link, err := netlink.LinkByName(p.BridgePort())
	if errors.As(err, &netlink.LinkNotFoundError{}) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("find link %s: %w", p.BridgePort(), err)
	}

	if err := netlink.LinkDel(link); err != nil {
		return fmt.Errorf("delete link %s: %w", p.BridgePort(), err)
	}

	return nil
}

func (l *Lab) addBridge(n Network) error {
	snooping := false // no querier here: snooping would only delay neighbour discovery
	bridge := &netlink.Bridge{
		LinkAttrs:         netlink.LinkAttrs{Name: n.Name, MTU: l.Config.MTU, TxQLen: -1},
		MulticastSnooping: &snooping,
	}

	if err := netlink.LinkAdd(bridge); err != nil {
		return err
	}

	return netlink.LinkSetUp(bridge)
}

// plug creates the veth pair that connects a node's interface to its network's bridge. Call it in
// the network namespace that holds the bridges.
func (l *Lab) plug(p Port) error {
	node, err := netns.GetFromPath(filepath.Join(netnsFolder, l.Namespace(p.Node)))
	if err != nil {
		return err
	}
	defer node.Close()

	bridge, err := netlink.LinkByName(p.Network)
	if err != nil {
		return err
	}

	veth := netlink.NewVeth(netlink.LinkAttrs{
		Name:        p.BridgePort(),
		MTU:         l.Config.MTU,
		MasterIndex: bridge.Attrs().Index,
		TxQLen:      -1,
	})

	veth.PeerName = p.Interface
	veth.PeerHardwareAddr = net.HardwareAddr(p.MAC)
	veth.PeerNamespace = netlink.NsFd(node)
	veth.PeerMTU = uint32(l.Config.MTU)

	if err := netlink.LinkAdd(veth); err != nil {
		return err
	}

	if l.Config.Tuned {
		if err := l.tune(p); err != nil {
			return err
		}
	}

	return netlink.LinkSetUp(veth)
}

// tune sets two offloads that native-mode XDP needs on a veth:
//   - Transmit checksums are filled in at once, at both ends. A sum left to the "hardware" is lost
//     when a frame of this machine becomes an xdp_frame, and the receiver drops the packet. With them
//     goes TSO, so each frame on the wire is one packet. Both ends, because GRO at a bridge port puts
//     packets together again with such partial sums.
//   - GRO is on at the far end of the director's interfaces. A veth accepts redirected frames
//     (ndo_xdp_xmit) only if its peer has a NAPI queue to take them, which it has with an XDP program
//     or with GRO on; otherwise they are counted as dropped and lost. bpf_redirect then works from the
//     director's eth0 to eth0 and eth1. XDP_TX does not look at the peer's GRO: it wants a program.
func (l *Lab) tune(p Port) error {
	if err := TXChecksum.Set(p.BridgePort(), false); err != nil {
		return err
	}

	if err := GRO.Set(p.BridgePort(), slices.Contains(l.Topology.directors, p.Node)); err != nil {
		return err
	}

	return l.Do(p.Node, func() error { return TXChecksum.Set(p.Interface, false) })
}
