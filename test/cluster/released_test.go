package cluster

import (
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/test/release"
)

// The only voter is of this version, so it checks every request of the old member.
func TestSlowReleasedMember(t *testing.T) {
	t.Parallel()
	s := Up(t, "lvs1:director")
	lvs1, old := s.Machines[0], s.Add("rs1")
	old.StopAgent(syscall.SIGTERM)
	old.Program = release.Program(t, release.V030)
	old.Run("echo v1:made-up-made-up-made-up-made-up > mariadb.secret; chmod 600 mariadb.secret")
	old.StartAgent()
	old.Join(lvs1, "database")
	s.Settle()
	old.fence()
	old.Run("drover cluster backup")
	lvs1.Await("ls cluster/documents", "mariadb.secret")
	old.Run("drover cluster leave", "has left")
}
