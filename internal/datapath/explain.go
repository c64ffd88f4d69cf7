package datapath

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"
	"unsafe"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/ringbuf"
	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A Query describes a hypothetical incoming packet for Table.Explain.
type Query struct {
	Protocol  lvs.Protocol
	From, To  netip.AddrPort
	Interface string // "": the interface of the route to From, or else the first attached one
	Flags     string // TCP flags, one letter each: S F R A; "" means S. For SCTP: INIT, SHUTDOWN, ABORT or SACK
}

// An Explanation says what the data path would do with a packet, and why.
type Explanation struct {
	Interface  string
	Outcome    Counter
	Mark       uint32
	Marks      []lvs.MarkRule    // the mark rules that matched, in order
	Access     *lvs.AccessRule   // the access rule that decided; nil: none
	Existing   *lvs.Connection   // the connection that it belongs to; nil: none
	Created    *lvs.Connection   // the connection that it would create; nil: none
	Service    *lvs.ServiceState // nil: none
	Persistent bool              // persistence chose the server, not the scheduler
	Chosen     netip.AddrPort    // the real server; the zero value: none
	Choices    []Choice          // set only for a new connection
	Device     string            // the outgoing interface; "": the packet is not sent
	Frame      []byte            // the frame as it would be sent
}

// A Choice is one real server in the explanation of a packet, with the reason why it was or was not
// chosen for that packet.
type Choice struct {
	lvs.Destination
	Overloaded bool
	Why        string
}

// Explain reports what would happen to a packet. It runs the real BPF programs on a copy of the maps, so it changes
// nothing.
func (t *Table) Explain(q Query) (*Explanation, error) {
	if lvs.FamilyOf(q.From.Addr()) != lvs.FamilyOf(q.To.Addr()) {
		return nil, errors.New("source and destination are of different families")
	}

	in, err := q.ingress(t)
	if err != nil {
		return nil, err
	}

	objects, err := t.copyMaps()
	if err != nil {
		return nil, err
	}
	defer objects.Close() //nolint:errcheck // a copy

	if t.outgrown() { // the maps grew while they were copied
		if err := t.followGrowth(); err != nil {
			return nil, err
		}
		return t.Explain(q)
	}

	copied, err := newTable(&objects.directorMaps)
	if err != nil {
		return nil, err
	}
	defer copied.unmap() //nolint:errcheck // a copy

	e := &Explanation{Interface: in.Name}
	if e.Existing, err = copied.connectionOf(q); err != nil {
		return nil, err
	}

	before, err := copied.hits()
	if err != nil {
		return nil, err
	}

	note, frame, err := copied.runPacket(objects, q, in)
	if err != nil {
		return nil, err
	}

	after, err := copied.hits()
	if err != nil {
		return nil, err
	}

	e.Marks, e.Access = after.since(before)
	if err := copied.fillExplanation(e, q, note, frame); err != nil {
		return nil, err
	}

	return e, t.explainService(e, q)
}

// ruleHits is a snapshot of the mark and access rules with their hit counters.
type ruleHits struct {
	marks  []lvs.MarkRule
	access []lvs.AccessRule
}

func (t *Table) hits() (h ruleHits, err error) {
	if h.marks, err = t.Marks(); err != nil {
		return h, err
	}
	h.access, err = t.AccessRules()
	return h, err
}

// since returns the rules whose hit counters changed since the earlier snapshot. At most one access rule decides on a
// packet.
func (h ruleHits) since(before ruleHits) (marks []lvs.MarkRule, access *lvs.AccessRule) {
	for i, r := range h.marks {
		if r.Hits != before.marks[i].Hits {
			marks = append(marks, r)
		}
	}

	for i, r := range h.access {
		if r.Hits != before.access[i].Hits {
			access = &h.access[i]
		}
	}

	return marks, access
}

