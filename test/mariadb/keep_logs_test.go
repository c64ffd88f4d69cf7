package mariadb_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/tier"
)

// logPeriod stands for Debian's ten days. Debian gives that period in days, and so does the test.
const logPeriod = 10 * time.Second

func TestSlowNeededLogsAreKept(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newSite(t, options{servers: 3})
	db1, db2, db3 := s.nodes[0], s.nodes[1], s.nodes[2]

	begin := time.Now()
	db2.write("conf.d/50-server.cnf", "[mysqld]\n"+either("expire_logs_days=0.000116", "binlog_expire_logs_seconds=10")+"\n")
	db2.configure("keep_needed_logs")
	db2.addBackups()
	db2.start()
	db2.startAgent()
	db2.awaitBackup(begin)
	s.healthy()
	db2.awaitExpiry()

	t.Log("a replica is away, while the server with the logs restarts and becomes the primary")
	db3.stopAgent()
	db3.kill()
	db2.awaitKeptLogs(func() {
		db1.insertOrders(1, 3)
		db2.ok("init")
		db2.start()
		db2.awaitSQL("SELECT COUNT(*) FROM shop.orders", "3")
	})

	db2.await("db2 to acknowledge", func() bool { return db2.status().Servers[1].SemiSync })
	begin = time.Now()
	db1.ok("switchover", "--to", "db2")
	db3.start()
	db3.startAgent()
	s.healthy()
	db3.wantSQL("SELECT COUNT(*) FROM shop.orders", "3")

	// A new primary takes a backup, which can last longer than logPeriod and needs its log at the end.
	db2.awaitBackup(begin)
	db2.awaitExpiry()

	t.Log("the repository is away")
	repository := s.folder + "/backups"
	s.must(os.Rename(repository, repository+".away"))
	s.must(os.WriteFile(repository, nil, 0o600))

	var then time.Time
	db2.awaitKeptLogs(func() {
		db2.insertOrders(4, 4)
		time.Sleep(time.Second) // a restore counts in seconds
		then = time.Now()
		time.Sleep(time.Second)
		db2.sql("DELETE FROM shop.orders")
	})

	s.must(os.Remove(repository))
	s.must(os.Rename(repository+".away", repository))
	db2.awaitExpiry()

	db2.backup("restore", "--table", "shop.orders", "--to", then.Format(time.RFC3339))
	db2.wantSQL("SELECT COUNT(*) FROM shop.orders", "4")
}

// awaitKeptLogs waits until the node suspends expiry, and calls write. It checks that the node's logs then outlive their period.
func (n *node) awaitKeptLogs(write func()) {
	n.t.Helper()
	n.awaitSQL("SELECT @@binlog_expire_logs_seconds", "0")

	oldest := strings.Fields(n.sql("SHOW BINARY LOGS"))[0]
	write()
	n.sql("FLUSH LOCAL BINARY LOGS")

	time.Sleep(logPeriod + time.Second)
	n.sql("FLUSH LOCAL BINARY LOGS")

	if logs := n.sql("SHOW BINARY LOGS"); !strings.HasPrefix(logs, oldest) {
		n.t.Fatalf("%s has expired:\n%s", oldest, logs)
	}
}
