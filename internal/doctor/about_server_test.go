package doctor

import (
	"net/netip"
	"testing"
)

func TestServerName(t *testing.T) {
	named := netip.MustParseAddr("192.0.2.11")
	f := &Facts{Director: Director{Names: map[netip.Addr]string{named: "rs1"}}}
	for addr, want := range map[netip.Addr]string{named: "rs1 at 192.0.2.11", named.Next(): "192.0.2.12"} {
		if got := f.serverName(addr); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