// ingress returns the interface on which the packet arrives.
func (q Query) ingress(t *Table) (*net.Interface, error) {
	if q.Interface != "" {
		in, err := InterfaceByName(q.Interface)
		if err != nil {
			return nil, fmt.Errorf("interface %q does not exist here", q.Interface)
		}
		return in, nil
	}

	routes, err := netlink.RouteGet(q.From.Addr().AsSlice())
	if err == nil && len(routes) > 0 && routes[0].LinkIndex > loopbackIndex {
		return net.InterfaceByIndex(routes[0].LinkIndex)
	}

	rows, err := readDevices(t.maps.Devices)
	if err != nil {
		return nil, err
	}

	if len(rows) > 0 {
		first := slices.Min(slices.Collect(maps.Keys(rows)))
		return net.InterfaceByIndex(int(rows[first].Ifindex))
	}

	return nil, errors.New("the data path has no interface")
}

// runPacket runs the packet through the entry program of a copied data path, and returns the trace record and the
// resulting frame. XDP and TC decide alike, so it uses TC, which works with every device.
func (t *Table) runPacket(objects *directorObjects, q Query, in *net.Interface) (*directorNote, []byte, error) {
	frame, err := q.frame(in)
	if err != nil {
		return nil, nil, err
	}

	c := t.control.at(0)
	c.WatchUntil = c.Now + watchLease
	c.Watch = watchTrace

	programs, err := addTC(objects, objects.Origins)
	if err != nil {
		return nil, nil, err
	}
	defer closePrograms(programs)

	if err := objects.Watches.Put(uint32(0), directorWatch{Outcomes: ^uint64(0)}); err != nil {
		return nil, nil, err
	}

	reader, err := ringbuf.NewReader(objects.Events)
	if err != nil {
		return nil, nil, err
	}
	defer reader.Close()

	out := make([]byte, len(frame)+512)
	run := ebpf.RunOptions{
		Data:    frame,
		DataOut: out,
		Context: skbInput{IngressIfindex: uint32(in.Index), Ifindex: uint32(in.Index)},
	}

	if _, err := programs[tcProgDroverTc].Run(&run); err != nil {
		return nil, nil, fmt.Errorf("run the program: %w", err)
	}

	reader.SetDeadline(time.Now().Add(time.Second))

	record, err := reader.Read()
	if err != nil || len(record.RawSample) < int(unsafe.Sizeof(directorEvent{})) {
		return nil, nil, fmt.Errorf("the program reported nothing about the packet: %w", err)
	}

	note := (*directorEvent)(unsafe.Pointer(&record.RawSample[0])).Note
	return &note, run.DataOut, nil
}

// skbInput mirrors the start of struct __sk_buff in linux/bpf.h.
type skbInput struct {
	_                       [9]uint32
	IngressIfindex, Ifindex uint32
}

// frame builds the Ethernet frame of the query's packet, as it would arrive on the given interface.
func (q Query) frame(in *net.Interface) ([]byte, error) {
	ethernet := &layers.Ethernet{
		SrcMAC:       net.HardwareAddr{2, 0, 0, 0, 0, 1},
		DstMAC:       in.HardwareAddr,
		EthernetType: layers.EthernetTypeIPv4,
	}

	if len(in.HardwareAddr) != 6 {
		ethernet.DstMAC = make(net.HardwareAddr, 6)
	}

	var ip gopacket.SerializableLayer = &layers.IPv4{
		Version:  4,
		TTL:      64,
		Flags:    layers.IPv4DontFragment,
		Protocol: layers.IPProtocol(q.Protocol),
		SrcIP:    q.From.Addr().AsSlice(),
		DstIP:    q.To.Addr().AsSlice(),
	}

	if q.From.Addr().Is6() {
		ethernet.EthernetType = layers.EthernetTypeIPv6
		ip = &layers.IPv6{
			Version:    6,
			HopLimit:   64,
			NextHeader: layers.IPProtocol(q.Protocol),
			SrcIP:      q.From.Addr().AsSlice(),
			DstIP:      q.To.Addr().AsSlice(),
		}
	}

	transport, err := q.transport(ip.(gopacket.NetworkLayer))
	if err != nil {
		return nil, err
	}

	buffer := gopacket.NewSerializeBuffer()
	options := gopacket.SerializeOptions{FixLengths: true, ComputeChecksums: true}
	err = gopacket.SerializeLayers(buffer, options, ethernet, ip, transport)

	return buffer.Bytes(), err
}

