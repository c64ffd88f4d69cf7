package vrrp

import (
	"bytes"
	"errors"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/mdlayher/packet"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/links"
)

// TestForeignSource: adverts use the configured source address, even if this host doesn't have it.
func TestForeignSource(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		name       string
		source, to netip.Addr
		protocol   int // the frame's EtherType
		at         int // offset of the source address in the frame
	}{
		{"IPv4", netip.MustParseAddr("192.0.2.7"), netip.MustParseAddr("224.0.0.18"), unix.ETH_P_IP, 14 + 12},
		{"IPv6", netip.MustParseAddr("fe80::7"), netip.MustParseAddr("ff02::12"), unix.ETH_P_IPV6, 14 + 8},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()

			links.Within(t, func() {
				from, err := sentFrom(t, c.source, c.to, c.protocol, c.at)
				if err != nil || from != c.source {
					t.Errorf("the advert comes from %v, want %v (%v)", from, c.source, err)
				}
			}, links.Interface{Name: "eth0", Addresses: []string{"192.0.2.1/24"}})
		})
	}
}

// sentFrom sends an advert on eth0, and returns the source address seen at the other end.
func sentFrom(t *testing.T, source, to netip.Addr, protocol, at int) (from netip.Addr, err error) {
	t.Helper()

	far, err := net.InterfaceByName("far-eth0")
	if err != nil {
		return from, err
	}

	heard, err := packet.Listen(far, packet.Raw, protocol, nil)
	if err != nil {
		return from, err
	}
	defer heard.Close()

	w, err := Listen(t.Context(), SocketKey{Device: "eth0", Index: links.Device(t, "eth0").Attrs().Index, IPv6: to.Is6()})
	if err != nil {
		return from, err
	}
	defer w.Close()

	if err := errors.Join(w.Send([]byte("an advert"), source, to), heard.SetReadDeadline(time.Now().Add(20*time.Second))); err != nil {
		return from, err
	}

	frame := make([]byte, 2048)
	for {
		n, _, err := heard.ReadFrom(frame)
		if err != nil {
			return from, err
		}

		if bytes.HasSuffix(frame[:n], []byte("an advert")) { // skip the kernel's own frames
			from, _ = netip.AddrFromSlice(frame[at:][:to.BitLen()/8])
			return from, nil
		}
	}
}
