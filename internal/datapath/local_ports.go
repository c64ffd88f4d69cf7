package datapath

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

const (
	ephemeralPorts = "net/ipv4/ip_local_port_range" // IPv6 uses it too
	firstLocalPort = 1024                           // FIRST_LOCAL_PORT in bpf/fullnat/ports.h
	lastLocalPort  = 65535
	fewestPorts    = 4096 // with fewer outside the ephemeral range, FULLNAT uses ports inside it
)

// A PortPlan describes the ports from which FULLNAT connects to servers.
type PortPlan struct {
	Count  int  // for each local address, server and protocol
	Shared bool // they overlap ip_local_port_range, so one of the host's own connections may get a port that is in use
}

// LocalPorts returns the ports that FULLNAT uses with the ip_local_port_range of the calling
// thread's network namespace. The data path follows a new range when a FULLNAT service is next
// changed.
func LocalPorts() (PortPlan, error) {
	ports, err := readLocalPorts()
	return PortPlan{Count: int(ports.Count), Shared: ports.Step > 1}, err
}

// SharesPorts reports whether FULLNAT's ports overlap ip_local_port_range: with today's range, or
// with the one that the data path last followed.
func (t *Table) SharesPorts() bool {
	var stored directorLocalPorts
	plan, _ := LocalPorts() // a range that can't be read has failed the commit
	return plan.Shared || t.maps.PortRanges.Lookup(uint32(0), &stored) == nil && stored.Step > 1
}

func readLocalPorts() (directorLocalPorts, error) {
	text, err := sysctl.Get(ephemeralPorts)
	if err != nil {
		return directorLocalPorts{}, fmt.Errorf("choose the ports for FULLNAT: %w", err)
	}

	var low, high int
	if _, err := fmt.Sscan(text, &low, &high); err != nil {
		return directorLocalPorts{}, fmt.Errorf("read %s: %w", ephemeralPorts, err)
	}

	return portsBeside(low, high), nil
}

// portsBeside returns the unprivileged ports outside the ephemeral range. If there are too few such ports, it returns
// every second port: Linux gives TCP's connect the ports with the parity of low, until they run out.
func portsBeside(low, high int) directorLocalPorts {
	below := max(low-firstLocalPort, 0)
	next := max(high+1, firstLocalPort)
	if count := below + lastLocalPort + 1 - next; count >= fewestPorts {
		return directorLocalPorts{Count: uint16(count), Low: uint16(below), High: uint16(next), Step: 1}
	}

	return directorLocalPorts{
		Count: (lastLocalPort + 1 - firstLocalPort) / 2,
		High:  uint16(firstLocalPort + 1 - low%2),
		Step:  2,
	}
}

func (t *Table) writeLocalPorts() error {
	ports, err := readLocalPorts()
	if err != nil {
		return err
	}

	if err := t.maps.PortRanges.Put(uint32(0), ports); err != nil {
		return fmt.Errorf("store the ports for FULLNAT: %w", err)
	}

	return nil
}