func (q Query) transport(ip gopacket.NetworkLayer) (gopacket.SerializableLayer, error) {
	if q.Protocol == lvs.UDP {
		udp := &layers.UDP{SrcPort: layers.UDPPort(q.From.Port()), DstPort: layers.UDPPort(q.To.Port())}
		return udp, udp.SetNetworkLayerForChecksum(ip)
	}

	if q.Protocol == lvs.SCTP {
		return q.sctp()
	}

	tcp := &layers.TCP{SrcPort: layers.TCPPort(q.From.Port()), DstPort: layers.TCPPort(q.To.Port()), Window: 65535}
	flags := q.Flags
	if flags == "" {
		flags = "S"
	}

	for _, letter := range flags {
		bit := map[rune]*bool{'S': &tcp.SYN, 'F': &tcp.FIN, 'R': &tcp.RST, 'A': &tcp.ACK}[letter]
		if bit == nil {
			return nil, fmt.Errorf("TCP flag %q: expected S, F, R or A", letter)
		}
		*bit = true
	}

	return tcp, tcp.SetNetworkLayerForChecksum(ip)
}

// sctp builds an SCTP packet with one empty chunk, which is all that the data path reads (RFC 9260, Section 3).
func (q Query) sctp() (gopacket.SerializableLayer, error) {
	chunk, known := map[string]layers.SCTPChunkType{
		"":  layers.SCTPChunkTypeInit,
		"S": layers.SCTPChunkTypeInit,
		"A": layers.SCTPChunkTypeSack,
		"F": layers.SCTPChunkTypeShutdown,
		"R": layers.SCTPChunkTypeAbort,
	}[q.Flags]
	if !known {
		return nil, fmt.Errorf("flags %q: for SCTP, expected one of S, F, R and A", q.Flags)
	}

	header := &layers.SCTP{SrcPort: layers.SCTPPort(q.From.Port()), DstPort: layers.SCTPPort(q.To.Port())}
	buffer := gopacket.NewSerializeBuffer()
	options := gopacket.SerializeOptions{ComputeChecksums: true}
	err := gopacket.SerializeLayers(buffer, options, header, gopacket.Payload{byte(chunk), 0, 0, 4})

	return gopacket.Payload(buffer.Bytes()), err
}

// connectionOf finds the connection that a packet of a client belongs to.
func (t *Table) connectionOf(q Query) (*lvs.Connection, error) {
	return t.firstConnection(func(c lvs.Connection) bool {
		if c.Template || c.Protocol != q.Protocol {
			return false
		}

		isRequest := c.Client == q.From && c.Virtual == q.To
		isNATReply := c.Destination == q.From && c.Client == q.To && c.Forwarding == lvs.Masquerade
		isFullNATReply := c.Destination == q.From && c.Local == q.To
		return isRequest || isNATReply || isFullNATReply
	})
}

// fillExplanation fills in e from the trace record and the frame that runPacket returned.
func (t *Table) fillExplanation(e *Explanation, q Query, note *directorNote, frame []byte) error {
	names := newEventDecoder(t)
	e.Outcome = names.outcomes[note.Outcome]
	e.Mark = note.Mark

	if note.Server != 0 {
		d := t.dests.at(note.Server)
		e.Chosen = addrPort(d.Addr, d.Port, d.RipFamily)
	}

	if e.Existing == nil {
		begun, err := t.connectionOf(q)
		if err != nil {
			return err
		}
		e.Created = begun
	}

	if v := e.Outcome.Verdict; v == verdictForward || v == verdictAnswer {
		e.Frame = frame
		e.Device = e.Interface
		if note.Server != 0 && v == verdictForward {
			to := e.Chosen
			if note.State>>16 != 0 { // a reply
				to = q.To
				if e.Existing != nil {
					to = e.Existing.Client // FULLNAT's replies are for a local address
				}
			}

			e.Device = deviceTowards(to.Addr(), names)
		}
	}

	return nil
}

// deviceTowards returns the outgoing interface for an address. It asks the routing table, because a server has no
// cached next hop until its neighbour has answered.
func deviceTowards(to netip.Addr, names *eventDecoder) string {
	routes, err := netlink.RouteGet(to.AsSlice())
	if err != nil || len(routes) == 0 {
		return ""
	}
	return names.interfaceName(uint32(routes[0].LinkIndex))
}
