package mariadb_test

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/schemas"
)

// churnSite has a table shop.large, which takes five seconds to cross the primary's link.
func churnSite(t *testing.T) (db1, db2 *node) {
	slow(t)
	s := newSite(t, options{servers: 2})
	db1, db2 = s.nodes[0], s.nodes[1]

	// Beside the undo files of MariaDB 11, the usual disk has no room for two such tables and their binary log.
	for _, n := range s.nodes {
		s.must(unix.Mount("", n.path("data"), "", unix.MS_REMOUNT, fmt.Sprint("size=", 2*diskSize)))
	}

	db1.sql("USE shop; CREATE TABLE large (text MEDIUMTEXT); INSERT INTO large VALUES (REPEAT('x', 100000))" +
		strings.Repeat("; INSERT INTO large SELECT * FROM large", 7))
	db1.ok("verify", "shop.large")
	s.in(db1.host, strings.Fields("tc qdisc add dev eth0 root tbf rate 20mbit burst 64k latency 20ms")...)

	return db1, db2
}

func TestSlowCopiesUnderChurn(t *testing.T) {
	db1, db2 := churnSite(t)
	app := schemas.NewApplication(t, db1.root)
	app.Churn()

	db2.ok("rejoin", "--clone")
	app.Report("the clone")
	db1.ok("verify")
	app.Report("verify")

	if !onMySQL {
		endBackup := db1.hold("BACKUP STAGE START")
		db2.ok("rejoin", "--clone")
		app.Report("a clone beside a backup")
		endBackup()
	}

	app.Stop()
	db1.healthy()
	db1.ok("verify")
}

func TestSlowCloneGivesWay(t *testing.T) {
	db1, db2 := churnSite(t)
	db2.unlogged("CREATE TABLE shop.own SELECT 7 n")

	refusedBeside := func(statement string) {
		app := schemas.NewApplication(t, db1.root)
		defer app.Stop()

		app.Repeat(statement)
		app.Repeat("SELECT 1 FROM shop.large LIMIT 1")
		db2.refuses(`for the table "shop.large": pause`, "rejoin", "--clone")
		app.Report("the clone")
		db2.wantSQL("SELECT n FROM shop.own", "7")
	}

	refusedBeside("ALTER TABLE shop.large COMMENT='changed'")
	db1.sql("ALTER TABLE shop.large ENGINE=MyISAM")
	refusedBeside("INSERT INTO shop.large VALUES ('')")

	db2.ok("rejoin", "--clone")
	db1.healthy()
}

// The statements give up before a clone would give way, so they pass only if the clone does not hold their locks.
func TestSlowCloneReleasesCopiedTables(t *testing.T) {
	db1, db2 := churnSite(t)
	db1.sql(`USE shop; CREATE TABLE polls (answer ENUM('yes', '?')); INSERT INTO polls VALUES (2);
		CREATE TABLE twin LIKE large; INSERT INTO twin SELECT * FROM large; ANALYZE TABLE large, twin;
		CREATE TRIGGER emptied BEFORE INSERT ON twin FOR EACH ROW SET NEW.text=''`)
	db1.ok("verify", "shop.twin")

	cloned := make(chan error, 1)
	go func() {
		_, err := db2.drover("rejoin", "--clone")
		cloned <- err
	}()

	db1.await("the copy of a large table", func() bool {
		return db1.sql("SELECT COUNT(*) FROM information_schema.processlist WHERE info LIKE 'SELECT `text` FROM%'") != "0"
	})
	db1.sql("SET lock_wait_timeout=1; ALTER TABLE shop.polls ADD n INT; CREATE DATABASE IF NOT EXISTS shop; SET lock_wait_timeout=DEFAULT")

	db1.must(<-cloned)
	db1.healthy()
	db1.ok("verify")
}
