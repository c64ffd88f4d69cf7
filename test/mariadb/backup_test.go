package mariadb_test

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/selfsigned"
	"github.com/drover-lvs/drover/test/tier"
)

// addBackups stops the node's agent, and adds a backup block. Only the first backup is due by the schedule.
func (n *node) addBackups() {
	n.stopAgent()
	n.write("drover.conf", n.read("drover.conf")+fmt.Sprintf("backup {\nrepository %s/backups\nserver_name %s\ntakeover 6s\n",
		n.folder, n.name)+
		"full "+time.Now().Add(-48*time.Hour).Format("Mon 15:04")+"\nincremental never\nverify never\nmariadb {\nsocket DIR/socket\nbinlog_every 1s\n}\n}\n")
}

func (n *node) backup(args ...string) string {
	n.t.Helper()
	return n.in(n.host, append([]string{"drover", "backup", "-f", n.path("drover.conf"), "--state", n.path("state")}, args...)...)
}

// backUpByScript takes a full backup with the script of drover backup script. Its error has the script's messages.
func (n *node) backUpByScript() error {
	n.t.Helper()
	n.write("backup.sh", n.in(n.host, "drover", "backup", "script", "-f", n.path("drover.conf")))

	_, err := n.lab.Exec(n.t.Context(), n.host, "bash", n.path("backup.sh"), "full")
	return err
}

func (n *node) backups() (s wire.BackupStatus) {
	n.must(json.Unmarshal([]byte(n.backup("status", "--json")), &s))
	return s
}

func (n *node) awaitBackup(after time.Time) {
	n.t.Helper()
	n.await("a backup", func() bool {
		last := n.backups().Last
		return last != nil && last.Time.After(after)
	})
	n.t.Logf("a backup after %s", time.Since(after))
}

// awaitArchive waits until a restore can reach the present, and returns that time.
func (n *node) awaitArchive() time.Time {
	n.t.Helper()
	now := time.Now()
	n.await("the binary logs", func() bool { return n.backups().Until.After(now) })
	return now
}

func TestSlowBackupFollowsThePrimary(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newAutoSite(t, 2, "")
	db1, db2 := s.nodes[0], s.nodes[1]
	begin := time.Now()
	db2.addBackups()
	db2.startAgent()
	db2.awaitBackup(begin)
	db1.addBackups()
	db1.startAgent()
	s.healthy()

	begin = time.Now()
	db1.ok("switchover")
	db1.awaitBackup(begin)
	db2.insertOrders(1, 1)
	s.healthy()

	begin = time.Now()
	db2.killAgent()
	db2.kill()
	db1.awaitAlarm("has taken over")
	db1.awaitBackup(begin)
	db1.insertOrders(2, 2)
	then := db1.awaitArchive()
	db1.sql("DELETE FROM shop.orders")
	db1.backup("restore", "--table", "shop.orders", "--to", then.Format(time.RFC3339))
	db1.wantSQL("SELECT GROUP_CONCAT(id) FROM shop.orders", "1,2")
}

func TestSlowBackupOfAFullServer(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := bareSite(t, options{servers: 2})
	db := s.nodes[0]
	s.must(s.lab.StopServer(t.Context(), lab.Director)) // its checks would free connections

	certificate, key := selfsigned.PEM(&x509.Certificate{NotAfter: time.Now().Add(time.Hour)})
	db.write("tls.pem", string(certificate)+string(key))
	db.write("conf.d/50-tls.cnf", "[mysqld]\n"+either("ssl_cert=DIR/tls.pem\nssl_key=DIR/tls.pem\n", ""))
	db.start()
	db.ok("init", "--primary")
	db.sql(shop + "; GRANT ALL ON *.* TO boss IDENTIFIED BY 'boss'; SET GLOBAL max_connections=10")

	root := must.Get(db.root.Conn(t.Context()))
	defer root.Close()

	fill := func(user string) {
		clients := s.client(lab.Client, "tcp", netip.AddrPortFrom(db.addr, 3306).String(), user, user)
		for conn, err := clients.Conn(t.Context()); err == nil; conn, err = clients.Conn(t.Context()) {
			t.Cleanup(func() { conn.Close() })
		}
	}

	t.Log("only the connection that the server keeps for root is left")
	fill("shop")
	db.addBackups()
	db.backup("run")
	db.backup("restore", "--table", "shop.orders")

	const advice = "no free connection: raise max_connections, or use drover backup run"
	if !onMySQL {
		// The script's queries get that connection, but mariadb-backup may need a second one.
		if err := db.backUpByScript(); err != nil {
			s.contains(err.Error(), advice)
		}
	}

	for free := 1; free <= 4; free++ {
		t.Log(free, "more are left, so the backup program may begin its archive before it runs out")
		must.Get(root.ExecContext(t.Context(), fmt.Sprint("SET GLOBAL max_connections=", 10+free)))
		db.backup("run", "full")
		db.backup("verify")
	}

	t.Log("none is left")
	s.await("a full server", func() bool {
		fill("boss")
		return db.root.Ping() != nil
	})

	s.contains(fmt.Sprint(db.backUpByScript()), advice)

	must.Get(root.ExecContext(t.Context(), "INSERT INTO shop.orders VALUES (7)"+either("; SET GLOBAL require_secure_transport=1", "")))
	db.backup("run")
	then := time.Now()
	db.startAgent()
	db.awaitArchive()
	db.backup("verify")

	time.Sleep(time.Until(then.Add(time.Second))) // --to has whole seconds
	must.Get(root.ExecContext(t.Context(), "DELETE FROM shop.orders"))
	db.backup("restore", "--table", "shop.orders", "--to", then.Format(time.RFC3339))
	s.must(root.QueryRowContext(t.Context(), "SELECT id FROM shop.orders").Scan(new(int)))

	if db.root.Ping() == nil {
		t.Error("the server was not full")
	}
}
