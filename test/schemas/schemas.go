// Package schemas generates databases from a seed, and describes a server's data so that tests can
// compare copies. It shares no code with the product.
package schemas

import (
	"database/sql"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

var (
	firstSeed = flag.Uint64("schema-seed", 1, "the seed of the first generated schema")
	count     = flag.Uint64("schemas", 10, "how many schemas to generate")
)

// perRound is how many schemas share a server and its settings.
const perRound = 10

// A Generator fills one server. The server refuses some combinations, which are then left out.
type Generator struct {
	*rand.Rand
	t        *testing.T
	db       *sql.DB
	conn     *sql.Conn
	mysql    bool
	charsets []string // each is CHARSET x COLLATE y
	engines  []string
	accepted map[string]bool // by feature
	names    int

	Databases []string
}

// Rounds fills db with schemas, changes the settings of all servers, and calls check. It repeats
// that for all that the flags ask for.
func Rounds(t *testing.T, db *sql.DB, others []*sql.DB, check func(*Generator)) {
	g := &Generator{t: t, db: db, accepted: map[string]bool{}}
	for first, end := *firstSeed, *firstSeed+*count; first < end; first += perRound {
		g.connect()
		for _, name := range g.Databases {
			g.must("SET foreign_key_checks=0; DROP DATABASE " + quote(name))
		}

		g.Databases = nil
		for seed := first; seed < min(first+perRound, end); seed++ {
			g.Rand = rand.New(rand.NewPCG(seed, 0))
			g.names = 0
			g.schema(seed)
		}

		g.conn.Close()
		settings, undo := g.vary(append([]*sql.DB{db}, others...))
		t.Logf("-schema-seed=%d, with %s", first, settings)
		check(g)
		undo()
	}

	tried := len(g.accepted)
	maps.DeleteFunc(g.accepted, func(_ string, ok bool) bool { return ok })
	t.Logf("of %d features, the server never accepted %q", tried, slices.Sorted(maps.Keys(g.accepted)))

	if len(g.accepted) > tried/2 {
		t.Error("too few features were tested")
	}
}

const session = `SET NAMES utf8mb4; SET sql_mode='ALLOW_INVALID_DATES,NO_AUTO_VALUE_ON_ZERO,NO_ENGINE_SUBSTITUTION', time_zone='+00:00', autocommit=1,
	sql_select_limit=1000000, sql_safe_updates=0, sql_quote_show_create=1, completion_type=0, foreign_key_checks=1`

func (g *Generator) connect() {
	g.conn = open(g.t, g.db)
	g.mysql = !strings.Contains(query(g.t, g.conn, "SELECT @@version")[0], "MariaDB")
	g.charsets = query(g.t, g.conn, `SELECT CONCAT('CHARSET ', character_set_name, ' COLLATE ', collation_name) FROM information_schema.collations
		WHERE character_set_name IS NOT NULL AND (is_default='Yes' OR id%5=0) ORDER BY id`)
	g.engines = query(g.t, g.conn, `SELECT engine FROM information_schema.engines WHERE support='YES'
		AND engine NOT IN ('PERFORMANCE_SCHEMA', 'SEQUENCE', 'MRG_MyISAM') ORDER BY 1`)
}

func (g *Generator) must(statements string) {
	g.t.Helper()
	if _, err := g.conn.ExecContext(g.t.Context(), statements); err != nil {
		g.t.Fatalf("%s: %v", statements, err)
	}
}

// try runs a statement, and notes whether the server accepts its features.
func (g *Generator) try(statement string, features ...string) bool {
	_, err := g.conn.ExecContext(g.t.Context(), statement)
	for _, f := range features {
		g.accepted[f] = g.accepted[f] || err == nil
	}
	return err == nil
}

func (g *Generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

// sometimes returns one of the choices in one case of n, and otherwise "".
func (g *Generator) sometimes(n int, choices ...string) string {
	if g.IntN(n) > 0 {
		return ""
	}
	return g.pick(choices...)
}

func (g *Generator) name() string {
	g.names++
	return quote(fmt.Sprint("n", g.names, g.sometimes(4, " x", "`", "'", `"`, "表", "é", "-1", ".a", "?", "%", ";", "A")))
}

func quote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

func (g *Generator) schema(seed uint64) {
	name := fmt.Sprint("gen", seed, g.sometimes(3, " x", "-店", "`", ".com"))
	g.Databases = append(g.Databases, name)
	g.must("CREATE DATABASE " + quote(name) + " " + g.sometimes(3, g.charsets...) + "; USE " + quote(name))

	for made, attempts := 0, 0; made < 4; attempts++ {
		if attempts == 200 {
			g.t.Fatalf("seed %d: the server refuses the tables", seed)
		}
		if g.table() {
			made++
		}
	}

	g.must("CREATE TABLE base (id INT PRIMARY KEY, v VARCHAR(9) CHARSET utf8mb4) ENGINE=InnoDB; INSERT INTO base VALUES (1, 'a'), (2, NULL)")

	for _, i := range g.Perm(len(objects))[:5] {
		fill := strings.NewReplacer("NAME", g.name(), "OTHER", g.name(), "ACCOUNT", fmt.Sprint("gen", seed, "_", i)).Replace
		if strings.Contains(objects[i], "MyISAM") && name != fmt.Sprint("gen", seed) { // MERGE and mariadb-backup need plain names
			continue
		}

		g.must(g.pick("DO 0", "SET sql_mode='ANSI_QUOTES,STRICT_ALL_TABLES'", "SET time_zone='+08:00'"))
		for statement := range strings.SplitSeq(objects[i], ";\n") {
			g.try(fill(statement), strings.TrimSpace(statement))
		}

		g.must(session)
	}
}

// objects are all but single tables.
var objects = []string{
	"CREATE VIEW NAME AS SELECT id+1 a, CONCAT(v, 'é') b FROM base WHERE id>0;\nCREATE SQL SECURITY INVOKER VIEW OTHER AS SELECT * FROM NAME",
	"CREATE DEFINER=ACCOUNT VIEW NAME AS SELECT id FROM base;\nCREATE USER ACCOUNT;\nGRANT SELECT ON * TO ACCOUNT;\nCREATE VIEW OTHER AS SELECT * FROM NAME",
	"CREATE TRIGGER NAME AFTER DELETE ON base FOR EACH ROW DO 1 -- last",
	"CREATE VIEW NAME AS WITH c AS (SELECT id FROM base) SELECT id, RANK() OVER (ORDER BY id) r FROM c UNION SELECT 7, 8",
	"CREATE FUNCTION NAME(a INT) RETURNS TEXT CHARSET utf8mb4 DETERMINISTIC RETURN CONCAT(a, '羊''\\\\');\nCREATE VIEW OTHER AS SELECT NAME(1) a",
	"CREATE PROCEDURE NAME(INOUT a DECIMAL(5,2), b CHAR(2)) COMMENT 'é' BEGIN -- one;\r\n /* two */ SET a=1; SELECT ';;'; END",
	"CREATE TRIGGER NAME BEFORE INSERT ON base FOR EACH ROW SET NEW.v='é';\nCREATE TRIGGER OTHER BEFORE INSERT ON base FOR EACH ROW PRECEDES NAME BEGIN /* c */ DO 1; END",
	"CREATE EVENT NAME ON SCHEDULE EVERY '1:30' HOUR_MINUTE STARTS '2037-01-01' DISABLE DO DELETE FROM base",
	"CREATE EVENT NAME ON SCHEDULE AT '2037-01-01' DO DELETE FROM base",
	"CREATE SEQUENCE NAME START WITH 5 MINVALUE -9 MAXVALUE 9 INCREMENT BY -4 NOCACHE CYCLE;\nCREATE TABLE OTHER (a INT DEFAULT NEXTVAL(NAME));\nINSERT INTO OTHER VALUES (),(),(),(),()",
	"CREATE SEQUENCE tickets ENGINE=MyISAM;\nDO NEXTVAL(tickets)",
	"CREATE SEQUENCE NAME AS TINYINT UNSIGNED",
	"CREATE TABLE NAME (id INT PRIMARY KEY, a INT, b INT, FOREIGN KEY (a) REFERENCES base (id) ON DELETE CASCADE, CONSTRAINT OTHER FOREIGN KEY (b) REFERENCES NAME (id) " +
		"ON UPDATE SET NULL);\nINSERT INTO NAME VALUES (2, 1, NULL), (1, 2, 2)",
	"CREATE TABLE part (a INT) ENGINE=MyISAM;\nINSERT INTO part VALUES (1);\nCREATE TABLE merged (a INT) ENGINE=MRG_MyISAM UNION=(part) INSERT_METHOD=LAST",
	"CREATE TABLE NAME (a TEXT, g POINT NOT NULL, FULLTEXT (a), SPATIAL (g));\nINSERT INTO NAME VALUES ('some words', POINT(1, 2))",
	"CREATE TABLE NAME (id INT PRIMARY KEY, v VECTOR(2) NOT NULL, VECTOR INDEX (v));\nINSERT INTO NAME VALUES (1, VEC_FromText('[0.1,2]'))",
	"CREATE TABLE NAME (j JSON, KEY ((CAST(j AS UNSIGNED ARRAY))));\nINSERT INTO NAME VALUES ('[1, 2]')",
	"CREATE USER ACCOUNT IDENTIFIED BY 'x' WITH MAX_USER_CONNECTIONS 3 account lock;\nCREATE ROLE ACCOUNTr;\nGRANT ACCOUNTr TO ACCOUNT;\nGRANT SELECT (v), DELETE ON base TO ACCOUNT",
}

// settings are global ones that a site may have set after it made its tables.
var settings = []string{
	"sql_mode='ANSI'", "sql_mode='TRADITIONAL'", "sql_mode='NO_BACKSLASH_ESCAPES,PAD_CHAR_TO_FULL_LENGTH'", "sql_mode='ORACLE'", "sql_mode='EMPTY_STRING_IS_NULL'",
	"time_zone='+05:45'", "autocommit=0", "sql_select_limit=1000", "sql_safe_updates=1", "sql_quote_show_create=0", "completion_type=1",
	"explicit_defaults_for_timestamp=0", "default_storage_engine=MyISAM", "collation_server=gbk_bin", "max_allowed_packet=1048576", "group_concat_max_len=4",
	"tx_isolation='SERIALIZABLE'", "transaction_isolation='READ-UNCOMMITTED'", "auto_increment_increment=7", "innodb_default_row_format=compact",
	"sql_require_primary_key=1", "sql_generate_invisible_primary_key=1", "enforce_storage_engine=InnoDB", "old_mode=''",
	"binlog_row_image=MINIMAL", "div_precision_increment=0",
}

func (g *Generator) vary(servers []*sql.DB) (chosen []string, undo func()) {
	var steps []func()
	for _, i := range g.Perm(len(settings))[:5] {
		name, _, _ := strings.Cut(settings[i], "=")
		for _, db := range servers {
			if _, err := db.Exec("SET GLOBAL " + settings[i]); err == nil {
				chosen = append(chosen, settings[i])
				steps = append(steps, func() { _, _ = db.Exec("SET GLOBAL " + name + "=DEFAULT") })
			}
		}
	}

	return slices.Compact(chosen), func() {
		for _, step := range steps {
			step()
		}
	}
}

// Run runs statements in the first database, in a session of their own.
func (g *Generator) Run(statements string) {
	g.t.Helper()
	g.conn = open(g.t, g.db)
	defer g.conn.Close()
	g.must("USE " + quote(g.Databases[0]) + "; " + statements)
}

// Prepare leaves an XA transaction prepared until commit is called.
func (g *Generator) Prepare() (commit func()) {
	conn := open(g.t, g.db)
	g.conn = conn
	g.must("XA START 'pay'; UPDATE " + quote(g.Databases[0]) + ".base SET v='paid'; XA END 'pay'; XA PREPARE 'pay'")

	return func() {
		defer conn.Close()
		g.conn = conn
		g.must("XA COMMIT 'pay'")
	}
}
