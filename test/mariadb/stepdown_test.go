package mariadb_test

import (
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowStepDown checks the ways in which a primary moves before it stops.
func TestSlowStepDown(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newAutoSite(t, 2, "")
	db1, db2 := s.nodes[0], s.nodes[1]
	s.healthy()

	t.Log("a stop of the agent moves the primary, and a second one leaves it where it is")
	for range 2 {
		db1.endAgent(unix.SIGTERM)
		if got := db1.status().Primary; got != db2.name {
			t.Fatalf("the primary is %s", got)
		}

		db1.startAgent()
		s.leads(s.writer, db2)
		s.healthy()
	}

	t.Log("the last replica lets the primary go on alone")
	out := db2.ok("step-down", "--quiet")
	s.contains(out, "db1 is the primary now")
	s.contains(out, "db1 commits alone")
	db2.kill()
	if err := s.request(db1.host); err != nil {
		t.Error(err)
	}
}
