package backup

import (
	"context"
	"database/sql"
	_ "embed"
	"fmt"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

//go:embed testdata/everything.sql
var everything string

//go:embed testdata/mariadb.sql
var onlyMariaDB string

//go:embed testdata/mysql.sql
var onlyMySQL string

// replica starts another machine that shares the site's repository.
func (s *site) replica(options ...string) *site {
	s.replicas++
	r := newSite(s.t).startDatabase(1+s.replicas, options...)
	r.repository = s.repository
	r.www = s.www
	must.NoError(s.t, r.db.Follow(s.t.Context(), s.db))
	r.catchUp(s)

	return r
}

func (s *site) catchUp(primary *site) {
	s.t.Helper()
	position := primary.sql(either("SELECT @@gtid_binlog_pos", "SELECT @@gtid_executed"))
	if s.sql("SELECT "+either("MASTER_GTID_WAIT", "WAIT_FOR_EXECUTED_GTID_SET")+"('"+position+"', 60)") != "0" {
		s.t.Fatalf("the replica does not follow: %s", s.sql("SHOW REPLICA STATUS")+s.sh("tail -n 4 db/log.err"))
	}
}

// vouch has a replica's agent note in the repository that its server has no filter. The primary
// then restores by renaming.
func (s *site) vouch() {
	s.lines += "server_name replica\nfull never\nincremental never\nverify never\ntakeover 1h\n"
	stop := s.agent()

	must.Eventually(s.t, "the agent has left its note", func() bool {
		note, _ := os.ReadFile(s.repository + "/servers/replica.json")
		return strings.Contains(string(note), `"server_id": 2`)
	})

	stop(syscall.SIGTERM)
}

func TestRestoreThroughSQL(t *testing.T) { restoreThroughSQL(t, true) }

// TestSlowRestoreByRefill: the replica has no agent, so the primary must assume that it has filters.
func TestSlowRestoreByRefill(t *testing.T) {
	tier.Slow(t)
	restoreThroughSQL(t, false)
}

func restoreThroughSQL(t *testing.T, vouched bool) {
	t.Parallel()

	s := newShop(t)
	s.sql(everything)
	s.sql(either(onlyMariaDB, onlyMySQL))

	replica := s.replica()
	if vouched {
		s.lines = "takeover 1h"
		replica.vouch()
	}

	s.sql("SET GLOBAL binlog_format=MIXED") // MariaDB's default
	replica.sql("STOP REPLICA; SET GLOBAL binlog_format=MIXED; START REPLICA")

	state := func(s *site) string {
		return s.dump() + s.sql("USE shop; SELECT CAST(f AS DOUBLE) FROM `odd ``名字'; -`; SELECT * FROM a_outer; "+
			either("SELECT cents, row_end FROM prices FOR SYSTEM_TIME ALL ORDER BY 1; SELECT DEFAULT(body) FROM likes; ",
				"SET character_set_results=binary; SHOW CREATE TABLE likes; SELECT COUNT(*), DEFAULT(rate)+0e0 FROM rates; ")+
			"SELECT HEX(vote), HEX(tags), HEX(code), HEX(DEFAULT(vote)), HEX(DEFAULT(tags)), HEX(DEFAULT(icon)), HEX(DEFAULT(wide)), HEX(DEFAULT(raw)), "+
			"DEFAULT(east)+0e0 FROM likes")
	}

	want := state(s)
	same(t, "notes", nil, s.run("full").Notes)

	restore := func(arguments ...string) (aside string) {
		t.Helper()
		result := ask[backup.Restored](s, append([]string{"restore"}, arguments...)...)
		same(t, "the primary", want, state(s))
		replica.catchUp(s)
		same(t, "the replica", want, state(replica))
		return string(result.Items[0].Aside)
	}

	s.sql("UPDATE shop.orders SET note='oops'")
	aside := restore("--table=shop.orders")
	same(t, "the replica keeps it too", vouched, replica.sql("SHOW TABLES FROM "+aside) != "")
	same(t, "kept aside", "oops\n2\n0", s.sql("USE "+aside+"; SELECT DISTINCT note FROM orders; SELECT COUNT(*) FROM drover_definitions; "+
		"SELECT COUNT(*) FROM information_schema.referential_constraints WHERE constraint_schema=DATABASE()"))
	s.sql("SET foreign_key_checks=0; DROP TABLE shop.orders") // items still refers to it
	restore("--table=shop.orders")
	s.sql("USE shop; CREATE TABLE later (n INT); DROP VIEW a_outer; CREATE VIEW other AS SELECT 1; TRUNCATE parts")
	s.sql("SET GLOBAL TRANSACTION ISOLATION LEVEL READ COMMITTED") // see the table bookings
	restore("--all")
	s.sql("DROP DATABASE shop")
	restore("--database=shop")
	restore("--database=shop", "--to=end") // replays the restores above
	says(t, replica.exits(1, "restore", "--database=shop"), "run the restore on the primary")
	says(t, s.exits(1, "restore", "--table=shop.typo"), `had no table "typo"`)
	same(t, "left behind", "", s.sql("SHOW DATABASES LIKE 'drover_new%'"))
}

func TestPointInTime(t *testing.T) {
	t.Parallel()

	s := newShop(t)
	s.sql("CREATE TABLE shop.gone (n INT); CREATE DATABASE past; CREATE TABLE past.t (n INT)")
	s.run("full")
	s.sql("DROP TABLE shop.gone; DROP DATABASE past; CREATE TABLE shop.come SELECT 1 n")
	s.run("incremental")
	s.sql("CREATE USER clerk; GRANT SELECT ON shop.* TO clerk; FLUSH PRIVILEGES; FLUSH BINARY LOGS")
	s.order("the last second")

	first := s.dump()
	firstTime := mark()
	gtids := s.sql(either("SELECT 1", "SELECT @@gtid_executed"))

	s.sql("DROP TABLE shop.orders")
	says(t, s.drover("restore", "--table=shop.orders", "--folder", s.www, "--to", firstTime), "files have no log")
	same(t, "before the DROP", first, s.dump())

	// The server crashes with a transaction that is in no repository yet. Its data directory goes back: a new timeline.
	s.order("on the old timeline")
	second := s.dump()
	secondTime := mark()
	s.order("too late")
	s.db.Kill()
	says(t, s.exits(1, "restore", "--table=shop.orders"), "start it")
	says(t, s.drover("restore", "--mariadb", "--to", firstTime), "start "+flavorName+" now")
	must.NoError(t, s.db.Restart(t.Context()))
	same(t, "the new data directory", first, s.dump())
	if onMySQL {
		same(t, "its GTIDs", gtids, s.sql("SELECT @@gtid_executed"))
	}

	same(t, "accounts and databases", "clerk", s.sql("SELECT user FROM mysql.user WHERE user IN ('clerk', 'drover_scratch'); SHOW DATABASES LIKE 'past'"))
	fresh := s.run("incremental")
	says(t, fresh.WhyFull, "data directory was replaced")
	s.order("on the new timeline")

	third := s.dump()
	thirdTime := mark()
	s.drover("restore", "--database=shop", "--to", secondTime)
	same(t, "the old timeline", second, s.dump())

	piece := s.sh("cd repo; ls binlog/" + fresh.Database.Position.Log + "/000000000000-*")
	s.flip(piece, 20)
	says(t, s.exits(1, "verify", "--depth=hashes"), piece+" is damaged")
	s.drover("restore", "--database=shop", "--to", thirdTime) // the server still has that log
	same(t, "the new timeline", third, s.dump())

	s.order("lost with its log")
	s.resetLogs()
	s.order("after the gap")

	for _, to := range []string{mark(), "end"} {
		says(t, s.exits(1, "restore", "--database=shop", "--to", to), "have a gap")
	}
}

// TestSlowProofUnderLoad: the notes are of the backup's own moment, though rows and files change all the time.
func TestSlowProofUnderLoad(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newShop(t)
	s.sql("USE shop; CREATE TABLE hits (n INT) ENGINE=MyISAM; CREATE TABLE aria (n INT) ENGINE=" + either("Aria", "ARCHIVE") + "; CREATE TABLE x SELECT 1 n; CREATE TABLE y SELECT 2 n")
	ctx, stop := context.WithCancel(t.Context())
	var group sync.WaitGroup
	defer group.Wait()
	defer stop()

	for _, statement := range []string{
		"INSERT orders (note) VALUES (RAND())", "UPDATE orders SET note=RAND() WHERE id=7", "INSERT hits VALUES (1)", "INSERT aria VALUES (1)",
		"DO SLEEP(0.15); RENAME TABLE x TO z, y TO x, z TO y",
	} {
		group.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				_, _ = s.db.SQL(ctx, "USE shop; DO SLEEP(0.004); "+statement)
				_ = os.WriteFile(fmt.Sprint(s.www, "/page", n%3), []byte(strings.Repeat(fmt.Sprint(n), n%7*20000)), 0o644)
			}
		})
	}

	for _, kind := range []string{"full", "differential"} {
		t.Log(s.run(kind).WhyFull)
	}

	s.sql("DROP TABLE shop.x, shop.y") // without renames, the next one stays incremental
	same(t, "why full", "", s.run("incremental").WhyFull)
	stop()

	rows := int64(510)
	for _, v := range ask[[]backup.Verified](s, "verify", "all") {
		notes := fmt.Sprint(v.Notes)
		if v.Rows <= rows || strings.Contains(notes, "orders") || strings.Contains(notes, "customers") {
			t.Errorf("want more than %d rows compared, with all of orders and customers: %+v", rows, v)
		}
	}

	group.Wait()
	must.Eventually(t, "the writers have ended", func() bool { return s.sql("SELECT id FROM information_schema.processlist WHERE db='shop'") == "" })
	want := s.dump()
	s.drover("restore", "--database=shop", "--to=end")
	same(t, "after the binary logs", want, s.dump())
}

