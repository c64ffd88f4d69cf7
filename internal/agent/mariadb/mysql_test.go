package mariadb

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/test/must"
)

var uuids = strings.NewReplacer("A", "aaaaaaaa-0000-0000-0000-000000000000", "B", "bbbbbbbb-0000-0000-0000-000000000000",
	"C", "cccccccc-0000-0000-0000-000000000000", "D", "dddddddd-0000-0000-0000-000000000000")

func set(t *testing.T, text string) gtid.List {
	t.Helper()
	l, err := gtid.Parse(uuids.Replace(text))
	wantError(t, err, "<nil>")
	return l
}

// healthyMySQL returns db1 (A) as the primary and its witnesses (B and C). B was the primary for
// the first ten transactions.
func healthyMySQL(t *testing.T) servers {
	l := healthy(3)
	for i, s := range l {
		s.UUID = uuids.Replace("ABC"[i : i+1])
		s.Record.Fork = set(t, "B:1-10")
		wantError(t, setPosition(&s.Facts, set(t, "A:1-100,B:1-10"), ""), "<nil>")
	}

	return l
}

func TestMySQLPositions(t *testing.T) {
	for _, c := range []struct {
		name            string
		server          int
		executed, owned string
		errant          bool
		own             string
	}{
		{"a former primary", 1, "A:1-100,B:1-10", "", false, ""},
		{"a write on it", 1, "A:1-100,B:1-11", "", true, "B:11"},
		{"a tagged write", 2, "A:1-100,B:1-10,C:fix:1", "", true, "C:fix:1"},
		{"a transaction that a replica is applying", 2, "A:1-100,B:1-10", "A:101#12", false, ""},
		{"commits that wait for a replica", 0, "A:1-100,B:1-10", "A:101#12:102#9", false, "A:101-102"},
	} {
		s := healthyMySQL(t)[c.server]
		wantError(t, setPosition(&s.Facts, set(t, c.executed), uuids.Replace(c.owned)), "<nil>")
		if got, want := fmt.Sprint(s.Errant(), s.extraGTIDs(set(t, "A:1-100,B:1-10"))), fmt.Sprint(c.errant, set(t, c.own)); got != want {
			t.Errorf("%s: got %s, want %s", c.name, got, want)
		}
	}
}

func TestMySQLGapIsALoss(t *testing.T) {
	l := healthyMySQL(t)
	l[0].die()
	wantError(t, setPosition(&l[1].Facts, set(t, "A:1-49:51-100,B:1-10"), ""), "<nil>")

	want := uuids.Replace("[{db3 []} {db2 [db2 lacks 1 transaction that db3 has, up to A:50]}]")
	if got := fmt.Sprint(decide.Candidates(l.states())); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// Each row changes the replica db2, or its primary, which has A:1-100,B:1-10.
func TestReplicaThatMissesRows(t *testing.T) {
	for _, c := range []struct {
		name, purged, filter, want string
	}{
		{"old logs have expired", "A:1-100,B:1-10", "", "protected [] <nil>"},
		{"a dump has set gtid_purged", "C:1-9", "", "unproven [BROKEN] db2 is not a working replica"},
		{"a filter", "", "Replicate_Ignore_DB", "unproven [UNSAFE] db2 is not a working replica"},
	} {
		l := healthyMySQL(t)[:2]
		p, r := l[0], l[1]
		p.Writable = true
		p.SemiSync = true
		p.Purged = set(t, c.purged)
		r.Acking = true
		r.Source = newSource(sqlconn.Row{"Master_Host": "192.0.2.1", "Slave_IO_Running": "Yes", "Slave_SQL_Running": "Yes", c.filter: "shop"}, nil, true)

		status := (&Cluster{servers: l, self: p}).describe(true)
		kinds := []string{}
		for _, problem := range status.Problems {
			kinds = append(kinds, problem.Kind)
		}

		_, err := l.successor(p, "db2")
		if got := fmt.Sprint(status.Writes, " ", kinds, " ", err); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}

		p.die()
		if c.filter != "" && len(decide.Candidates(l.states())[0].Risks) == 0 {
			t.Errorf("%s: a failover sees no risk", c.name)
		}
	}
}

