package backup

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/drover-lvs/drover/internal/lab/database"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowUnusualServer: the configuration repeats none of the server's settings, and a restore to
// a time is exact all the same.
func TestSlowUnusualServer(t *testing.T) {
	tier.Slow(t)

	sharedPath(t, "")
	t.Setenv("TZ", "XST-8") // for the server alone; this is why the test is not parallel
	s := newSite(t)
	s.sh("printf '1;%064d\\n' 1 > keys; printf '%s\\n' 'se cret#' > password; mkdir db")

	layout := []string{
		"--innodb-page-size=8k", "--innodb-data-file-path=ibdata1:12M;ibdata2:12M:autoextend", "--lower-case-table-names=1",
		"--plugin-load-add=file_key_management", "--file-key-management-filename=" + s.path("keys"), "--innodb-encrypt-tables=ON", "--innodb-encrypt-log",
	}

	install := either([]string{"mariadb-install-db", "--no-defaults", "--skip-test-db", "--auth-root-authentication-method=normal", "--innodb-log-file-size=16M"},
		[]string{database.MySQL() + "/bin/mysqld", "--no-defaults", "--initialize-insecure", "--user=root"})
	layout = either(layout, layout[:3]) // without encryption
	if out, err := exec.Command(install[0], slices.Concat(install[1:], []string{"--datadir=" + s.path("db/data"), "--tmpdir=" + s.path("db")}, layout)...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", install[0], err, out)
	}

	s.startDatabase(1, append(layout, "--binlog-format=STATEMENT", "--innodb-strict-mode=OFF", "--sql-mode=ANSI_QUOTES", "--div-precision-increment=9",
		"--default-storage-engine=MyISAM", "--max-allowed-packet=4M", "--explicit-defaults-for-timestamp=OFF", "--loose-sql-safe-updates")...)
	must.NoError(t, os.Setenv("TZ", "UTC"))

	s.sql(`CREATE DATABASE Shop; USE Shop; CREATE TABLE Scans (id INT PRIMARY KEY, front LONGBLOB, back LONGTEXT) ENGINE=InnoDB;
		INSERT Scans VALUES (1, REPEAT('\'', 3000000), REPEAT('好', 1000000)), (2, '', NULL);
		SET explicit_defaults_for_timestamp=1; CREATE TABLE stamps (at TIMESTAMP NOT NULL) ENGINE=InnoDB;
		CREATE USER saver@localhost IDENTIFIED BY 'se cret#'; GRANT ALL ON *.* TO saver@localhost`)

	s.dbLines = "user saver\npassword_file " + s.path("password")
	s.run("full")
	s.sql("INSERT shop.scans VALUES (3, 'new', 'new')")
	same(t, "why full", "", s.run("incremental").WhyFull)

	columns := ""
	for i := range 45 { // too wide for innodb_strict_mode
		columns += fmt.Sprintf("c%d VARCHAR(50), ", i)
	}

	s.sql("USE shop; CREATE TABLE form (" + columns + "id INT) ENGINE=InnoDB; CREATE TABLE made (at DATETIME, third TEXT); INSERT made VALUES (NOW(), 1/3)")
	state := func() string {
		return s.sql(`USE shop; SELECT GROUP_CONCAT(id, MD5(front), IFNULL(MD5(back), '-')) FROM scans; SELECT * FROM made;
			SHOW CREATE TABLE made; SHOW CREATE TABLE form; SHOW CREATE TABLE stamps`)
	}

	want := state()
	then := mark()
	s.sql("DROP DATABASE shop; SET GLOBAL sql_select_limit=1")
	s.drover("restore", "--database=Shop", "--to", then)
	same(t, "shop", want, state())

	s.sql("SET GLOBAL max_allowed_packet=1048576, GLOBAL sql_select_limit=DEFAULT")
	says(t, s.exits(1, "restore", "--table=shop.scans"), "nothing was restored", "raise the server's max_allowed_packet")
	s.run("full") // of values that are larger than that
	s.drover("verify")
}

// TestRootWithPassword: since MariaDB 11.4, a client that has a password insists on TLS.
func TestRootWithPassword(t *testing.T) {
	t.Parallel()

	s := newShop(t)
	s.sh("echo secret > password")
	s.sql(`CREATE USER saver@localhost IDENTIFIED BY 'secret';
		GRANT ` + backupGrants + ` ON *.* TO saver@localhost`)
	s.sql("ALTER USER root@localhost IDENTIFIED BY 'secret'")
	says(t, s.exits(1, "run", "full"), "password_file")
	s.dbLines = "user saver\npassword_file " + s.path("password")
	s.run("full")
	s.dbLines = "password_file " + s.path("password")
	s.run("incremental")
	s.sh(either("mariadb", "mysql") + " --no-defaults -uroot -psecret -S db/socket -e 'DELETE FROM shop.orders WHERE id>7'")
	says(t, s.drover("restore", "--table=shop.orders", "--to=end"), "replayed: 1 transaction")
}

// TestSlowRefusals: what would not come back exactly is refused before anything changes.
func TestSlowRefusals(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newShop(t, "--binlog-format=STATEMENT")
	s.sql(`CREATE DATABASE crm; USE crm; CREATE TABLE people (id CHAR(36) DEFAULT (UUID())); SET GLOBAL log_bin_trust_function_creators=1;
		CREATE FUNCTION one() RETURNS INT RETURN 1; SET GLOBAL log_bin_trust_function_creators=0`)
	s.run("full")
	s.sql("INSERT crm.people VALUES ()")
	s.order("about UUID()")

	before := mark()
	s.sql("INSERT shop.orders (note) VALUES (SYSDATE(6))")
	want := s.dump()
	says(t, s.exits(1, "restore", "--table=crm.people", "--to=end"), "nothing was restored", "calls UUID()")
	says(t, s.exits(1, "restore", "--table=shop.orders", "--to=end"), "nothing was restored", "calls SYSDATE()")
	says(t, s.exits(1, "restore", "--database=crm"), "nothing was restored", "log_bin_trust_function_creators")
	same(t, "shop", want, s.dump())
	s.drover("restore", "--table=shop.orders", "--to", before)
	same(t, "the last order", "about UUID()", s.sql("SELECT note FROM shop.orders ORDER BY id DESC LIMIT 1"))
}
