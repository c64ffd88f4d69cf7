package compare

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab/database"
	"github.com/drover-lvs/drover/test/must"
)

// A change is made on the copy alone.
type change struct {
	name, setup, change string
	live, clone         string // what each finds; without clone, the same
}

const (
	otherValues = "table d.t has other values in its rows"
	twoRows     = "CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT); INSERT INTO t VALUES (1, 1, NULL), (2, 0, 0)"
	versioned   = "CREATE TABLE t (id INT PRIMARY KEY) WITH SYSTEM VERSIONING; INSERT INTO t VALUES (1), (2); SET timestamp=11e8; DELETE FROM t WHERE id=2"
)

func valueChange(dataType, from, to string) change {
	return change{
		dataType, fmt.Sprintf("CREATE TABLE t (id INT PRIMARY KEY, v %s); INSERT INTO t VALUES (1, %s)", dataType, from),
		"UPDATE t SET v=NULL; UPDATE t SET v=" + to, // MySQL skips an UPDATE to JSON that it takes for equal
		"table d.t has other values in a row: id=1", otherValues,
	}
}

var changes = []change{
	valueChange("FLOAT", "0.1", "0.10000001"),
	valueChange("VARCHAR(9) CHARSET utf16", "'a'", "'a '"),
	valueChange("TEXT", "'a'", "'A'"),
	valueChange("BLOB", "NULL", "''"),
	valueChange("BIT(64)", "~0", "~1"),
	valueChange("SET('', 'a')", "0", "1"),
	valueChange("TIMESTAMP(6)", "'2020-01-01'", "'2020-01-01 00:00:00.000001'"),
	valueChange("POINT", "POINT(1, 2)", "POINT(2, 1)"),
	valueChange("JSON", "'[1]'", `'["1"]'`),
	{"NULL moves", twoRows, "UPDATE t SET a=NULL, b=1 WHERE id=1", "table d.t has other values in a row: id=1", otherValues},
	{"missing row", twoRows, "DELETE FROM t WHERE id=2", "table d.t lacks a row: id=2", "table d.t has 1 row instead of 2"},
	{"extra row", twoRows + "; ALTER TABLE t ENGINE=MyISAM", "INSERT INTO t (id) VALUES (-1)", "table d.t has an extra row: id=-1", "table d.t has 3 rows instead of 2"},
	{"twins", "CREATE TABLE t (a INT); INSERT INTO t VALUES (1), (1)", "UPDATE t SET a=2", otherValues, ""},
	{"MEMORY", twoRows + "; ALTER TABLE t ENGINE=MEMORY", "DELETE FROM t", "table d.t has 0 rows instead of 2", ""},
	{
		"odd names", "CREATE TABLE `a``? b` (`n` BINARY(1), `é` CHAR(3), UNIQUE (é), PRIMARY KEY (n, é)) SELECT 'a' n, '\\n' é", "DELETE FROM `a``? b`",
		"table \"d.a`? b\" lacks a row: n=0x61, é=\"\\n\"", "table \"d.a`? b\" has 0 rows instead of 1",
	},

	{"column", twoRows, "ALTER TABLE t MODIFY a BIGINT", "table d.t has \"`a` bigint DEFAULT NULL\" instead of \"`a` int DEFAULT NULL\"", ""},
	{"missing column", twoRows, "ALTER TABLE t DROP a", "table d.t lacks \"`a` int DEFAULT NULL\"", ""},
	{"order", twoRows, "ALTER TABLE t MODIFY b INT FIRST", "table d.t has its columns in another order", ""},
	{"index", twoRows, "CREATE INDEX i ON t (a)", "table d.t has an extra \"KEY `i` (`a`)\"", ""},
	{"renamed", twoRows, "RENAME TABLE t TO u", "table d.t is missing table d.u is not on the primary", ""},
	{"database", "", "ALTER DATABASE d CHARSET ascii", "database d has another definition", ""},
	{"routine", "CREATE PROCEDURE p(a INT) DO 1", "DROP PROCEDURE p; CREATE PROCEDURE p(a TEXT) DO 1", "procedure d.p has another definition", ""},
	{"trigger", twoRows + "; CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW DO 1", "DROP TRIGGER g", "trigger d.g is missing", ""},
	{"event", "CREATE EVENT e ON SCHEDULE EVERY 1 YEAR DO DO 1", "ALTER EVENT e DO DO 2", "event d.e has another definition", ""},
	{"view", "CREATE VIEW v AS SELECT 1 a", "DROP VIEW v", "view d.v is missing", ""},
	{"view's text", "CREATE VIEW v AS SELECT 1 a", "ALTER VIEW v AS SELECT 2 a", "view d.v", "nothing"},
	{"password", "CREATE USER u", "ALTER USER u IDENTIFIED BY 'x'", "account u@% has another password or other privileges", ""},
	{"lock", "CREATE USER u", "ALTER USER u ACCOUNT LOCK", "account u@% has another password or other privileges", ""},
	{"grant", "CREATE USER u", "GRANT /*M! BINLOG ADMIN */ /*!80000 BINLOG_ADMIN */ ON *.* TO u", "account u@% has another password or other privileges", ""},

	{
		"harmless", `CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, a CHAR(1), KEY x (a), KEY y (a, id)); CREATE USER u; GRANT SELECT ON t TO u;
		CREATE EVENT e ON SCHEDULE EVERY 1 YEAR DO DO 1`,
		`ALTER TABLE t AUTO_INCREMENT=9, DROP KEY x, MODIFY a CHAR(1) CHARSET utf8mb4 COLLATE utf8mb4_general_ci; CREATE INDEX x ON t (a);
		CREATE TABLE skipped (a INT); CREATE PROCEDURE skipped() DO 1; ALTER EVENT e DISABLE; CREATE USER IF NOT EXISTS own, drover_x;
		SET timestamp=11e8; DROP USER u; CREATE USER u; GRANT SELECT ON t TO u`, "", "",
	},
}

