package local

import (
	"fmt"
	"net"
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs/firewall"
)

// FirewallHost returns the host's interfaces and addresses.
func FirewallHost() (host firewall.Host, err error) {
	interfaces, err := net.Interfaces()
	if err != nil {
		return host, fmt.Errorf("list interfaces: %w", err)
	}

	for _, i := range interfaces {
		host.Interfaces = append(host.Interfaces, i.Name)
	}

	addresses, err := net.InterfaceAddrs()
	if err != nil {
		return host, fmt.Errorf("list addresses: %w", err)
	}

	for _, a := range addresses {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			host.Addresses = append(host.Addresses, p.Addr())
		}
	}

	return host, nil
}