// TestThrowAwayServer: it has no network, and ends with drover.
func TestThrowAwayServer(t *testing.T) {
	t.Parallel()

	s := newShop(t)
	s.run("full")

	// The restore stops at its first write, with the throw-away server running.
	lock, err := s.db.DB.Conn(t.Context())
	must.NoError(t, err)
	defer lock.Close()

	_, err = lock.ExecContext(t.Context(), "FLUSH TABLES WITH READ LOCK")
	must.NoError(t, err)
	cmd, _, _ := s.start("backup", "restore", "--database=shop")
	must.Eventually(t, "the restore waits", func() bool { return strings.Contains(s.sql("SHOW PROCESSLIST"), "drover_new") })

	server := s.processes(either("--skip-slave-start", "--skip-replica-start"))
	same(t, "throw-away servers", 1, len(server))
	same(t, "its addresses", "", s.sh("cat "+server[0]+"/net/fib_trie"))
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
	must.Eventually(t, "it has ended", func() bool { return s.processes("") == nil })
}

// TestKillInSwitch: the server finishes or undoes a switch by itself, with its triggers.
func TestKillInSwitch(t *testing.T) {
	t.Parallel()

	s := newShop(t)
	s.run("full")

	then := s.dump()
	for _, victim := range []string{"server", "drover"} {
		s.order("later")
		now := s.dump()
		early := s.hold("shop.customers")
		cmd, _, _ := s.start("backup", "restore", "--database=shop")

		must.Eventually(t, "the switch waits", func() bool { return strings.Contains(s.sql("SHOW PROCESSLIST"), "lock\tLOCK TABLES") })
		reader := s.hold(s.sql("SHOW DATABASES LIKE 'drover_new%'") + ".customers") // the rename waits for it, with the trigger dropped
		must.NoError(t, early.Rollback())
		must.Eventually(t, "the rename waits", func() bool { return strings.Contains(s.sql("SHOW PROCESSLIST"), "lock\tRENAME") })
		if victim == "server" {
			s.db.Kill()
			_ = cmd.Wait()
			_ = reader.Rollback()
			must.NoError(t, s.db.Restart(t.Context()))
			s.run("incremental") // cleans up
			same(t, "shop", now, s.dump())
			same(t, "left behind", "", s.sql("SHOW DATABASES LIKE 'drover%'"))
			then = now
			continue
		}

		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if onMySQL { // the rename goes on waiting
			must.NoError(t, reader.Rollback())
		}

		s.settle()
		_ = reader.Rollback()
		if got := s.dump(); got != then {
			same(t, "shop", now, got)
		}
	}
}

