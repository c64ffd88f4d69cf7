package pools

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// TestNeighbours: all servers with a BFD_CHECK follow the state of their shared session.
func TestNeighbours(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, two := virtual(1, 12, 11), virtual(2, 11)
		for _, rs := range []*config.RealServer{&one.RealServers[1], &two.RealServers[0]} {
			rs.Checks = []checker.Check{{Kind: checker.KindBFD, BFD: &checker.BFD{Name: "B1"}}}
		}

		s := newScene(t, one, two)
		s.run()
		const all = "TCP 192.0.2.1:80 wrr: 198.51.100.12:80=1 198.51.100.11:80=1\nTCP 192.0.2.2:80 wrr: 198.51.100.11:80=1"
		const without = "TCP 192.0.2.1:80 wrr: 198.51.100.12:80=1\nTCP 192.0.2.2:80 wrr:"
		s.wants("before the first verdict", all)
		s.director.SetBFDState("B2", false, "no packet in time", time.Now())
		s.wants("another session is lost", all)
		s.director.SetBFDState("B1", false, "no packet in time", time.Now())
		s.wants("lost", without)
		s.director.SetBFDState("B1", true, "", time.Now())
		s.wants("back", all)
		s.end()
	})
}
