package mariadb_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestSlowNewerReplica begins a rolling upgrade: db1 runs 10.11, which has no TLS, and db2 runs Debian 13's 11.8.
func TestSlowNewerReplica(t *testing.T) {
	onlyMariaDB(t, "it upgrades MariaDB")
	slow(t)
	s := bareSite(t, options{servers: 2})
	db1, db2 := s.nodes[0], s.nodes[1]
	db1.start()
	db1.ok("init", "--primary")
	db1.startAgent()
	db1.sql(shop + "; CREATE DATABASE " + odd + "; USE " + odd + ";" + everyKind)
	db1.sql("USE shop; CREATE TABLE prices WITH SYSTEM VERSIONING SELECT seq n FROM seq_1_to_100; UPDATE prices SET n=0 WHERE n<8")
	db1.sql(`CREATE TABLE shop.page (a VARBINARY(9) DEFAULT 'wikitext', b BINARY(9) DEFAULT '''\\\n\r\Zé', c BINARY(2) DEFAULT 0xff27, d VARBINARY(4) DEFAULT '🐑',
		e VARBINARY(1) DEFAULT '', f ENUM('a') DEFAULT 'a', g BLOB DEFAULT 'a') CHARSET binary`)

	drover13 := db2.startNewer()
	const systemColumns = "SELECT COUNT(*) FROM information_schema.columns WHERE table_schema='mysql'"
	columns := db2.sql(systemColumns)

	db2.copySecret()
	drover13("init")
	l := s.startLoad(2 * gentle)
	s.contains(drover13("rejoin", "--clone"), "Copied all data")
	db2.wantSQL("SELECT LEFT(@@version, 5)", "11.8.")
	db2.wantSQL(systemColumns, columns)
	db2.wantSQL("SELECT "+odd+".f()", "7")
	db1.sql("CREATE USER later IDENTIFIED BY 'later'; CREATE PROCEDURE shop.later() DO 1")
	db2.wantSQL("SELECT COUNT(*) FROM shop.prices UNION SELECT COUNT(*) FROM shop.prices FOR SYSTEM_TIME ALL", "100\n107")
	db1.sql("UPDATE shop.prices SET n=0 WHERE n=9")
	db1.ok("verify")

	t.Log("the older server follows the newer one, but can't load a copy of it")
	db2.startAgent()
	s.healthy()
	db1.ok("switchover")
	db1.refuses("upgrade db1 first", "rejoin", "--clone")
	l.verify()
}

// startNewer starts the node with MariaDB 11.8, and returns a function that runs drover mariadb there.
func (n *node) startNewer() func(...string) string {
	if version := n.nodes[0].sql("SELECT @@version"); !strings.HasPrefix(version, "10.11.") {
		n.t.Skipf("needs MariaDB 10.11 on this machine, not %s", version)
	}

	script, err := filepath.Abs("../../scripts/debian13.sh")
	n.must(err)
	if out, err := exec.Command(script, "--root").CombinedOutput(); err != nil { // the lab's hosts can't reach a mirror
		n.t.Fatalf("install Debian 13: %v\n%s", err, out)
	}

	debian13 := func(args ...string) string { return n.in(n.host, append([]string{script}, args...)...) }
	debian13("sh", n.path("restart"))
	n.await("db2 to start", func() bool { return n.root.Ping() == nil })
	debian13("mariadb-upgrade", "--no-defaults", "--socket="+n.path("socket"), "--upgrade-system-tables")

	return func(args ...string) string {
		return debian13(append([]string{program, "mariadb", "-f", n.path("drover.conf")}, args...)...)
	}
}
