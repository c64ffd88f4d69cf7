package pools

import (
	"net/netip"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestRefused: an entry that the data path rejects is reported by name and left out. The other servers and pools keep
// working, and keep following their checks.
func TestRefused(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12), virtual(2, 11))
		s.run()

		s.table.refuses = map[netip.Addr]error{
			netip.MustParseAddr("198.51.100.13"): lvs.ErrInvalidDestination,
			netip.MustParseAddr("192.0.2.3"):     lvs.ErrMemory,
		}

		s.config = &config.Config{File: "test.conf", VirtualServers: []config.VirtualServer{virtual(1, 11, 13, 12), virtual(2, 11, 12), virtual(3, 11)}}
		must.NoError(t, s.daemon.Reload(t.Context(), status.Cause{}))
		s.wants("after the reload", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=1\nTCP 192.0.2.2:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=1")
		s.report("198.51.100.11", false)
		s.wants("one failed", "TCP 192.0.2.1:80 wrr: 198.51.100.12:80=1\nTCP 192.0.2.2:80 wrr: 198.51.100.12:80=1")

		snapshot, err := s.daemon.Snapshot(t.Context())
		must.NoError(t, err)

		want := []status.LeftOut{
			{VirtualServer: "[192.0.2.1]:tcp:80", RealServer: "[198.51.100.13]:tcp:80", Reason: refusalReason(refusal{netip.MustParseAddrPort("198.51.100.13:80"), lvs.ErrInvalidDestination})},
			{VirtualServer: "[192.0.2.3]:tcp:80", Reason: refusalReason(refusal{err: lvs.ErrMemory})},
		}

		diff := cmp.Diff(want, snapshot.LeftOut)
		if diff != "" || snapshot.DataPathError == "" || snapshot.Frozen() {
			t.Errorf("left out, with %q (-want +got):\n%s", snapshot.DataPathError, diff)
		}

		s.table.refuses = nil
		s.sleep(maxRetryDelay + 2*tickInterval)
		s.wants("when it takes them", "TCP 192.0.2.1:80 wrr: 198.51.100.12:80=1 198.51.100.13:80=1\nTCP 192.0.2.2:80 wrr: 198.51.100.12:80=1\nTCP 192.0.2.3:80 wrr:")

		snapshot, err = s.daemon.Snapshot(t.Context())
		if err != nil || snapshot.LeftOut != nil || snapshot.DataPathError != "" {
			t.Errorf("when it takes them: left out %v, %q, %v", snapshot.LeftOut, snapshot.DataPathError, err)
		}

		s.end()
	})
}

// TestFullDataPath: if the data path turns out to be full at commit, it still gets the services that fit.
func TestFullDataPath(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11), virtual(2, 11), virtual(3, 11), virtual(4, 11), virtual(5, 11))
		s.table.room = 3
		s.run()
		s.wants("at the start", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1\nTCP 192.0.2.2:80 wrr: 198.51.100.11:80=1\nTCP 192.0.2.3:80 wrr: 198.51.100.11:80=1")
		s.report("198.51.100.11", false)
		s.wants("a server failed", "TCP 192.0.2.1:80 wrr:\nTCP 192.0.2.2:80 wrr:\nTCP 192.0.2.3:80 wrr:")
		s.config = &config.Config{File: "test.conf", VirtualServers: []config.VirtualServer{virtual(3, 11), virtual(4, 11), virtual(5, 11)}}
		must.NoError(t, s.daemon.Reload(t.Context(), status.Cause{}))
		s.wants("with fewer", "TCP 192.0.2.3:80 wrr:\nTCP 192.0.2.4:80 wrr:\nTCP 192.0.2.5:80 wrr:")
		if snapshot, err := s.daemon.Snapshot(t.Context()); err != nil || snapshot.LeftOut != nil {
			t.Errorf("left out %v, %v", snapshot.LeftOut, err)
		}

		s.end()
	})
}
