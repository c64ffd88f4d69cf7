package mariadb_test

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
)

func TestSlowProbesSpareAHungReplica(t *testing.T) {
	onlyMariaDB(t, "its status hangs on a full disk")
	slow(t)

	s := newSite(t, options{servers: 2})
	db1, db2 := s.nodes[0], s.nodes[1]
	s.awaitPool(s.reader, "db2")
	free := db2.fillDisk()

	const stuck = " FROM information_schema.processlist WHERE info LIKE 'SHOW % STATUS%'"
	db2.awaitSQL("SELECT MIN(time) > 10 AND COUNT(*) < 20"+stuck, "1")
	db1.refuses("disk full", "status", "--check")
	s.await("the director's reason", func() bool { return strings.Contains(s.in(lab.Director, "drover", "status", "--json"), "disk full") })

	free()
	s.healthy()
	s.awaitPool(s.reader, "db2")
}