func TestTransactionUnderAnotherUUID(t *testing.T) {
	l := healthyMySQL(t)[:2]
	p, r := l[0], l[1]
	p.Writable = true
	p.SemiSync = true
	r.Acking = true
	r.Source = newSource(sqlconn.Row{"Master_Host": "192.0.2.1", "Slave_IO_Running": "Yes", "Slave_SQL_Running": "Yes"}, nil, true)
	wantError(t, setPosition(&r.Facts, set(t, "A:1-100,B:1-10,C:1"), ""), "<nil>")

	got := (&Cluster{servers: l, self: p}).describe(true).Problems
	if len(got) != 1 || got[0].Kind != "DIVERGED" {
		t.Errorf("got %v, want DIVERGED", got)
	}
	if _, err := l.successor(p, "db2"); err == nil {
		t.Error("a switchover would promote db2")
	}
}

func TestLayouts(t *testing.T) {
	for want, files := range map[string]map[string]string{
		"MariaDB /etc/mysql/mariadb.conf.d/90-drover.cnf mariadb /run/mysqld/mysqld.sock": {"usr/sbin/mariadbd": "", "usr/sbin/mysqld": "", "etc/mysql/mysql.conf.d/left.cnf": ""},
		"MySQL /etc/mysql/mysql.conf.d/zz-drover.cnf mysql /run/mysqld/mysqld.sock":       {"usr/sbin/mysqld": "", "etc/mysql/mysql.conf.d/mysqld.cnf": ""},
		"MySQL /etc/my.cnf.d/zz-drover.cnf mysqld /var/lib/mysql/mysql.sock":              {"usr/libexec/mysqld": "", "etc/my.cnf": "[client]\n!includedir /etc/my.cnf.d\n"},
		"MySQL /etc/mysql/my.cnf mysqld /var/lib/mysql/mysql.sock":                        {"usr/sbin/mysqld": "", "etc/my.cnf": "[mysqld]\n", "etc/mysql/my.cnf": optionFileHead},
	} {
		root := fstest.MapFS{}
		for path, text := range files {
			root[path] = &fstest.MapFile{Data: []byte(text)}
		}

		c := defaultsFor(root)
		if got := strings.Join([]string{string(c.Flavor()), c.SettingsFile, c.Restart[2], c.Socket}, " "); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}

	foreign := fstest.MapFS{"usr/sbin/mysqld": {}, "etc/mysql/my.cnf": {Data: []byte("[mysqld]\n")}}
	if got := defaultsFor(foreign).SettingsFile; got == secondOptionFile {
		t.Errorf("init would overwrite the administrator's %s", got)
	}
}

func TestMySQLBlock(t *testing.T) {
	path := t.TempDir() + "/drover.conf"
	wantError(t, writeText(path, 0o600, "mysql {\nserver a 192.0.2.1\nserver b 192.0.2.2\n}\n"), "<nil>")
	if parts, findings, err := daemon.Check([]daemon.Kind{Kind()}, path, syntax.Options{}); fmt.Sprint(parts, findings, err) != "[mariadb] [] <nil>" {
		t.Errorf("got %v, %v, %v", parts, findings, err)
	}
}

// In each row db2 has D:1, and the primary dies.
func TestFailoverAndAThirdUUID(t *testing.T) {
	const legitimate = "[{db2 []} {db3 [db3 lacks 1 transaction that db2 has, up to D:1]}] true"
	for _, c := range []struct {
		name, noted, received string
		epoch                 uint64
		want                  string
	}{
		{"it was written on db2", "", "", 5, "[{db3 []} {db2 [db2 has transactions that did not come from db1: D:1]}] false"},
		{"the primary had it", ",D:1", "", 5, legitimate},
		{"the primary has just sent it", "", "D:1", 5, legitimate},
		{"the note is of an earlier primary", "", "", 4, legitimate},
	} {
		l := healthyMySQL(t)
		must.NoError(t, setPosition(&l[0].Facts, set(t, "A:1-90,B:1-10"+c.noted), ""))
		must.NoError(t, setPosition(&l[1].Facts, set(t, "A:1-100,B:1-10,D:1"), ""))
		l[0].Record.Epoch = c.epoch
		l[1].Source.Received = set(t, c.received)

		due := l[0].originsDue()
		for _, s := range l {
			s.Record.Notes = topology.Notes{topology.OriginsNote: topology.EncodeNote(l[0].origins())}
		}

		must.NoError(t, setPosition(&l[0].Facts, set(t, "A:1-100,B:1-10"+c.noted), ""))
		if !due || l[0].originsDue() {
			t.Errorf("%s: the note must be due once", c.name)
		}

		l[0].die()
		if got := fmt.Sprint(decide.Candidates(l.states()), decide.FinalRecord(l.states()) == &l[1].Record); got != uuids.Replace(c.want) {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
