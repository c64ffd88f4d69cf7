package pools

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/test/must"
)

// reloadWith reloads a changed copy of the scene's virtual server.
func (s *probedScene) reloadWith(edit func(*config.VirtualServer)) {
	vs := s.config.VirtualServers[0]
	vs.RealServers = slices.Clone(vs.RealServers)
	edit(&vs)
	s.config = &config.Config{VirtualServers: []config.VirtualServer{vs}}
	s.director.Set(s.config)
}

// A server that leaves the data path loses its connections. Only a check may cause that.
func TestQuickProbeLeavesConnectionsToChecks(t *testing.T) {
	file := filepath.Join(t.TempDir(), "health")
	must.NoError(t, os.WriteFile(file, []byte("1\n"), 0o600))

	synctest.Test(t, func(t *testing.T) {
		s := newProbedScene(t, func(*config.RealServer) {}, 11, 12)
		defer s.end()

		const out = probedPool + " 198.51.100.11:80=1 198.51.100.12:80=0"
		s.suspect(12, checker.Refused)
		if d := s.table.services[0].Destinations; len(d) != 2 || !d[0].Failed {
			t.Errorf("servers %+v, want the second marked as failed", d)
		}

		s.reloadWith(func(vs *config.VirtualServer) { vs.RealServers[1].Checks = virtual(1, 12).RealServers[0].Checks })
		s.wants("a new check that has yet to run", out)
		s.reloadWith(func(vs *config.VirtualServer) {
			vs.RealServers[1].Checks = []checker.Check{{Kind: checker.KindFile, File: &checker.File{Path: file}, Timing: checker.Timing{Delay: time.Hour}}}
		})
		s.wants("a check fails", probedPool+" 198.51.100.11:80=1")
	})
}

func TestQuickProbeBreaksQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newProbedScene(t, func(*config.RealServer) {}, 11, 12)
		defer s.end()

		s.reloadWith(func(vs *config.VirtualServer) {
			vs.Quorum = 2
			vs.Sorry = &virtual(1, 19).RealServers[0]
		})

		const (
			serving = probedPool + " 198.51.100.11:80=1 198.51.100.12:80=1"
			sorry   = probedPool + " 198.51.100.11:80=0 198.51.100.12:80=0 198.51.100.19:80=1"
		)

		s.wants("at first", serving)
		s.suspect(12, checker.Refused)
		s.wants("refused", sorry)
		s.reloadWith(func(*config.VirtualServer) {})
		s.wants("a reload", sorry)
		s.suspect(12, checker.Accepted)
		s.sleep(14 * time.Minute)
		s.reloadWith(func(*config.VirtualServer) {})
		s.wants("the sorry server drains", serving+" 198.51.100.19:80=0")
		s.sleep(2 * time.Minute)
		s.wants("later", serving)
	})
}
