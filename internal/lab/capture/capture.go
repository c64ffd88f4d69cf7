// Package capture records the TCP packets that cross the bridge ports of a lab, with AF_PACKET sockets (packet(7)) in
// the segment's namespace. It records at the bridge, because the director's XDP program runs before any capture on the
// director itself.
package capture

import (
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"time"

	"github.com/mdlayher/packet"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
)

const (
	quiet     = 200 * time.Millisecond // without a packet, before a recording ends
	maxFrame  = 1 << 16                // bytes
	stopLimit = 5 * time.Second        // for traffic that does not become quiet
)

// A Recording captures packets from Start until Stop or Close.
type Recording struct {
	sockets []*packet.Conn
	readers sync.WaitGroup

	mu      sync.Mutex // protects what follows
	packets []Packet
	failed  error
}

// Start begins to record at every port of the named networks. The caller must call Stop or Close.
func Start(l *lab.Lab, networks ...string) (_ *Recording, err error) {
	r := &Recording{}
	defer func() {
		if err != nil {
			r.Close()
		}
	}()

	for _, network := range networks {
		for _, port := range l.Topology.Ports {
			if port.Network != network {
				continue
			}

			socket, err := listen(l, port)
			if err != nil {
				return nil, fmt.Errorf("record at port %s: %w", port.BridgePort(), err)
			}

			r.sockets = append(r.sockets, socket)
			r.readers.Go(func() { r.read(socket, port) })
		}
	}

	return r, nil
}

func listen(l *lab.Lab, port lab.Port) (socket *packet.Conn, err error) {
	err = l.Do(lab.Segment, func() error {
		iface, err := net.InterfaceByName(port.BridgePort())
		if err != nil {
			return err
		}
		socket, err = packet.Listen(iface, packet.Raw, unix.ETH_P_ALL, nil)
		return err
	})

	return socket, err
}

// read stores the packets from socket until Close sets the socket's read deadline.
func (r *Recording) read(socket *packet.Conn, port lab.Port) {
	buffer := make([]byte, maxFrame)
	for {
		n, _, err := socket.ReadFrom(buffer)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return
		}
		if err != nil {
			r.fail(fmt.Errorf("record at port %s: %w", port.BridgePort(), err))
			return
		}

		p, ok := Decode(buffer[:n])
		if !ok {
			continue
		}

		p.Node = port.Node
		p.Network = port.Network

		r.mu.Lock()
		r.packets = append(r.packets, p)
		r.mu.Unlock()
	}
}

func (r *Recording) fail(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failed = errors.Join(r.failed, err)
}

// Stop ends the recording once the traffic is quiet, and returns the packets. The packets of each port are in order. It
// returns an error if the kernel dropped any.
func (r *Recording) Stop() ([]Packet, error) {
	r.waitForQuiet()

	for _, socket := range r.sockets {
		stats, err := socket.Stats()
		if err == nil && stats.Drops > 0 {
			err = fmt.Errorf("recording lost %d packets", stats.Drops)
		}
		if err != nil {
			r.fail(err)
		}
	}

	r.Close()
	return r.packets, r.failed
}

// waitForQuiet waits until no packet has arrived for the time quiet, or for stopLimit at most. It counts short sleeps instead
// of reading the clock: while this process gets no CPU, packets wait in the sockets, and that time is not quiet.
func (r *Recording) waitForQuiet() {
	const step = quiet / 20
	var silent time.Duration
	for waited := time.Duration(0); silent < quiet && waited < stopLimit; waited += step {
		before := len(r.Packets())
		time.Sleep(step)
		silent += step
		if len(r.Packets()) > before {
			silent = 0
		}
	}
}

// Packets returns the packets so far. The caller must not change them.
func (r *Recording) Packets() []Packet {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.packets
}

// Close ends the recording without waiting for more packets. It may be called after Stop.
func (r *Recording) Close() {
	for _, socket := range r.sockets {
		_ = socket.SetReadDeadline(time.Now()) // the socket may be closed already
	}

	r.readers.Wait()
	for _, socket := range r.sockets {
		_ = socket.Close()
	}
}
