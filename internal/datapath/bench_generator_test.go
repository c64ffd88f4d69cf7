//go:build bench

package datapath

import (
	"encoding/binary"
	"math/big"
	"net/netip"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// loadGenerator loads bpf/bench.bpf.c with the given number of cache lines to read.
func loadGenerator(t *testing.T, lines uint32) *benchObjects {
	t.Helper()
	spec, err := loadBench()
	must.NoError(t, err)
	spec.Maps[benchMapLines].MaxEntries = lines
	must.NoError(t, spec.Variables[benchVarLineCount].Set(lines))
	var g benchObjects
	must.NoError(t, spec.LoadAndAssign(&g, nil))
	t.Cleanup(func() { must.NoError(t, g.Close()) })

	// For a run of an XDP program that is not attached anywhere, the kernel patches its dispatcher twice, which takes
	// longer than a burst. These devices stay down.
	links.Enter(t)
	must.NoError(t, netlink.LinkAdd(&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "generator"}, PeerName: "floor"}))
	must.NoError(t, netlink.LinkSetXdpFd(links.Device(t, "generator"), g.XdpGenerate.FD()))
	must.NoError(t, netlink.LinkSetXdpFd(links.Device(t, "floor"), g.XdpFloor.FD()))
	return &g
}

// A stream is the packets of a case, on their way to one program.
type stream struct {
	t         *testing.T
	generator *benchObjects
	to        *ebpf.Program
	in        int // interface index
	frame     []byte
	flows     benchFlows
}

// newStream returns a stream of TCP segments with the given flags. SYNs come flow after flow. Other packets jump
// between flows, so that the CPU can't prefetch the next entry of a table that allocates them in order.
func newStream(t *testing.T, g *benchObjects, r *rig, c benchCase, flags string, to *ebpf.Program) *stream {
	t.Helper()

	s := &stream{t: t, generator: g, to: to, in: r.front, frame: c.packet(flags).frame(t)}
	client := c.family().client.As16()
	s.flows = benchFlows{
		Head: binary.LittleEndian.Uint64(s.frame), Length: uint32(len(s.frame)),
		Count: uint32(c.flows), Stride: 1, Client: binary.BigEndian.Uint32(client[12:]),
		Port: 1024, Ipv6: c.ipv6, Reply: c.reply, Tunnel: c.forward == byTunnel, Answer: c.synProxy,
	}

	words := s.frame[2:] // FIRST4
	if c.ipv6 {
		words = s.frame[6:] // FIRST6
	}

	for i := range len(words) / 8 {
		s.flows.Words[i] = binary.LittleEndian.Uint64(words[8*i:])
	}

	if flags != "S" {
		s.flows.Stride = goldenStride(c.flows)
	}
	if c.spread {
		s.flows.Spread = 0x00013579
	}
	if c.reply || c.oneArm {
		s.in = r.back
	}

	return s
}

// packet has zeros where the generator puts the client.
func (c benchCase) packet(flags string) ipPacket {
	bytes := c.family().client.AsSlice()
	clear(bytes[len(bytes)-4:])

	client, _ := netip.AddrFromSlice(bytes)
	p := ipPacket{
		source: routerMAC, destination: frontMAC, from: netip.AddrPortFrom(client, 0), to: c.service(0).Addr,
		protocol: lvs.TCP, hops: 64, flags: flags, payload: make([]byte, 6),
	}

	if c.reply {
		p.source = serverMAC(2)
		p.destination = backMAC
		p.to = p.from
		p.from = c.server(0).Addr
	}
	if c.oneArm {
		p.destination = backMAC
	}

	return p
}

// goldenStride returns a step that visits each of n flows once, each far from the last ones.
func goldenStride(n int) uint32 {
	step := int64(n) * 618_034 / 1_000_000
	for new(big.Int).GCD(nil, nil, big.NewInt(step), big.NewInt(int64(n))).Int64() != 1 {
		step++
	}
	return uint32(step)
}

// send sends the next packets, and returns the CPU time of one in ns, with the generator's.
func (s *stream) send(packets int) float64 {
	s.t.Helper()
	s.aim()
	return s.fire(packets)
}

// aim sets the generator up for this stream.
func (s *stream) aim() {
	s.t.Helper()

	target := s.generator.XdpTarget
	if s.to.Type() == ebpf.SchedCLS {
		target = s.generator.TcTarget
	}

	must.NoError(s.t, target.Put(uint32(0), s.to))
	must.NoError(s.t, s.generator.Flows.Set(s.flows))
}

// fire is send for a generator that is set up.
func (s *stream) fire(packets int) float64 {
	s.t.Helper()

	generate := s.generator.XdpGenerate
	if s.to.Type() == ebpf.SchedCLS {
		generate = s.generator.TcGenerate
	}

	ns := s.run(generate, packets)
	must.NoError(s.t, s.generator.Flows.Get(&s.flows))
	return ns
}

// run returns the CPU time of one run of a program, in ns.
func (s *stream) run(p *ebpf.Program, packets int) float64 {
	s.t.Helper()

	options := ebpf.RunOptions{Data: s.frame, Repeat: uint32(packets)}
	options.Context = xdpContext{DataEnd: uint32(len(s.frame)), IngressIfindex: uint32(s.in)}
	if p.Type() == ebpf.SchedCLS {
		options.Context = skbInput{Ifindex: uint32(s.in)}
	}

	took := threadTime(s.t, func() {
		_, err := p.Run(&options)
		must.NoError(s.t, err)
	})

	return float64(took.Nanoseconds()) / float64(packets)
}

// cost returns what one of the next packets costs beyond the floor, in ns: the generator's share is taken off.
func (s *stream) cost(packets int) float64 {
	s.t.Helper()
	return s.send(packets) - s.generatorCost(packets)
}

// generatorCost returns the CPU time of a packet that goes to the floor. The stream does not move on.
func (s *stream) generatorCost(packets int) float64 {
	s.t.Helper()

	idle := *s
	idle.to = s.generator.XdpFloor
	if s.to.Type() == ebpf.SchedCLS {
		idle.to = s.generator.TcFloor
	}

	return idle.send(packets)
}