// hold keeps a table in use.
func (s *site) hold(table string) *sql.Tx {
	tx, err := s.db.DB.BeginTx(s.t.Context(), nil)
	must.NoError(s.t, err)
	_, err = tx.Exec("SELECT * FROM " + table)
	must.NoError(s.t, err)
	return tx
}

// settle waits until the server has ended a restore's session.
func (s *site) settle() {
	s.sh("flock -w 100 state/backup true") // the client program that runs a switch on MySQL holds this
	same(s.t, "the lock", "1", s.sql("SELECT GET_LOCK('drover_restore', 100)"))
}

func TestSlowDeadMachine(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newShop(t)
	s.encrypt()
	s.lines = s.lines + "takeover 1s"
	s.dbLines = "binlog_every 100ms"

	stop := s.agent()
	s.waitForStatus("the agent has checked a backup", func(st backup.PartState) bool {
		return st.Last != nil && st.Running == "" && !s.list()[0].Check.Hashed.IsZero()
	})
	s.sh("echo two > srv/www/index.php")
	same(t, "an incremental backup without the key", "", s.run("incremental").WhyFull)
	s.order("only in the open log")

	want := s.dump()
	now := time.Now()
	s.waitForStatus("the agent has copied the log", func(st backup.PartState) bool { return st.Until.After(now) })
	says(t, stop(syscall.SIGKILL), "no server has the key")
	s.keep("then")
	s.db.Kill()
	s.sh("rm -r srv state db/data; age-keygen -o other 2>&1")

	s.drover("verify", "--depth=hashes")
	says(t, s.exits(1, "verify"), "--identity FILE")
	says(t, s.exits(1, "restore", "--all", "--identity=other"), "does not open")
	s.drover("verify", "--identity=key")
	s.drover("restore", "--all", "--to=end", "--identity=key")
	same(t, "the owner", "mysql", s.sh("stat -c %U db/data/ibdata1"))
	must.NoError(t, s.db.Restart(t.Context()))
	same(t, "shop", want, s.dump())
	same(t, "files", "", s.differs("then"))

	before := len(s.list())
	stop = s.agent()
	s.waitForStatus("the new timeline has a backup", func(st backup.PartState) bool { return st.Backups > before && st.Last.Kind == "full" })
	stop(syscall.SIGTERM)

	s.dbLines = "socket " + s.path("wrong")
	says(t, s.exits(1, "restore", "--all", "--identity=key"), "correct socket")
}
