package mariadb_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/tier"
)

func slow(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
}

func (n *node) wantSQL(query, want string) {
	n.t.Helper()
	if got := n.sql(query); got != want {
		n.t.Fatalf("%s: %s: got %q, want %q", n.name, query, got, want)
	}
}

func (n *node) awaitSQL(query, want string) {
	n.t.Helper()
	n.await(fmt.Sprintf("%q on %s from %s", want, n.name, query), func() bool {
		var got string
		return n.root.QueryRow(spell(query)).Scan(&got) == nil && got == want
	})
}

// configure adds lines to the block mariadb.
func (n *node) configure(lines string) {
	n.write("drover.conf", strings.Replace(n.read("drover.conf"), alias+" {\n", alias+" {\n"+lines+"\n", 1))
}

func (n *node) setRootPassword(password string) {
	n.force("SET sql_log_bin=0; ALTER USER root@localhost IDENTIFIED BY '" + password + "'")
	n.root = n.client(n.host, "unix", n.path("socket"), "root", password)
	n.root.SetMaxIdleConns(0)
}

// masterMaster is a pair as the tutorials set it up: each server replicates from the other, and both take writes.
func masterMaster(t *testing.T, more string) *site {
	s := bareSite(t, options{servers: 2})
	for i, n := range s.nodes {
		n.write("conf.d/50-server.cnf", fmt.Sprintf("[mysqld]\nbind-address=0.0.0.0\nlog-bin=mysql-bin\nauto-increment-increment=2\n"+
			"auto-increment-offset=%d\nserver-id=%[1]d\n%s", i+1, more+either("", "gtid-mode=ON\nenforce-gtid-consistency\n")))
		n.start()
		n.sql("SET sql_log_bin=0; GRANT REPLICATION SLAVE ON *.* TO repl IDENTIFIED BY 'Repl-pw-1'")
	}

	for _, n := range s.nodes {
		n.sql(fmt.Sprintf(`CHANGE MASTER TO master_host='%s', master_user='repl', master_password='Repl-pw-1', master_connect_retry=1,
			master_log_file='mysql-bin.000001', master_log_pos=4, master_use_gtid=no; START SLAVE`, s.except(n)[0].addr))
	}

	s.nodes[0].sql("CREATE DATABASE shop; CREATE TABLE shop.orders (id BIGINT AUTO_INCREMENT PRIMARY KEY)")
	s.nodes[1].awaitSQL(countOrders, "0")

	for _, n := range s.nodes {
		n.sql("INSERT INTO shop.orders VALUES ()")
	}

	for _, n := range s.nodes {
		n.awaitSQL(countOrders, "2")
	}

	return s
}

const countOrders = "SELECT COUNT(*) FROM shop.orders"

func TestSlowInitOfMasterMaster(t *testing.T) {
	slow(t)
	s := masterMaster(t, either("plugin-load-add=simple_password_check\nslave-skip-errors=1062\n", "replica-skip-errors=1062\n"))
	db1, db2 := s.nodes[0], s.nodes[1]

	t.Log("root has a password")
	const password = `Root-#1 "pw"`
	db1.setRootPassword(password)
	db1.write(".my.cnf", "[client]\npassword='"+password+"'\n")
	s.in(db1.host, "env", "HOME="+db1.dir, program, "mariadb", "-f", db1.path("drover.conf"), "init", "--primary", "--dry-run")
	db1.write("password", "wrong\n")
	db1.configure("password_file DIR/password")
	db1.refuses("the password in", "init", "--primary")
	db1.write("password", password+"\n")
	db2.setRootPassword("Other-pw-2")
	db2.write("client.cnf", "[client]\npassword=Other-pw-2\n")
	db2.configure("defaults_file DIR/client.cnf")

	t.Log("init refuses while both take writes")
	db2.sql("SET sql_log_bin=0; CREATE PROCEDURE shop.busy() LOOP SET sql_log_bin=1; UPDATE shop.orders SET id=-id WHERE ABS(id)=2; DO SLEEP(0.05); END LOOP")

	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_, _ = db2.root.Exec("CALL shop.busy()") // until it is killed
	}()

	db1.awaitSQL("SELECT MIN(id) FROM shop.orders", "-2")
	db1.refuses("takes writes too", "init", "--primary", "--yes")
	busy := db2.sql("SELECT id FROM information_schema.processlist WHERE user='root' AND db='shop'")
	db2.sql("KILL " + busy)
	<-ended
	db2.awaitSQL("SELECT COUNT(*) FROM information_schema.processlist WHERE id="+busy, "0") // it may still commit
	db1.sql("DO MASTER_GTID_WAIT('" + db2.sql("SELECT @@gtid_binlog_pos") + "')")

	t.Log("a failed init leaves the server as it was")
	db1.write("conf.d/99-late.cnf", "[mysqld]\nbind-address=0.0.0.0\n")
	db1.refuses("has its old settings again", "init", "--primary", "--yes")
	db1.wantSQL("SELECT @@read_only IN ('0', 'OFF'), @@extra_port, COUNT(*) FROM mysql.global_priv WHERE User LIKE 'drover%'", "1\t0\t0")

	for _, file := range []string{"conf.d/90-drover.cnf", "mariadb.secret", "mariadb-check.secret"} {
		if _, err := os.Stat(db1.path(file)); err == nil {
			t.Errorf("a failed init has left %s", file)
		}
	}

	s.must(os.Remove(db1.path("conf.d/99-late.cnf")))
	db2.sql("INSERT INTO shop.orders VALUES (10)")
	db1.awaitSQL(countOrders, "3")
	db1.awaitSQL("SELECT COUNT(*) FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'", "1")

	t.Log("db1 becomes the primary, and db2 keeps its data")
	s.contains(db1.ok("init", "--primary", "--yes"), "no longer reach db1")
	if !onMySQL {
		db1.wantSQL("SELECT @@strict_password_validation", "1")
	}

	db1.startAgent()
	db2.copySecret()
	db2.awaitSQL("SELECT name FROM drover.state", "db1")
	db2.write("conf.d/60-manual.cnf", "[mysqld]\n"+either("skip-slave-start", "skip-replica-start")+"\n")
	if onMySQL { // which shows the setting as a variable
		db2.start()
	}

	preview := db2.ok("init", "--dry-run")
	s.contains(preview, either("skip-slave-start", "skip_replica_start"))
	s.contains(preview, "skip-errors=1062")
	s.contains(db2.ok("init", "--yes", "--json"), `"clone": false`)
	db2.startAgent()
	db2.start()
	s.healthy()
	db2.wantSQL("SELECT @@slave_skip_errors", "OFF")
	db1.ok("switchover")
	db2.sql("INSERT INTO shop.orders VALUES ()")
	db1.awaitSQL(countOrders, "4")

	t.Log("a clone does not lock Drover out")
	s.contains(db1.ok("rejoin", "--clone"), "db1 is a replica")
	db1.wantSQL(countOrders, "4")
	s.healthy()
}

// A write that reaches the second server of a pair between the two inits must not vanish.
func TestSlowLateWriteOnMasterMaster(t *testing.T) {
	slow(t)
	s := masterMaster(t, either("log-slave-updates\n", ""))
	db1, db2 := s.nodes[0], s.nodes[1]
	db1.ok("init", "--primary", "--yes")
	db2.copySecret()
	db2.awaitSQL("SELECT name FROM drover.state", "db1")
	db2.sql("INSERT INTO shop.orders VALUES (4711)")
	db2.refuses("db2 has transactions that db1 lacks", "init", "--yes")
	db2.ok("init", "--yes", "--clone")
	s.contains(db2.rescued(), "(4711)")
}
