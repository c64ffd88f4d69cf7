package cluster

import (
	"errors"
	"net"
	"net/netip"
	"testing"
)

func TestCheckAddress(t *testing.T) {
	own := []net.Addr{
		&net.IPNet{IP: net.ParseIP("192.0.2.1"), Mask: net.CIDRMask(24, 32)},
		&net.IPNet{IP: net.ParseIP("2001:db8::1"), Mask: net.CIDRMask(64, 128)},
	}

	for address, elsewhere := range map[string]bool{"192.0.2.1:7420": false, "[2001:db8::1]:7420": false, "192.0.2.2:7420": true} {
		if err := checkAddress(Machine{Name: "m1", Address: netip.MustParseAddrPort(address)}, own); errors.Is(err, ErrElsewhere) != elsewhere {
			t.Errorf("at %s: got %v", address, err)
		}
	}
}
