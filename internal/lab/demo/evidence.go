package demo

import (
	"bytes"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/capture"
)

// evidence holds the recorded packets, with the topology and the addresses needed to check them.
type evidence struct {
	play
	topology *lab.Topology
	family   lab.Family
	service  netip.AddrPort
	client   netip.Addr
	packets  []capture.Packet

	requests, replies crossings // replies is empty except in modes NAT and FNAT
}

func newEvidence(p play, t *lab.Topology, f lab.Family, packets []capture.Packet) *evidence {
	e := &evidence{
		play:     p,
		topology: t,
		family:   f,
		packets:  packets,
		service:  service(t, f),
		client:   t.Addr(lab.Client, f),
	}

	e.requests = e.match(e.isRequest, e.isForwarded)
	if p.mode.Translates() {
		e.replies = e.match(e.isReply, e.isReturned)
	}

	return e
}

// servers returns the name of the real servers' network. It is the last of the networks on which packets were captured.
func (e *evidence) servers() string { return e.networks[len(e.networks)-1] }

// inside returns the name of the network on which the director sends to the servers.
func (e *evidence) inside() string {
	if e.mode == lab.TUN || e.mode == lab.FNAT {
		return "front"
	}
	return e.servers()
}

// source returns the address from which the servers see the requests come.
func (e *evidence) source() netip.Addr {
	if e.mode == lab.FNAT {
		return e.topology.Addr(lab.Director, e.family)
	}
	return e.client
}

// mac returns the MAC address of a node on a network.
func (e *evidence) mac(node, network string) lab.MAC {
	port, _ := e.topology.Port(node, network)
	return port.MAC
}

// isRequest reports whether p is a client's packet on its way into the director.
func (e *evidence) isRequest(p capture.Packet) bool {
	return e.at(p, lab.Director, "front") &&
		p.Destination == e.service &&
		bytes.Equal(p.To, e.mac(lab.Director, "front"))
}

// isForwarded reports whether p is a client's packet that the director has forwarded.
func (e *evidence) isForwarded(p capture.Packet) bool {
	return e.at(p, lab.Director, e.inside()) &&
		p.Source.Addr() == e.source() &&
		bytes.Equal(p.From, e.mac(lab.Director, e.inside()))
}

// isReply reports whether p is a server's reply on its way into the director.
func (e *evidence) isReply(p capture.Packet) bool {
	return e.at(p, lab.Director, e.inside()) &&
		p.Destination.Addr() == e.source() &&
		bytes.Equal(p.To, e.mac(lab.Director, e.inside()))
}

// isReturned reports whether p is a reply that the director has forwarded to the client.
func (e *evidence) isReturned(p capture.Packet) bool {
	return e.at(p, lab.Director, "front") &&
		p.Destination.Addr() == e.client &&
		bytes.Equal(p.From, e.mac(lab.Director, "front"))
}

func (e *evidence) at(p capture.Packet, node, network string) bool {
	return p.Node == node && p.Network == network
}

// crossings holds the captured packets of one direction: requests or replies. It pairs each packet that entered the
// director with the same packet as it left, and lists the packets without a partner.
type crossings struct {
	pairs    []pair
	lost     []capture.Packet // went in, never came out
	invented []capture.Packet // came out, never went in
}

type pair struct{ before, after capture.Packet }

// An identity holds the parts of a packet that the director never changes. It serves to recognize
// one packet in the capture both before and after the director.
type identity struct {
	client   netip.AddrPort
	seq, ack uint32
	flags    string
	payload  string
}

func (e *evidence) identify(p capture.Packet) identity {
	client := p.Source
	if p.Destination.Addr() == e.client {
		client = p.Destination
	}
	if e.mode == lab.FNAT { // it changes the port too, so the random sequence numbers must do
		client = netip.AddrPort{}
	}

	return identity{client, p.Seq, p.Ack, p.Flags, string(p.Payload)}
}

// match pairs each packet that entered the director (in) with the same packet as it left (out). Retransmissions pair up
// in order.
func (e *evidence) match(in, out func(capture.Packet) bool) crossings {
	var c crossings
	waiting := map[identity][]capture.Packet{}
	for _, p := range e.packets {
		if out(p) {
			waiting[e.identify(p)] = append(waiting[e.identify(p)], p)
		}
	}

	for _, p := range e.packets {
		if !in(p) {
			continue
		}

		id := e.identify(p)
		if len(waiting[id]) == 0 {
			c.lost = append(c.lost, p)
			continue
		}

		c.pairs = append(c.pairs, pair{p, waiting[id][0]})
		waiting[id] = waiting[id][1:]
	}

	for _, rest := range waiting {
		c.invented = append(c.invented, rest...)
	}

	return c
}

// fromService returns the captured packets from the VIP that crossed a node's bridge port. For the
// director, and for all nodes in modes NAT and FNAT, that is the port on the network named "front".
// Otherwise it is the port on the real servers' network.
func (e *evidence) fromService(node string) []capture.Packet {
	network := "front"
	if !e.mode.Translates() && node != lab.Director {
		network = e.servers()
	}

	return slices.DeleteFunc(slices.Clone(e.packets), func(p capture.Packet) bool {
		return !e.at(p, node, network) || p.Source != e.service
	})
}

// owner returns the name of the node with this MAC address, or the address as text if no node has it.
func (e *evidence) owner(mac []byte) string {
	for _, p := range e.topology.Ports {
		if bytes.Equal(p.MAC, mac) {
			return p.Node
		}
	}
	return lab.MAC(mac).String()
}
