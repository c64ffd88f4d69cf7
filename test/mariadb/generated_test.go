package mariadb_test

import (
	"database/sql"
	"testing"

	"github.com/drover-lvs/drover/test/schemas"
)

// generatedSite has two servers with all engines. db1 is the primary.
func generatedSite(t *testing.T) (db1, db2 *node) {
	slow(t)
	s := bareSite(t, options{servers: 2})
	for _, n := range s.nodes {
		n.write("conf.d/50-server.cnf", "[mysqld]\n"+either("plugin-load-add=ha_archive;ha_blackhole\n", ""))
	}

	db1, db2 = s.nodes[0], s.nodes[1]
	db1.start()
	db1.ok("init", "--primary")
	db2.copySecret()

	return db1, db2
}

// cloneGenerated has db2 clone generated databases. It does not replicate while they are made.
func cloneGenerated(t *testing.T, db1, db2 *node, run func(...string) string) {
	run("init")
	detach := func() {
		db1.ok("alone")
		db2.sql("STOP SLAVE")
	}

	detach()
	schemas.Rounds(t, db1.root, []*sql.DB{db2.root}, func(*schemas.Generator) {
		run("rejoin", "--clone")
		schemas.Read(t, db1.root, true).Expect(t, "the clone", schemas.Read(t, db2.root, true))
		db1.ok("verify")
		detach()
	})
}

func TestSlowGeneratedClones(t *testing.T) {
	db1, db2 := generatedSite(t)
	db2.start()
	cloneGenerated(t, db1, db2, db2.ok)

	if !onMySQL {
		db1.sql("SET GLOBAL sql_select_limit=1")
		db2.refuses("sql_select_limit=DEFAULT; the data of db2 is unchanged", "rejoin", "--clone")
		db1.sql("SET GLOBAL sql_select_limit=DEFAULT")

		db1.sql(`CREATE DATABASE old; CREATE TABLE old.t (a INT, s BIGINT UNSIGNED AS ROW START, e BIGINT UNSIGNED AS ROW END, PERIOD FOR SYSTEM_TIME (s, e))
			WITH SYSTEM VERSIONING; INSERT INTO old.t (a) VALUES (1); UPDATE old.t SET a=2`)
		db2.refuses("by time; the data of db2 is unchanged", "rejoin", "--clone")
		db1.sql("DELETE HISTORY FROM old.t")
		db2.ok("rejoin", "--clone")
	}
}

func TestSlowGeneratedOnNewerReplica(t *testing.T) {
	onlyMariaDB(t, "it upgrades MariaDB")
	db1, db2 := generatedSite(t)
	cloneGenerated(t, db1, db2, db2.startNewer())
}
