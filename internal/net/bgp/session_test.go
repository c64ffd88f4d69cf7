package bgp

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync"
	"testing"
	"time"

	wire "github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/drover-lvs/drover/test/must"
)

// TestRouteRightAfterUp announces a route as soon as a session is up. The moment in which GoBGP
// would drop it is short, so the test takes many sessions.
func TestRouteRightAfterUp(t *testing.T) {
	t.Parallel()

	var links []link
	for range 20 { // in turn and before any traffic, because GoBGP writes package variables at each start
		links = append(links, newLink(t))
	}

	var all sync.WaitGroup
	for _, l := range links {
		all.Go(func() {
			if err := l.announceAtOnce(time.Now().Add(time.Minute)); err != nil {
				t.Error(err)
			}
		})
	}

	all.Wait()
}

// A link is a session and its router's socket.
type link struct {
	*Session
	router *net.TCPListener
	events chan struct{}
}

func newLink(t *testing.T) link {
	router, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IP{127, 0, 0, 1}})
	must.NoError(t, err)
	t.Cleanup(func() { router.Close() })

	events := make(chan struct{}, 1)
	settings := Settings{Neighbor: router.Addr().(*net.TCPAddr).AddrPort(), LocalAS: 64497, RemoteAS: 64496, HoldTime: 180 * time.Second, IPv4: true}
	s, err := Open(settings, func() {
		select {
		case events <- struct{}{}:
		default:
		}
	})
	must.NoError(t, err)
	t.Cleanup(func() { s.Close(false) })

	return link{s, router, events}
}

func (l link) announceAtOnce(deadline time.Time) error {
	received := make(chan error, 1)
	go func() {
		err := receiveUpdate(l.router, deadline)
		for err != nil && time.Now().Before(deadline) { // on a busy machine, GoBGP dials again
			err = receiveUpdate(l.router, deadline)
		}
		received <- err
	}()

	for !l.State().Up {
		select {
		case <-l.events:
		case err := <-received:
			return fmt.Errorf("the session is not up: %w", err)
		}
	}

	return errors.Join(l.Announce(map[netip.Addr]Attributes{netip.MustParseAddr("198.51.100.100"): {}}), <-received)
}

// receiveUpdate plays a router until it gets a route (RFC 4271, Section 4).
func receiveUpdate(l *net.TCPListener, deadline time.Time) error {
	if err := l.SetDeadline(deadline); err != nil {
		return err
	}

	conn, err := l.Accept()
	if err != nil {
		return err
	}
	defer conn.Close()

	open, err := wire.NewBGPOpenMessage(64496, 180, netip.MustParseAddr("192.0.2.254"), nil)
	if err != nil {
		return err
	}

	for _, m := range []*wire.BGPMessage{open, wire.NewBGPKeepAliveMessage()} {
		data, errEncode := m.Serialize()
		_, errWrite := conn.Write(data)
		err = errors.Join(err, errEncode, errWrite, conn.SetDeadline(deadline))
	}

	const emptyUpdate = 4 // bytes after the header
	for err == nil {
		var header [wire.BGP_HEADER_LENGTH]byte
		if _, err = io.ReadFull(conn, header[:]); err != nil {
			break
		}

		length := int64(binary.BigEndian.Uint16(header[16:])) - wire.BGP_HEADER_LENGTH
		if header[18] == wire.BGP_MSG_UPDATE && length > emptyUpdate {
			return nil
		}

		_, err = io.CopyN(io.Discard, conn, length)
	}

	return fmt.Errorf("the router got no route: %w", err)
}
