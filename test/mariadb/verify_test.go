package mariadb_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/lab"
)

var verifyChanges = flag.Int("changes", 3, "how many changes TestSlowVerifyUnderLoad makes")

const verifiedRows = 1200

// verifiedTables have the same rows, with each kind of key and engine.
var verifiedTables = []struct{ name, key, engine string }{
	{"plain", ", PRIMARY KEY (id)", "InnoDB"},
	{"named", ", PRIMARY KEY (name, id), KEY (id)", "InnoDB"},
	{"keyless", ", KEY (id)", "InnoDB"},
	{"myisam", ", PRIMARY KEY (id)", "MyISAM"},
}

func (n *node) createVerifiedTables() {
	var rows []string
	for id := range verifiedRows {
		rows = append(rows, fmt.Sprintf("(%d, 'näme %d', 0, 0.1, NULL)", id, id%7))
	}

	for _, t := range verifiedTables {
		n.sql(fmt.Sprintf(`CREATE TABLE shop.%s (id INT NOT NULL, name VARCHAR(20) NOT NULL, n INT DEFAULT 0, f FLOAT, note TEXT%s) ENGINE=%s;
			INSERT INTO shop.%[1]s VALUES %[4]s`, t.name, t.key, t.engine, strings.Join(rows, ",")))
	}
}

// churn writes to the rows with even IDs, most often to the first, until stop is called. No statement may fail. The
// writers wait for the replicas now and then, because they could outrun them for good.
func (s *site) churn(pause time.Duration, tables ...string) (commits *atomic.Int64, stop func()) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var all sync.WaitGroup
	commits = new(atomic.Int64)
	s.awaitPool(s.writer, "db1")

	for _, table := range tables {
		db := s.through(lab.Client, s.writer)
		all.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				statement := []string{
					"UPDATE shop.%s SET n=n+1 WHERE id=0", "UPDATE shop.%s SET n=1-n WHERE id=" + fmt.Sprint(2*rand.N(verifiedRows/2)),
					"INSERT INTO shop.%s (id, name) VALUES (-2, 'queued')", "UPDATE shop.%s SET n=n+1 WHERE id=0", "DELETE FROM shop.%s WHERE id=-2",
				}[i%5]

				if _, err := db.Exec(fmt.Sprintf(statement, table)); err != nil {
					s.t.Error(err)
					return
				}

				commits.Add(1)
				time.Sleep(pause)
				if i%50 == 49 {
					s.awaitReplicas()
				}
			}

			_, _ = db.Exec("DELETE FROM shop." + table + " WHERE id=-2") // for the next churn
		})
	}
	s.t.Cleanup(all.Wait)

	return commits, func() {
		cancel()
		all.Wait()
	}
}

func (s *site) awaitReplicas() {
	var position string
	_ = s.nodes[0].root.QueryRow(spell("SELECT @@gtid_binlog_pos")).Scan(&position) // the next write reports a dead server
	for _, n := range s.nodes[1:] {
		_, _ = n.root.Exec(spell("DO MASTER_GTID_WAIT(?, 10)"), position)
	}
}

// compared runs verify, and returns a line for each object that is not equal.
func (n *node) compared() (lines string) {
	n.t.Helper()

	out, err := n.within(10*stepTimeout, "verify", "--json")
	var c mariadb.Comparison
	if json.NewDecoder(strings.NewReader(out)).Decode(&c) != nil { // progress may follow it
		return out
	}

	for _, r := range c.Replicas {
		for _, f := range r.Differences {
			lines += r.Name + " " + f.Path() + "\n"
		}
		if r.Error != "" || len(r.Unchecked) > 0 {
			lines += r.Name + " is unchecked\n"
		}
	}

	if (err == nil) != (lines == "") {
		n.t.Errorf("the exit status is %v with %q", err, lines)
	}

	return lines
}

func (s *site) wantCompared(after, want string) {
	var all sync.WaitGroup
	for _, n := range s.nodes {
		all.Go(func() {
			if got := n.compared(); got != want {
				s.t.Errorf("%s: %s found %q, want %q", after, n.name, got, want)
			}
		})
	}

	all.Wait()
	if s.t.Failed() {
		s.t.FailNow()
	}
}

func (n *node) unlogged(statements string) { n.force("SET sql_log_bin=0; " + statements) }

// tamper changes a replica under load. It stops the applier meanwhile, because DDL beside a parallel applier can deadlock.
func (n *node) tamper(statement string) {
	// A parallel applier that stops in the middle of a write to MyISAM repeats that write.
	release := n.nodes[0].hold("LOCK TABLES shop.myisam READ")
	defer release()
	n.awaitReplicas()

	n.unlogged("STOP SLAVE SQL_THREAD; " + statement + "; START SLAVE SQL_THREAD")
}

