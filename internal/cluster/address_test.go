package cluster

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

func TestCheckAddress(t *testing.T) {
	own := []net.Addr{
		&net.IPNet{IP: net.ParseIP("192.0.2.1"), Mask: net.CIDRMask(24, 32)},
		&net.IPNet{IP: net.ParseIP("2001:db8::1"), Mask: net.CIDRMask(64, 128)},
	}
	for _, row := range []struct {
		address string
		role    Role
		others  int // directors
		want    string
	}{
		{"192.0.2.1:7420", Server, 1, ""},
		{"[2001:db8::1]:7420", Server, 1, ""},
		{"192.0.2.2:7420", Server, 1, "is a copy of m1 or has moved"},
		{"192.0.2.2:7420", Director, 0, "is only a copy of m1"},
		{"192.0.2.2:7420", Director, 1, "is a copy of m1 or has moved"},
	} {
		self := Machine{Name: "m1", Address: netip.MustParseAddrPort(row.address), Roles: []Role{row.role}}
		others := slices.Repeat([]Machine{{Roles: []Role{Director}}}, row.others)
		err := checkAddress(self, Roster{Machines: append(others, self)}, own)
		if errors.Is(err, ErrElsewhere) != (row.want != "") || (err != nil && !strings.Contains(err.Error(), row.want)) {
			t.Errorf("%s at %s: got %v, want %q", row.role, row.address, err, row.want)
		}
	}
}
