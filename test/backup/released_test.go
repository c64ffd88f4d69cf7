package backup

import (
	"testing"

	"github.com/drover-lvs/drover/test/release"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowReleasedRepository goes on with the repository and the state of 0.2.0. That version then
// reads what this one has added.
func TestSlowReleasedRepository(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newShop(t)
	old := release.Program(t, release.V020)
	if s.sql("SELECT VERSION() LIKE '10.%'") != "1" {
		t.Skip("0.2.0 can't back up this server")
	}
	s.encrypt()
	s.lines += "identity " + s.path("key") + "\n"

	s.program = old
	s.run("full")
	s.order("before the incremental backup")
	s.sh("echo two > srv/www/index.php")
	base := s.run("incremental")
	s.drover("verify")
	s.keep("old")
	oldDump := s.dump()

	s.program = ""
	s.order("after the upgrade")
	s.sh("rm srv/www/img/logo")
	same(t, "the base of this version's backup", base.ID, s.run("incremental").Parent)
	s.keep("new")
	newDump := s.dump()
	s.drover("verify", "all")

	s.drover("restore", "--database=shop", "--folder", s.www, base.ID)
	same(t, "the database of 0.2.0's backup", oldDump, s.dump())
	same(t, "changed files", "", s.differs("old"))

	s.program = old
	s.drover("restore", "--database=shop", "--folder", s.www)
	same(t, "the database that 0.2.0 restored", newDump, s.dump())
	same(t, "changed files", "", s.differs("new"))
}
