package mariadb_test

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/test/tier"
)

// tutorialPair replicates by file and position, as the tutorials set it up. MySQL has no GTIDs then.
func tutorialPair(t *testing.T) *site {
	s := bareSite(t, options{servers: 2})
	db1, db2 := s.nodes[0], s.nodes[1]
	db1.write("conf.d/50-server.cnf", "[mysqld]\nbind-address=0.0.0.0\nserver-id=1\nlog-bin=mysql-bin\n")
	db2.write("conf.d/50-server.cnf", "[mysqld]\nserver-id=2\n")
	db1.refuses("start it first", "init", "--primary")
	db1.start()
	db2.start()
	db1.sql("GRANT ALL ON *.* TO repl IDENTIFIED BY 'repl';" + shop + `; CREATE DATABASE ` + odd + `; USE ` + odd + ";" + everyKind)
	db1.sql("CREATE DATABASE `it's`") // without routines
	db2.sql(fmt.Sprintf(`CHANGE MASTER TO master_host='%s', master_user='repl', master_password='repl', master_connect_retry=1,
		master_log_file='mysql-bin.000001', master_log_pos=4, master_use_gtid=no; START SLAVE`, db1.addr))

	return s
}

const odd = "`a ``b'店`"

// everyKind is what a clone must copy exactly.
var everyKind = either(everyKindOfMariaDB, strings.NewReplacer(
	"ip INET6, u UUID", "ip TEXT, u CHAR(36)", " WITH SYSTEM VERSIONING", "", "CREATE SEQUENCE seq; DO NEXTVAL(seq);", "",
	"hidden INT INVISIBLE DEFAULT 1", "hidden INT DEFAULT 1 INVISIBLE",
).Replace(everyKindOfMariaDB))

const everyKindOfMariaDB = `SET sql_mode='NO_AUTO_VALUE_ON_ZERO', binlog_format=ROW;
	CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, name TEXT CHARSET gbk, wide CHAR(4) CHARSET utf16, picture LONGBLOB, weight FLOAT,
		ratio DOUBLE, price DECIMAL(30,9), big BIGINT UNSIGNED ZEROFILL, e ENUM('2','1'), s SET('a','b'), b BIT(64), y YEAR, d DATE, at TIMESTAMP(6) NULL,
		ip INET6, u UUID, place POINT, j JSON, hidden INT INVISIBLE DEFAULT 1);
	INSERT INTO t VALUES (0, '订单', '😀', x'00ff0d0a27', 1.2345678, 1e0/3, 123456789012345678.123456789, ~0, '1', 'b', ~0, 0, '0000-00-00', NOW(6),
		'2001:db8::1', UUID(), POINT(1, 2), '{"a":"😀"}');
	INSERT INTO t (name, picture, weight, hidden) VALUES ('', REPEAT('x', 600000), 3.4028234e38, 2), (NULL, NULL, NULL, NULL);
	CREATE TABLE past (n INT, twice INT AS (2*n)) WITH SYSTEM VERSIONING; INSERT INTO past (n) VALUES (1); UPDATE past SET n=2;
	CREATE SEQUENCE seq; DO NEXTVAL(seq);
	CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.hidden=9;
	CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DO DO 1;
	CREATE FUNCTION f() RETURNS INT DETERMINISTIC RETURN 7; CREATE VIEW v AS SELECT id, f() FROM t; CREATE PROCEDURE p() SELECT * FROM v`

// MySQL's checksum of a JSON column differs between equal tables.
var readEveryKind = either("CHECKSUM TABLE t; SELECT *, row_start, row_end FROM past FOR SYSTEM_TIME ALL; SELECT * FROM seq;",
	`SELECT id, HEX(name), HEX(wide), MD5(picture), weight+0e0, ratio, price, big, e, s, b+0, y, d, at, ip, u, HEX(place), j, hidden FROM t;
	SELECT * FROM past;`) + `SELECT trigger_name FROM information_schema.triggers ORDER BY 1;
	SELECT event_name FROM information_schema.events ORDER BY 1; CALL p()`

func TestSlowTakeOver(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := tutorialPair(t)
	db1, db2 := s.nodes[0], s.nodes[1]
	db2.refuses("run init --primary there", "init", "--primary")
	db2.awaitSQL("SELECT COUNT(*) FROM information_schema.routines WHERE routine_name='p'", "1")
	db1.refuses("add --yes", "init", "--primary")
	if _, err := os.Stat(db1.path("conf.d/90-drover.cnf")); err == nil {
		t.Fatal("init wrote its settings without --yes")
	}

	s.contains(db1.ok("init", "--primary", "--dry-run"), either("'repl'@'%'", "Init turns GTIDs on"))
	db1.killedAt(3, "init", "--primary", "--yes")
	db1.ok("init", "--primary", "--yes")
	db2.refuses("copy it from the primary", "init")
	db2.write("mariadb.secret", "v1:"+strings.Repeat("A", 26))
	db2.refuses("db1 refuses the login", "init")
	db2.copySecret()
	db2.refuses("db1 is the primary already", "init", "--primary")
	if !onMySQL { // whose replica receives nothing until its init
		db2.sql("DO MASTER_GTID_WAIT('" + db1.sql("SELECT @@gtid_binlog_pos") + "')")
	}

	db1.startAgent()
	db2.startAgent()
	l := s.startLoad(2 * gentle)
	s.contains(db2.ok("init", "--yes", "--json"), `"clone": false`)

	for _, n := range s.nodes {
		if strings.Contains(n.ok("init"), "restarted") {
			t.Error("a second init restarted the server")
		}
	}

	t.Log("a table lock stops a switchover, an open transaction does not")
	db1.refuses("expected one of db1, db2", "switchover", "--to", "db9")
	release := db1.hold("LOCK TABLES " + odd + ".t WRITE")
	db1.refuses("is in the way", "switchover")
	release()

	tx, err := s.through(db2.host, s.writer).Begin()
	s.must(err)
	_, err = tx.Exec("INSERT INTO shop.orders VALUES (-1)")
	s.must(err)
	db1.ok("switchover")
	if tx.Commit() == nil {
		t.Error("the old primary accepted a commit")
	}

	t.Log("root writes on the replica")
	db1.force("INSERT INTO shop.orders VALUES (-2)")
	db2.awaitAlarm("db1 has transactions of its own")
	db2.refuses("db2 is the primary", "rejoin")
	s.contains(db1.ok("rejoin"), "Saved 1 transaction ")
	s.contains(db1.rescued(), "@1=-2")

	query := "USE " + odd + ";" + readEveryKind
	if got, want := db1.sql(query), db2.sql(query); got != want {
		t.Errorf("the clone has %q, want %q", got, want)
	}

	s.contains(db1.ok("rejoin", "--clone"), "Saved the old data")
	l.verify()

	t.Log("both shut down cleanly, the replica first")
	db1.signal(syscall.SIGTERM) // SHUTDOWN may close the connection before it answers
	db2.awaitAlarm("so writes wait")
	db2.start()
	db1.start()
	s.healthy()

	db2.sql("SET GLOBAL rpl_semi_sync_master_timeout=1000")
	s.contains(db1.ok("status"), spell("rpl_semi_sync_master_timeout=1000"))
	db2.sql("UPDATE drover.state SET format=2")
	db2.refuses("upgrade Drover", "switchover")
}
