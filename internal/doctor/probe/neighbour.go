package probe

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
	"golang.org/x/sys/unix"
)

// Stranger is a sender for an ARP request that is in no host's network: the IPv4 dummy address (RFC 7600, Section 6).
// Unlike 0.0.0.0, it does not look like a conflict to a host that is starting up (RFC 5227, Section 2.1.1).
var Stranger = netip.AddrFrom4([4]byte{192, 0, 0, 8})

// A Query is an ordinary ARP request (RFC 826) or neighbour solicitation (RFC 4861, Section 4.3). Its sender must be
// Stranger or an address of this host that is no VIP, because receivers cache it.
type Query struct {
	Link           Link
	Sender, Target netip.Addr
	// Ours means that this host has the target, so that no answer is expected. The query is sent only once.
	Ours bool
}

const (
	attempts     = 3
	queryTimeout = 250 * time.Millisecond // for each attempt
	mostOwners   = 8                      // the limit of answers to one query
)

// Resolve returns the MACs that answer each query. A query that could not be sent is missing from the result.
func (s *Session) Resolve(ctx context.Context, queries []Query) map[Query][]MAC {
	owners := map[Query][]MAC{}
	byTarget := map[netip.Addr][]Query{}
	for _, q := range queries {
		if !slices.Contains(byTarget[q.Target], q) {
			byTarget[q.Target] = append(byTarget[q.Target], q)
		}
	}

	handle := func(f frame) {
		target, asker, mac := parseAdvert(f)
		for _, q := range byTarget[target] {
			known, sent := owners[q]
			if sent &&
				q.Sender == asker &&
				q.Link.Index == f.link &&
				len(known) < mostOwners &&
				!slices.Contains(known, mac) {
				owners[q] = append(known, mac)
			}
		}
	}

	for attempt := range attempts {
		var open []Query
		for _, same := range byTarget {
			for _, q := range same {
				due := len(owners[q]) == 0 && (attempt == 0 || !q.Ours)
				if due && s.send(q.frame()) == nil {
					owners[q] = nil
					open = append(open, q)
					s.drain(handle)
				}
			}
		}

		s.receive(ctx, queryTimeout, handle, func() bool {
			return !slices.ContainsFunc(open, func(q Query) bool { return q.Ours || len(owners[q]) == 0 })
		})
	}

	return owners
}

func (q Query) frame() frame {
	if q.Target.Is4() {
		return frame{q.Link.Index, MAC{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}, unix.ETH_P_ARP, serialize(&layers.ARP{
			AddrType:          layers.LinkTypeEthernet,
			Protocol:          layers.EthernetTypeIPv4,
			Operation:         layers.ARPRequest,
			SourceHwAddress:   q.Link.MAC[:],
			SourceProtAddress: q.Sender.AsSlice(),
			DstHwAddress:      make([]byte, len(MAC{})),
			DstProtAddress:    q.Target.AsSlice(),
		})}
	}

	t := q.Target.As16()
	group := [16]byte{0: 0xff, 1: 2, 11: 1, 12: 0xff, 13: t[13], 14: t[14], 15: t[15]} // RFC 4291, Section 2.7.1
	ip := &layers.IPv6{
		Version:    6,
		NextHeader: layers.IPProtocolICMPv6,
		HopLimit:   255,
		SrcIP:      q.Sender.AsSlice(),
		DstIP:      group[:],
	}

	icmp := &layers.ICMPv6{TypeCode: layers.CreateICMPv6TypeCode(layers.ICMPv6TypeNeighborSolicitation, 0)}
	_ = icmp.SetNetworkLayerForChecksum(ip) // fails only for a layer that is not IP

	return frame{q.Link.Index, MAC{0x33, 0x33, 0xff, t[13], t[14], t[15]}, unix.ETH_P_IPV6, serialize(ip, icmp, &layers.ICMPv6NeighborSolicitation{
		TargetAddress: t[:],
		Options:       layers.ICMPv6Options{{Type: layers.ICMPv6OptSourceAddress, Data: q.Link.MAC[:]}},
	})}
}

// parseAdvert reads an ARP reply or a neighbour advertisement. It returns zero values for any other frame.
func parseAdvert(f frame) (target, asker netip.Addr, mac MAC) {
	if f.etherType == unix.ETH_P_ARP {
		var arp layers.ARP
		if arp.DecodeFromBytes(f.data, gopacket.NilDecodeFeedback) != nil || len(arp.SourceHwAddress) != len(mac) {
			return target, asker, mac
		}
		return addrOf(arp.SourceProtAddress), addrOf(arp.DstProtAddress), MAC(arp.SourceHwAddress)
	}

	const icmpHeader = 4
	p, ok := parseIP(f.data)
	var advert layers.ICMPv6NeighborAdvertisement
	if !ok || p.protocol != unix.IPPROTO_ICMPV6 || len(p.payload) < icmpHeader || p.payload[0] != layers.ICMPv6TypeNeighborAdvertisement ||
		advert.DecodeFromBytes(p.payload[icmpHeader:], gopacket.NilDecodeFeedback) != nil {
		return target, asker, mac
	}

	mac = f.peer
	for _, o := range advert.Options {
		if o.Type == layers.ICMPv6OptTargetAddress && len(o.Data) == len(mac) {
			mac = MAC(o.Data)
		}
	}

	return addrOf(advert.TargetAddress), p.to, mac
}
