package mariadb_test

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/tier"
)

func TestSlowRefusedLogin(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newSite(t, options{servers: 2})
	db1, db2 := s.nodes[0], s.nodes[1]
	s.healthy()

	admin := db1.sql("SELECT GROUP_CONCAT(user, '@', QUOTE(host)) FROM mysql.user WHERE user='drover_admin'")
	db1.sql("SET sql_log_bin=0; ALTER USER " + admin + " ACCOUNT LOCK; ALTER USER root@localhost IDENTIFIED BY 'new'")

	for _, n := range s.nodes {
		out := n.ok("status")
		t.Log(out)
		if !strings.HasPrefix(out, "Drover can't log in to db1,") || strings.Contains(out, "failover") {
			t.Error("the status must begin with the login, and advise no failover")
		}

		n.refuses("db1 refuses the login", "failover")
		n.awaitAlarm("db1 refuses the login")
	}

	s.must(s.request(db2.host))
}

func TestMySQLThirdUUID(t *testing.T) {
	onlyMySQL(t)
	s := newSite(t, options{servers: 3})
	db1, db2, db3 := s.nodes[0], s.nodes[1], s.nodes[2]
	s.healthy()

	const uuid = "dddddddd-0000-0000-0000-000000000000"
	db1.sql("SET gtid_next='" + uuid + ":1'; INSERT INTO shop.orders VALUES (1)")
	s.await("the primary's note", func() bool { return strings.Contains(db2.sql("SELECT value FROM drover.notes"), uuid) })
	db2.force("SET gtid_next='" + uuid + ":2'; INSERT INTO shop.orders VALUES (2); SET gtid_next=AUTOMATIC")
	db1.stopAgent()
	db3.sql("DO MASTER_GTID_WAIT('" + db1.sql("SELECT @@gtid_binlog_pos") + "', 60)")
	db1.kill()
	db2.refuses("did not come from db1", "failover", "--to", "db2")
	db2.failover().wantSQL("SELECT GROUP_CONCAT(id) FROM shop.orders", "1")
}
