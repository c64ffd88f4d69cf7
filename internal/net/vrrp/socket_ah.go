package vrrp

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"
)

// An AHSocket sends and receives adverts with an Authentication Header. It handles whole IPv4
// datagrams, because AH also covers the IP header.
type AHSocket struct {
	device *net.Interface
	raw    *ipv4.RawConn
}

// ListenAH opens an AHSocket on an interface. It joins no multicast group.
func ListenAH(ctx context.Context, key SocketKey) (*AHSocket, error) {
	device, conn, err := listenOn(ctx, key, fmt.Sprintf("ip4:%d", protocolAH), "0.0.0.0")
	if err != nil {
		return nil, fmt.Errorf("VRRP with auth_type AH on %s: %w", key.where(), err)
	}

	raw, err := ipv4.NewRawConn(conn)
	if err == nil {
		err = errors.Join(raw.SetMulticastInterface(device), raw.SetMulticastLoopback(false))
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("VRRP with auth_type AH on %s: %w", key.where(), err), conn.Close())
	}

	return &AHSocket{device, raw}, nil
}

// Join joins a multicast group. Joining twice is not an error.
func (s *AHSocket) Join(group netip.Addr) error {
	err := s.raw.JoinGroup(s.device, &net.IPAddr{IP: group.AsSlice()})
	if errors.Is(err, unix.EADDRINUSE) {
		return nil
	}

	return err
}

// Send sends a complete IP datagram. It ignores the address arguments, since the header has them.
func (s *AHSocket) Send(datagram []byte, _, _ netip.Addr) error {
	header, err := ipv4.ParseHeader(datagram)
	if err != nil {
		return err
	}
	return s.raw.WriteTo(header, datagram[header.Len:], nil)
}

// Receive waits for the next AH datagram that carries an advert. It returns net.ErrClosed after Close.
func (s *AHSocket) Receive() (*Datagram, error) {
	for {
		buffer := make([]byte, maxDatagramSize)
		header, payload, _, err := s.raw.ReadFrom(buffer)
		if err != nil {
			return nil, err
		}

		whole := buffer[:header.Len+len(payload)]
		advert := unwrapAH(whole)
		if advert == nil {
			continue // AH traffic that is not VRRP
		}

		d := &Datagram{At: time.Now(), TTL: header.TTL, Payload: advert, AH: whole}
		d.Source, _ = netip.AddrFromSlice(header.Src.To4())
		d.Destination, _ = netip.AddrFromSlice(header.Dst.To4())

		return d, nil
	}
}

// Close closes the socket, and unblocks Receive.
func (s *AHSocket) Close() error { return s.raw.Close() }
