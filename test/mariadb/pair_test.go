package mariadb_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowPair has two servers, neither of which can tell a dead peer from a cut cable. It runs over IPv6.
func TestSlowPair(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newSite(t, options{servers: 2, ipv6: true})
	db1, db2 := s.nodes[0], s.nodes[1]
	s.leads(s.writer, db1)
	s.leads(s.reader, db2)

	l := s.startLoad(2 * gentle)
	l.stick(db1)

	t.Log("without the replica, writes wait until the operator decides")
	db2.kill()
	db1.awaitAlarm("so writes wait")
	db1.refuses("add --force", "alone")
	db1.ok("alone", "--force")
	l.flows(2)

	t.Log("the replica has missed those orders, and failover knows")
	db1.kill()
	db2.start()
	db2.refuses("db2 has restarted", "failover")
	db2.refuses("run drover "+alias+" failover", "switchover")

	t.Log("a restarted primary opens only when it has heard the other server")
	db2.kill()
	db1.start()
	db1.awaitAlarm("stays read-only: db2 can't be reached")
	db2.start()
	s.healthy()

	t.Log("failover knows of a planned time alone")
	db1.ok("alone")
	db2.ok("rejoin")
	db1.kill()
	db2.refuses("db1 was committing alone", "failover")
	db1.start()
	l.flows(1)
	s.await("db2 to reconnect", func() bool { return db2.status().Servers[1].Replicating })
	db1.ok("alone", "--end")
	s.healthy()

	t.Log("a primary that is cut off commits nothing, and a restarted director does not use it")
	mend := db1.isolate()
	db2.failover()
	l.flows(2)
	db1.refuses("no replica can take over", "failover")
	s.must(s.lab.StopServer(t.Context(), lab.Director))
	s.must(s.lab.StartServer(t.Context(), lab.Director))
	mend()
	db1.refuses("", "status", "--check")
	s.leads(s.writer, db2)
	s.leads(s.reader, db2)
	s.contains(db1.ok("rejoin"), "that only db1 had")
	s.contains(db1.rescued(), "INSERT INTO `shop`.`orders`")
	l.verify()

	t.Log("a heartbeat that only the old primary has needs no clone")
	mend = db2.isolate()
	s.await("a waiting heartbeat", func() bool { return strings.Contains(db2.sql("SHOW PROCESSLIST"), "semi-sync ACK") })
	db1.failover()
	mend()
	s.contains(db2.ok("rejoin", "--json"), `"cloned": false`)
	s.healthy()

	t.Log("the operator can accept a loss")
	db1.kill()
	db2.start()
	s.contains(db2.ok("failover", "--accept-loss"), "Commits may be lost")
	s.leads(s.writer, db2)
}

func TestSlowPrimaryOfAPairDiesInASwitchover(t *testing.T) {
	slow(t)
	s := newSite(t, options{servers: 2})
	db1, db2 := s.nodes[0], s.nodes[1]
	db1.insertOrders(1, 3)
	s.healthy()

	db2.interruptAt(regexp.MustCompile("RESET (SLAVE|REPLICA) ALL"), 1, func(func()) { db1.kill() }, "switchover")
	db2.refuses("--accept-loss", "failover")
	db2.ok("failover", "--to", "db2", "--accept-loss")
	db2.wantSQL(countOrders, "3")
}