// tampers are changes to the row ID of the table TBL, each with the statement that undoes it.
var tampers = [][2]string{
	{"UPDATE TBL SET n=1 WHERE id=ID", "UPDATE TBL SET n=0 WHERE id=ID"},
	{"UPDATE TBL SET f=0.10000001 WHERE id=ID", "UPDATE TBL SET f=0.1 WHERE id=ID"},
	{"UPDATE TBL SET note='' WHERE id=ID", "UPDATE TBL SET note=NULL WHERE id=ID"},
	{"UPDATE TBL SET name=UPPER(name) WHERE id=ID", "UPDATE TBL SET name=LOWER(name) WHERE id=ID"},
	{"DELETE FROM TBL WHERE id=ID", "INSERT INTO TBL VALUES (ID, CONCAT('näme ', ID%7), 0, 0.1, NULL)"},
	{"INSERT INTO TBL (id, name) VALUES (ID+5000, 'z')", "DELETE FROM TBL WHERE id=ID+5000"},
	{"ALTER TABLE TBL ALTER n SET DEFAULT ID", "ALTER TABLE TBL ALTER n SET DEFAULT 0"},
	{"ALTER TABLE TBL RENAME COLUMN f TO g", "ALTER TABLE TBL RENAME COLUMN g TO f"},
	{"CREATE INDEX extra ON TBL (f)", "DROP INDEX extra ON TBL"},
}

// One replica has one change at a time, and verify runs on all servers. All else is equal, so any
// other finding is a false alarm.
func TestSlowVerifyUnderLoad(t *testing.T) {
	slow(t)
	s := newSite(t, options{servers: 3})
	s.nodes[0].createVerifiedTables()
	s.healthy()

	commits, stop := s.churn(gentle/3, "plain", "named", "keyless", "myisam")
	random := rand.New(rand.NewPCG(uint64(*seed), 0))
	order := random.Perm(len(tampers) * len(verifiedTables))
	for run := range *verifyChanges {
		pick := order[run%len(order)]
		victim := s.nodes[1+random.IntN(2)]
		table := "shop." + verifiedTables[pick/len(tampers)].name
		change := tampers[pick%len(tampers)]
		fill := strings.NewReplacer("TBL", table, "ID", fmt.Sprint(1+2*random.IntN(verifiedRows/2))).Replace

		victim.tamper(fill(change[0]))
		s.wantCompared(fmt.Sprintf("seed %d, %s", *seed, fill(change[0])), victim.name+" "+table+"\n")
		victim.tamper(fill(change[1]))
	}

	s.wantCompared("no change", "")
	stop()
	s.healthy()
	t.Logf("%d runs beside %d commits", (*verifyChanges+1)*len(s.nodes), commits.Load())
}

func TestSlowReplicaDiffers(t *testing.T) {
	slow(t)
	s := newSite(t, options{servers: 3})
	db1, db2, db3 := s.nodes[0], s.nodes[1], s.nodes[2]
	db1.insertOrders(-3, -1)
	s.contains(db2.ok("verify"), "db3 is equal to db1")
	db1.refuses(`no table "orders"`, "verify", "orders")

	conf := db1.read("drover.conf")
	db1.configure("verify_skip *")
	db1.refuses("leaves no table", "verify")
	db1.write("drover.conf", conf)

	db1.unlogged("CREATE TABLE shop.own (a INT)")
	db1.configure("verify_skip *.own")
	s.contains(db1.ok("verify"), `leaves out "*.own"`)
	db1.unlogged("DROP TABLE shop.own")
	db1.write("drover.conf", conf)

	t.Log("if all differ, they keep their reads")
	db1.unlogged("DELETE FROM shop.orders WHERE id=-1")
	db1.refuses("db1 may be the wrong one", "verify")
	db1.refuses("has an extra row", "status", "--check")
	s.awaitPool(s.reader, "db2 db3")
	db1.unlogged("INSERT INTO shop.orders VALUES (-1)")
	db1.ok("verify")

	t.Log("a comparison gives way to a replica that lags")
	release := db3.hold("LOCK TABLES shop.orders READ")
	db1.insertOrders(-4, -4)
	db1.refuses("it is too far behind", "verify", "--wait", "1s")
	release()

	t.Log("the agent finds a difference")
	db2.unlogged("DELETE FROM shop.orders WHERE id=-2")
	db1.stopAgent()
	db1.configure("verify_every 1s")
	db1.startAgent()
	db3.awaitAlarm("db2 differs from db1: table shop.orders lacks a row; on db2")
	s.awaitPool(s.reader, "db3")
	db1.refuses("choose db3", "switchover", "--to", "db2")
	db2.addBackups()
	s.contains(db2.backup("run"), "this replica has other data")
	db2.startAgent()
	s.await("db2 to leave the backups to others", func() bool {
		return slices.ContainsFunc(db2.backups().Servers, func(b wire.BackupServer) bool { return b.Role == "stale replica" })
	})

	t.Log("the equal replica takes over, with the commits that only the other has")
	db3.sql("STOP SLAVE IO_THREAD")
	db1.insertOrders(-6, -5)
	db1.kill()
	if next := db2.failover(); next != db3 {
		t.Fatalf("%s has taken over", next.name)
	}

	db3.wantSQL("SELECT COUNT(*) FROM shop.orders", "6")
	db1.start()
	db1.ok("rejoin")
	s.awaitPool(s.reader, "db1")
	db2.ok("rejoin", "--clone")
	s.healthy()
	s.awaitPool(s.reader, "db1 db2")
	db2.ok("verify")
}