var mariaDBChanges = []change{
	{"current row", versioned, "SET timestamp=12e8; DELETE FROM t", "table d.t lacks a row: id=1", "table d.t has 0 rows instead of 1"},
	{"history", versioned, "DELETE HISTORY FROM t", "table d.t has another history of a row: id=2", "table d.t has another history"},
	{
		"period", `CREATE TABLE t (id INT PRIMARY KEY, s TIMESTAMP(6) AS ROW START, e TIMESTAMP(6) AS ROW END, PERIOD FOR SYSTEM_TIME (s, e))
		WITH SYSTEM VERSIONING; SET timestamp=1e9+CRC32(@@datadir)%1e6; INSERT INTO t (id) VALUES (1)`, "",
		"", "table d.t has another history",
	},
	{"sequence", "CREATE SEQUENCE t", "DO NEXTVAL(t)", otherValues, ""},
	{"virtual", "CREATE TABLE t (a INT, b DOUBLE AS (RAND())); INSERT INTO t (a) VALUES (1)", "", "", ""},
}

var mySQLChanges = []change{
	valueChange("JSON", "JSON_OBJECT('a', DATE'2020-01-02')", `'{"a": "2020-01-02"}'`),
	valueChange("JSON", "JSON_ARRAY(CAST(1.5 AS DECIMAL(7,1)))", "'[1.5]'"),
	valueChange("JSON", "JSON_ARRAY(CAST(1 AS DECIMAL))", "'[1]'"),
}

func TestChanges(t *testing.T) {
	all := changes
	if database.MySQL() == "" {
		all = append(all, mariaDBChanges...)
	} else {
		all = append(all, mySQLChanges...)
	}

	for _, c := range all {
		t.Run(c.name, func(t *testing.T) {
			reset(t, c.setup)
			run(t, c.change, copied)
			l, _ := newLive(t)
			l.TablesOnly = strings.HasPrefix(c.live, "table")
			want(t, l, c.live)
			wantClone(t, func(*Manifest) {}, cmp.Or(c.clone, c.live, "nothing"))
		})
	}
}

func wantClone(t *testing.T, duringDump func(*Manifest), text string) {
	t.Helper()

	m := &Manifest{Scope: scope()}
	s := connect(t, source)
	must.NoError(t, m.ReadDefinitions(t.Context(), s))

	for o := range m.listed {
		must.NoError(t, m.ReadRows(t.Context(), s, o.Database, o.Name, func() error {
			duringDump(m)
			return nil
		}))
	}

	found, err := m.Check(t.Context(), connect(t, copied), func(_, _ int64) {})
	must.NoError(t, err)
	names, err := m.Digest().Check(t.Context(), connect(t, copied), scope())
	must.NoError(t, err)
	if (len(names) == 0) != (len(found) == 0) && !strings.HasSuffix(t.Name(), "sequence") {
		t.Errorf("the digest finds %q, and the manifest %v", names, found)
	}
	if got := cmp.Or(strings.Trim(fmt.Sprint(found), "[]"), "nothing"); got != text {
		t.Errorf("clone: got %s\nwant %s", got, text)
	}
}

func TestChangesDuringDump(t *testing.T) {
	reset(t, twoRows)
	wantClone(t, func(m *Manifest) { clear(m.sums) }, "table d.t was created during the copy")
	wantClone(t, func(*Manifest) { run(t, "UPDATE t SET a=9", source, copied) }, otherValues)
	if database.MySQL() == "" {
		reset(t, "CREATE SEQUENCE t")
		wantClone(t, func(*Manifest) { run(t, "DO NEXTVAL(t)", source, copied) }, "nothing")
	}
}

func TestNormalize(t *testing.T) {
	for create, want := range map[string]string{
		"`a` binary(2) DEFAULT x'ff27'":                           "`a` binary(2) DEFAULT \"'\"",
		"`a` binary(2) DEFAULT '?'''":                             "`a` binary(2) DEFAULT \"'\"",
		`CHECK (a<>'\t\\t\'')`:                                    "CHECK (a<>'\t\\\\t''')",
		"`a` int(11) INVISIBLE DEFAULT 1,":                        "`a` int DEFAULT 1 INVISIBLE",
		"`int(1)` text DEFAULT (_latin1' AUTO_INCREMENT=1')":      "`int(1)` text DEFAULT (' AUTO_INCREMENT=1')",
		"`a` text CHARACTER SET x COLLATE x_bin\n) COLLATE=x_bin": "`a` text\n) COLLATE=x_bin",
		"`a` text CHARACTER SET x COLLATE x_bin\n) COLLATE=x":     "`a` text COLLATE x_bin\n) COLLATE=x",
	} {
		if got := normalize(create); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
