package mariadb_test

import (
	"errors"
	"os"
	"regexp"
	"testing"
)

func TestSlowCloneIsUndone(t *testing.T) {
	slow(t)
	s := newSite(t, options{servers: 2})
	db1, db2 := s.nodes[0], s.nodes[1]
	db1.insertOrders(1, 3)
	db1.ok("verify")
	db2.unlogged("CREATE TABLE shop.own SELECT 7 n")

	const state = "SELECT n, (SELECT COUNT(*) FROM shop.orders), @@global.max_allowed_packet, @@log_bin_trust_function_creators FROM shop.own"
	before := db2.sql(state)
	undone := func() {
		t.Helper()
		s.healthy()
		db2.wantSQL(state, before)
		if _, err := os.Stat(db2.path("rescued/db2-clone.json")); err == nil {
			t.Fatal("the journal is still there")
		}
	}

	t.Log("a copy that differs")
	db2.interruptAt(regexp.MustCompile("FLUSH LOCAL PRIVILEGES"), 1, func(func()) {
		db2.sql("SET sql_log_bin=0; DELETE FROM shop.orders WHERE id=2")
	}, "rejoin", "--clone")
	undone()

	t.Log("the agent undoes a load that was killed")
	loading := regexp.MustCompile("CREATE TABLE .orders")
	db2.interruptAt(loading, 1, func(kill func()) { kill() }, "rejoin", "--clone")
	db2.awaitAlarm("db2 has its old data again")
	undone()

	t.Log("so does the next command, if it can't finish the clone")
	db2.stopAgent()
	db2.interruptAt(loading, 1, func(kill func()) { kill() }, "rejoin", "--clone")
	db1.sql("XA START x'ff27', 'b', 3; INSERT INTO shop.orders VALUES (4); XA END x'ff27', 'b', 3; XA PREPARE x'ff27', 'b', 3")
	db2.refuses("db1 has a prepared XA transaction", "rejoin")
	undone()

	t.Log("a prepared transaction that only the replica still has is not in the way")
	db2.sql("STOP SLAVE SQL_THREAD")
	db1.sql("XA COMMIT x'ff27', 'b', 3")
	db2.ok("rejoin", "--clone")
	db2.wantSQL("SELECT COUNT(*) FROM shop.orders", "4")
	db2.wantSQL("XA RECOVER", "")
}

// A plain dump of these can't be loaded, or gives other rows.
func TestSlowCloneOfAwkwardData(t *testing.T) {
	slow(t)
	s := newSite(t, options{servers: 2})
	db1, db2 := s.nodes[0], s.nodes[1]
	db1.sql(`USE shop; SET time_zone='+02:00'; CREATE TABLE days (at TIMESTAMP, day CHAR(9) AS (CONCAT('0', DAY(at))) STORED);
		INSERT INTO days (at) VALUES ('2020-01-01 01:00'); CREATE USER gone; GRANT ALL ON shop.* TO gone;
		CREATE DEFINER=gone VIEW v AS SELECT id FROM orders; CREATE VIEW w AS SELECT id FROM v; DROP USER gone`)
	db1.sql("USE shop; CREATE TABLE computed (n INT AS (7) STORED); INSERT INTO computed VALUES (), ()")
	db1.sql("USE shop; SET NAMES gbk; CREATE TRIGGER named BEFORE DELETE ON days FOR EACH ROW DO '\xd5\x5c'; SET NAMES utf8mb4")
	if !onMySQL { // below REPEATABLE READ, MariaDB 11.8 finds false duplicates if these rows come partition by partition
		db1.sql(`USE shop; CREATE TABLE bookings (room INT PRIMARY KEY, guest CHAR(9) NOT NULL, s DATE, e DATE, PERIOD FOR stay (s, e),
			UNIQUE (room, stay WITHOUT OVERLAPS)) PARTITION BY HASH (room) PARTITIONS 2;
			INSERT bookings SELECT seq, 'ann', '2020-01-01', '2021-01-01' FROM seq_1_to_9`)
		db2.sql("SET GLOBAL TRANSACTION ISOLATION LEVEL READ COMMITTED")
	}

	db1.ok("verify", "shop.orders") // not days: a replica of MariaDB 11.8 computes the column in its own time zone
	s.must(errors.Join(os.Mkdir(db1.path("data/.cache"), 0o700), os.Mkdir(db2.path("data/lost+found"), 0o700)))
	db2.write("data/shop/export.txt", "")
	db2.ok("rejoin", "--clone")
	db2.wantSQL("SELECT day, (SELECT COUNT(*) FROM mysql.user WHERE User='gone') FROM shop.days", "01\t0")

	db1.sql("USE shop; CREATE TABLE t (a INT, b LONGBLOB); CREATE TRIGGER stale BEFORE DELETE ON t FOR EACH ROW DO OLD.a; ALTER TABLE t DROP a")
	db1.ok("verify", "shop.t")
	db2.refuses(`no server can load the trigger "shop.stale"`, "rejoin", "--clone")
	db1.sql("USE shop; CREATE TABLE u (a INT, b INT); CREATE VIEW outdated AS SELECT a FROM u; ALTER TABLE u DROP a")
	db2.refuses(`no server can load the view "shop.outdated"`, "rejoin", "--clone")
	db1.sql("DROP VIEW shop.outdated")
	s.healthy()

	t.Log("status names what an undo could not restore")
	db1.unlogged("DROP TRIGGER shop.stale")
	db2.interruptAt(regexp.MustCompile("CREATE TABLE .orders"), 1, func(kill func()) { kill() }, "rejoin", "--clone")
	db2.awaitAlarm("db2 has its old data again except for trigger shop.stale")
	db1.refuses("not restored", "status", "--check")

	if !onMySQL {
		db1.sql("USE shop; DROP TRIGGER IF EXISTS stale; INSERT INTO t VALUES (REPEAT('x', 900000)); UPDATE t SET b=REPEAT('y', 900000); ALTER TABLE t ADD p POINT NOT NULL")
		db1.sql("SET GLOBAL max_allowed_packet=1048576") // less than the event of the UPDATE
		db2.refuses("empty geometry", "rejoin", "--clone")
	}
}
