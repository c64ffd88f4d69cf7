package forward

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"

	"github.com/drover-lvs/drover/internal/proxy/slots"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
)

// errShortage marks a connect that has failed through no fault of the server.
var errShortage = errors.New("the proxy is out of files or ports")

// markShortage adds errShortage to the error of a connect, if that is its cause.
func markShortage(err error, server netip.AddrPort) error {
	switch {
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE):
		slots.RecordShortage(slots.Files)
	case errors.Is(err, syscall.EADDRNOTAVAIL) && hasSourceAddress(server):
		slots.RecordShortage(slots.Ports)
	default:
		return err
	}

	return fmt.Errorf("%w: %w", errShortage, err)
}

// hasSourceAddress reports whether this machine has an address for a server. Without one, a connect
// fails with the same error as without a port. UDP has its own ports, and its connect sends nothing.
func hasSourceAddress(server netip.AddrPort) bool {
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(server))
	if err != nil {
		return false
	}

	conn.Close()
	return true
}

// outcomeForServer returns the outcome that counts for the server's health.
func outcomeForServer(o upstream.Outcome, err error) upstream.Outcome {
	if errors.Is(err, errShortage) {
		return upstream.Canceled
	}
	return o
}
