package load

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"time"
)

const resolveTimeout = 10 * time.Second

// Resolve returns the one address of a host that a test connects to, so that the test does not load the DNS. Of several
// addresses it takes the first that accepts a connection, or else the first.
func Resolve(ctx context.Context, host, port string) (netip.AddrPort, error) {
	lookup, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()

	hosts, err := net.DefaultResolver.LookupHost(lookup, host)
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("find the address: %w", err)
	}

	chosen := hosts[0]
	for i := 0; len(hosts) > 1 && i < len(hosts) && lookup.Err() == nil; i++ {
		dialer := net.Dialer{Timeout: resolveTimeout / 5}
		if conn, err := dialer.DialContext(lookup, "tcp", net.JoinHostPort(hosts[i], port)); err == nil {
			conn.Close()
			chosen = hosts[i]
			break
		}
	}

	address, err := netip.ParseAddrPort(net.JoinHostPort(chosen, port))
	return netip.AddrPortFrom(address.Addr().Unmap(), address.Port()), err
}
