//go:build bench

package mariadb_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

// A largeSite is a pair whose data is on disk, and several times as large as a buffer pool. It has no agents, and its
// director is stopped, so that only the measured job uses the CPUs.
type largeSite struct {
	*site
	db1, db2 *node
	rows     int
	race     rounds.Race
	kept     rounds.Values // the writers' share of their rate
}

// tableTenths are the tables' shares of the rows.
var tableTenths = []int{4, 3, 2, 1}

// TestBenchLarge measures the jobs that read a whole database, each beside the usual tool.
func TestBenchLarge(t *testing.T) {
	onlyMariaDB(t, "mariadb-backup is a peer")
	o := must.Get(rounds.FromEnvironment(3))
	s := newLargeSite(t, o)

	for _, job := range []struct {
		name  string
		round func()
	}{{"verify", s.raceVerify}, {"backup", s.raceBackup}, {"writers", s.verifyBesideWriters}, {"clone", s.raceClone}} {
		for round := 0; round < o.Rounds && o.Chosen(job.name); round++ {
			job.round()
		}
	}

	table := s.race.Table(fmt.Sprintf("%d rows in %.4s", s.rows, must.Run(t, "du", "-sh", s.db1.path("data/large"))))
	table.Note("During verify, writers keep %s of their rate.", s.kept.Text(2))
	s.must(table.Print(os.Stdout))
}

func newLargeSite(t *testing.T, o rounds.Options) *largeSite {
	s := &largeSite{site: bareSite(t, options{servers: 2, onDisk: true}), rows: o.Scale(10_000_000)}
	s.db1, s.db2 = s.nodes[0], s.nodes[1]
	s.must(s.lab.StopServer(t.Context(), lab.Director))

	for _, n := range s.nodes {
		n.write("conf.d/50-size.cnf",
			fmt.Sprintf("[mysqld]\ninnodb-buffer-pool-size=%dM\ninnodb-log-file-size=96M\ninnodb-log-buffer-size=16M\n", max(o.Scale(256), 32)))
		n.start()
	}

	s.db1.ok("init", "--primary")
	s.db1.sql("CREATE DATABASE large CHARSET utf8mb4; GRANT ALL ON *.* TO peer IDENTIFIED BY 'peer'")
	s.db2.copySecret()
	s.db2.ok("init")

	var filling sync.WaitGroup
	for _, n := range s.nodes {
		filling.Go(func() { s.fill(n) })
	}
	filling.Wait()

	return s
}

func (s *largeSite) fill(n *node) {
	for i, tenths := range tableTenths {
		must.Get(n.root.Exec(fmt.Sprintf(`SET sql_log_bin=0; USE large;
			CREATE TABLE t%d (id INT PRIMARY KEY, customer INT NOT NULL, price DECIMAL(10,2), placed DATETIME NOT NULL,
				token VARCHAR(40) NOT NULL, note TEXT);
			INSERT INTO t%[1]d SELECT seq, CRC32(seq) %% 100000, seq %% 9999 / 100, '2020-01-01' + INTERVAL seq SECOND, MD5(seq),
				IF(seq %% 5, CONCAT('Please leave the parcel at door ', CRC32(-seq), ', and don''t ring.'), NULL) FROM seq_1_to_%d;
			CREATE INDEX customer ON t%[1]d (customer); ANALYZE TABLE t%[1]d`, i, s.rows*tenths/10)))
	}
}

func (s *largeSite) raceVerify() {
	peer := s.db1.timedPeer("pt-table-checksum --no-version-check --no-check-binlog-format --recursion-method=processlist " +
		"--databases=large u=peer,p=peer,h=" + s.db1.addr.String())
	s.db1.sql("DROP DATABASE percona")
	s.awaitReplicas()

	s.race.Add("verify", s.db1.timed(alias, "verify").without(), peer)
}

func (s *largeSite) raceBackup() {
	n := s.db1
	defer n.write("drover.conf", n.read("drover.conf"))
	n.addBackups()

	peer := n.timedPeer("mariadb-backup --no-defaults --backup -uroot -S $PWD/socket --stream=mbstream --target-dir=tmp | zstd -qo packed; sync packed")
	ours := n.timed("backup", "run", "--state", n.path("state"))
	s.race.Add("backup without proof", ours.without("noting checksums"), peer)
	s.race.Add("backup run", ours.without(), peer)

	peer = n.timedPeer("mkdir plain; zstd -dc packed | mbstream -x -C plain; mariadb-backup --no-defaults --prepare --target-dir=$PWD/plain; sync -f plain")
	ours = n.timed("backup", "restore", "--into", n.path("restored"), "--state", n.path("state"))
	s.race.Add("restore without proof", ours.without("starting a throw-away MariaDB", "comparing tables"), peer)
	s.race.Add("restore --into", ours.without(), peer)

	must.Run(s.t, "rm", "-r", n.path("packed"), n.path("plain"), n.path("restored"), s.folder+"/backups")
}

func (s *largeSite) raceClone() {
	n := s.db2
	n.unlogged("DROP DATABASE large")
	peer := n.timedPeer("mydumper -B large -o dump -u peer -p peer -h " + s.db1.addr.String() + "; myloader -d dump -u root -S $PWD/socket; rm -r dump")
	n.wantSQL("SELECT COUNT(*) FROM large.t0", fmt.Sprint(s.rows*tableTenths[0]/10))

	// The command as users run it also saves the old data.
	s.race.Add("rejoin --clone", n.timed(alias, "rejoin", "--clone").without(), peer)

	defer n.write("drover.conf", n.read("drover.conf"))
	n.configure("verify_skip large.*")
	n.unlogged("DROP DATABASE large")
	s.race.Add("clone without comparison", n.timed(alias, "rejoin", "--clone").without(), peer)
}

// verifyBesideWriters compares for half a minute, between two spells in which the writers have the servers to themselves.
func (s *largeSite) verifyBesideWriters() {
	const spell = 15 * time.Second
	commits, stop := s.updateRandomRows()
	defer stop()

	rate := func(during func()) float64 {
		first := commits.Load()
		cost := rounds.Measure(during)
		return float64(commits.Load()-first) / cost.Wall
	}
	idle := func() { time.Sleep(spell) }

	before := rate(idle)
	with := rate(func() {
		out, _ := s.db1.within(2*spell, "verify", "--restart") // The limit ends it.
		s.contains(out, " rows")
	})
	after := rate(idle)

	s.t.Logf("commits a second: %.0f, then %.0f with verify, then %.0f", before, with, after)
	s.kept = append(s.kept, 2*with/(before+after))
}

// updateRandomRows starts three writers that are as fast as the replica allows.
func (s *largeSite) updateRandomRows() (commits *atomic.Int64, stop func()) {
	ctx, cancel := context.WithCancel(s.t.Context())
	commits = new(atomic.Int64)

	var writers sync.WaitGroup
	for table, tenths := range tableTenths[:3] {
		db := s.client(lab.Client, "tcp", s.db1.addr.String()+":3306", "peer", "peer")
		writers.Go(func() {
			for ctx.Err() == nil {
				must.Get(db.Exec(fmt.Sprintf("UPDATE large.t%d SET price=price+1 WHERE id=%d", table, 1+rand.N(s.rows*tenths/10))))
				if commits.Add(1)%50 == 0 {
					s.awaitReplicas()
				}
			}
		})
	}

	return commits, func() {
		cancel()
		writers.Wait()
		s.awaitReplicas()
	}
}
