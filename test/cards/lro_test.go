//go:build kernel61

package cards

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

// TestLRO uses vmxnet3, whose LRO is on by default. A packet that the card has merged can't be forwarded, so Drover
// turns LRO off as ip_forward does.
func TestLRO(t *testing.T) {
	addNodes(t, "drover")
	s := newSite(t, Layout{Card: VMXNet3, Back: VMXNet3, MTU: Standard, Mode: lab.NAT, Family: lab.V4}, "drover")

	checkLRO := func(when, device string, want bool) {
		t.Helper()
		got := strings.Contains(s.run(s.director, "ethtool -k "+device), "large-receive-offload: on")
		if got != want {
			t.Errorf("%s, LRO of %s is %t, want %t", when, device, got, want)
		}
	}

	checkLRO("before the load", s.front, true)
	checkLRO("before the load", s.back, true)

	drover{}.serve(s)
	checkLRO("after the load", s.front, false)
	checkLRO("after the load", s.back, false)
	must.NoError(t, s.awaitLinks())
	must.NoError(t, s.checkTCP())

	// The kernel wants LRO off on a card by which it forwards.
	s.set(s.director, "ipv4/conf/"+s.back+"/forwarding=1")

	s.run(s.director, "drover datapath unload")
	checkLRO("after the unload", s.front, true)
	checkLRO("after the unload, where the kernel forwards", s.back, false)
}
