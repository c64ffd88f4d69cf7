package pools

import (
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// TestSorryServerLeavesTheFile: a reload or a restart may remove a sorry server while it serves. As
// in keepalived, one that replaces it runs quorum_down again.
func TestSorryServerLeavesTheFile(t *testing.T) {
	t.Parallel()

	const removed = "Removing sorry server [198.51.100.19]:tcp:80 from VS [192.0.2.1]:tcp:80"
	withSorry := func(server int) config.VirtualServer {
		vs := virtual(1, 11)
		vs.Sorry = &virtual(1, server).RealServers[0]
		return vs
	}

	restart := func(s *scene) {
		s.end()
		s.config = &config.Config{File: "test.conf", VirtualServers: []config.VirtualServer{virtual(1, 11)}}
		s.run()
	}

	for name, c := range map[string]struct {
		change func(*scene)
		want   []string
	}{
		"removed":              {func(s *scene) { s.reload(virtual(1, 11)) }, []string{removed}},
		"kept":                 {func(s *scene) { s.reload(withSorry(19)) }, nil},
		"removed by a restart": {restart, nil},
		"replaced": {func(s *scene) { s.reload(withSorry(18)) }, []string{
			removed, "Starting with quorum down 1+0=1 > 0 for VS [192.0.2.1]:tcp:80", "Adding sorry server [198.51.100.18]:tcp:80 to VS [192.0.2.1]:tcp:80",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newScene(t, withSorry(19))
				s.run()
				s.report("198.51.100.11", false)
				s.reported = nil
				c.change(s)

				var got []string
				for _, e := range s.reported {
					if e.Kind == status.KindSorry || e.Kind == status.KindVirtual {
						got = append(got, e.Message)
					}
				}

				if diff := cmp.Diff(c.want, got); diff != "" {
					t.Errorf("events (-want +got):\n%s", diff)
				}

				s.end()
			})
		})
	}
}
