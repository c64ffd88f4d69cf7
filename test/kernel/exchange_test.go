//go:build kernel61

package kernel

import (
	"bytes"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
)

// How long to wait for frames: for any at all; for the first where each packet is sent on; and for the second
// director's once the first has sent. The last two are spent where something is wrong alone, and a machine without
// KVM may stand still for longer than one thinks.
const (
	waitForAny  = 3 * time.Millisecond
	waitForSure = 100 * time.Millisecond
	waitForBoth = 3 * time.Second
)

// exchange sends a packet to both directors and compares what comes out of them.
func (p *pair) exchange(packet *packet) error {
	p.kernel.seen = nil
	p.drover.seen = nil
	if packet.each > 0 {
		p.datagrams++
		packet.id = p.datagrams % ownID
	}

	if err := onThisCPU(func() error { return firstError(p.kernel.send(packet), p.drover.send(packet)) }); err != nil {
		return err
	}

	deadline := time.Now().Add(waitForBoth)
	wait := p.firstWait
	var kernel, drover []seen
	for {
		for _, d := range []*director{p.kernel, p.drover} {
			if err := d.collect(); err != nil {
				return err
			}
		}

		kernel, drover = p.kernel.seen, p.drover.seen
		if packet.noDF {
			kernel = received(kernel, packet.id)
			drover = received(drover, packet.id)
		}

		if sameFrames(kernel, drover) && (len(kernel) > 0 || wait == 0) || time.Now().After(deadline) {
			break
		}

		await(max(wait, waitForAny), p.kernel.ports[front], p.kernel.ports[back], p.drover.ports[front], p.drover.ports[back])
		wait = 0
	}

	p.kernel.remember(packet, kernel)
	p.drover.remember(packet, drover)
	if !sameFrames(kernel, drover) {
		return differ("frames sent on (-ip_vs +drover):\n%s", cmp.Diff(lines(kernel), lines(drover)))
	}

	return p.checkSizes()
}

var payloadBytes = regexp.MustCompile(`(78){16,}`)

func lines(all []seen) []string {
	var text []string
	for _, s := range all {
		text = append(text, payloadBytes.ReplaceAllStringFunc(s.String(), func(run string) string { return fmt.Sprintf("(%d x)", len(run)/2) }))
	}
	return text
}

// sameFrames decodes only frames whose bytes differ, which few do.
func sameFrames(kernel, drover []seen) bool {
	return slices.EqualFunc(kernel, drover, func(a, b seen) bool {
		return a.side == b.side && a.tunnel == b.tunnel && bytes.Equal(a.frame, b.frame) || a.String() == b.String()
	})
}

func (p *packet) flow() string { return p.client.String() + " " + p.vip.String() + p.protocol }

// send gives the director a client's packet on its front, or the answer to the last one on its back. A server
// answers through the director only where that rewrote the address; else nothing is sent.
func (d *director) send(p *packet) error {
	if !p.answer {
		return d.sendOn(front, p, flow{routerMAC, frontMAC, p.client, p.vip})
	}

	to, there := d.delivered[p.flow()]
	if !there {
		return nil
	}

	return d.sendOn(back, p, flow{serverMAC(to.server), backMAC, to.address, p.client})
}

func (d *director) sendOn(s side, p *packet, f flow) error {
	frames, err := p.frames(f)
	for i := 0; i < len(frames) && err == nil; i++ {
		err = d.ports[s].send(frames[i])
	}
	return err
}

// remember notes where a client's packet was sent on to with another address.
func (d *director) remember(p *packet, sent []seen) {
	if p.answer {
		return
	}
	if d.delivered == nil {
		d.delivered = map[string]place{}
	}

	for _, s := range sent {
		to, err := destination(s.frame)
		if s.side == back && err == nil && to != p.vip {
			d.delivered[p.flow()] = place{s.frame[5] - serverMAC(0)[5], to}
		}
	}
}

// destination returns the address and port that a frame of TCP or UDP is for.
func destination(frame []byte) (netip.AddrPort, error) {
	packet := gopacket.NewPacket(frame, layers.LayerTypeEthernet, gopacket.Default)
	if packet.NetworkLayer() == nil || packet.TransportLayer() == nil || !forwarded(packet) {
		return netip.AddrPort{}, fmt.Errorf("not a packet sent on: %x", frame)
	}

	_, address := packet.NetworkLayer().NetworkFlow().Endpoints()
	_, port := packet.TransportLayer().TransportFlow().Endpoints()
	a, _ := netip.AddrFromSlice(address.Raw())

	return netip.AddrPortFrom(a, uint16(port.Raw()[0])<<8|uint16(port.Raw()[1])), nil
}
