package checker

import (
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/test/need"
)

func TestPing(t *testing.T) {
	t.Parallel()
	need.Root(t) // to open an ICMP socket

	for _, address := range []string{"127.0.0.1", "::1"} {
		if got := probeOnce(t, Check{Kind: KindPing, Endpoint: Endpoint{Addr: netip.AddrPortFrom(netip.MustParseAddr(address), 0)}}); got != "ok" {
			t.Errorf("%s: %s", address, got)
		}
	}
}
