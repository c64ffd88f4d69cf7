package backup

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestMySQLAsInstalled: no GTIDs, a server that is not root, and at first no clone plugin. A clone
// leaves MyISAM and CSV tables empty.
func TestMySQLAsInstalled(t *testing.T) {
	onlyOn(t, "MySQL")
	t.Parallel()

	s := newSite(t)
	s.sh("mkdir db files; cp -a " + sharedPath(t, "data") + " db/; chown -R mysql db files")
	s.mount("files", "200M") // another file system than the work folder's
	s.sh("chown mysql files; chmod 750 files")
	s.plainServer = true
	s.startDatabase(1, "--gtid-mode=OFF", "--enforce-gtid-consistency=OFF", "--secure-file-priv="+s.path("files"), "--user=mysql")
	s.sql("CREATE DATABASE shop; USE shop; CREATE TABLE orders (id INT AUTO_INCREMENT PRIMARY KEY, note TEXT); " +
		"CREATE TABLE hits (n INT PRIMARY KEY) ENGINE=MyISAM SELECT seq n FROM " + upTo(900) + "; CREATE TABLE sheet (n INT NOT NULL) ENGINE=CSV SELECT 7 n")
	says(t, s.exits(1, "run", "full"), "INSTALL PLUGIN clone")
	s.sql("INSTALL PLUGIN clone SONAME 'mysql_clone.so'; SET PERSIST max_connections=77")

	full := s.run("full")
	var made backup.Made
	s.whileRunning("UPDATE hits SET n=n+1000 ORDER BY n LIMIT 1; INSERT orders (note) VALUES ('meanwhile')", func() { made = s.run("incremental") })
	same(t, "the base, and the notes", full.ID, made.Parent+strings.Join(made.Notes, ""))
	if size := made.Database.Archive.Size; size > full.Database.Archive.Size/2 {
		t.Errorf("the increment has %d bytes, and its base %d", size, full.Database.Archive.Size)
	}

	same(t, "left behind", "", s.sh("ls files"))
	want := s.dump()
	then := mark()
	s.sql("DROP DATABASE shop")
	s.db.Stop()
	says(t, s.drover("restore", "--mysql", "--to", then), "compared: 3 tables", "start MySQL now")
	must.NoError(t, s.db.Restart(t.Context()))
	same(t, "shop", want, s.dump())
	says(t, s.sh("cat db/data/mysqld-auto.cnf"), "max_connections")
}

// TestSlowMySQLWithoutLogs: nothing can lead the clone to a snapshot, and the backup says so.
func TestSlowMySQLWithoutLogs(t *testing.T) {
	onlyOn(t, "MySQL")
	tier.Slow(t)
	t.Parallel()

	s := newShop(t, "--skip-log-bin")
	s.sql("CREATE TABLE shop.hits (n INT) ENGINE=MyISAM; INSERT shop.hits VALUES (1)")
	want := s.dump()
	says(t, s.drover("run", "full"), "the checksums are of the copy", "restore --to needs binary logs")
	s.sql("DROP DATABASE shop")
	says(t, s.drover("restore", "--database=shop"), "compared: 3 tables, 511 rows")
	same(t, "shop", want, s.dump())
}

// TestSlowMySQLDamagedTables: MySQL crashes when it reads a corrupt page, so no backup may read that table.
func TestSlowMySQLDamagedTables(t *testing.T) {
	onlyOn(t, "MySQL")
	tier.Slow(t)
	t.Parallel()

	s := newShop(t, "--innodb-buffer-pool-load-at-startup=0")
	s.sql("USE shop; CREATE TABLE `no-file` SELECT 1 n; CREATE TABLE packed (n INT) ROW_FORMAT=COMPRESSED; INSERT packed VALUES (1)")
	whole := s.run("full").ID
	want := s.dump()
	s.db.Stop()
	s.sh("cd db/data/shop; echo a bad sector | dd of=orders.ibd bs=1k seek=114 conv=notrunc status=none; rm no@002dfile.ibd")
	must.NoError(t, s.db.Restart(t.Context()))
	says(t, s.exits(1, "run", "incremental"), `table "shop.orders" is damaged`, `table "shop.no-file" is damaged`)
	says(t, s.exits(1, "verify"), "what it holds passed", "compared: 2 tables, 11 rows")
	s.drover("restore", "--database=shop", whole)
	same(t, "shop", want, s.dump())
}

// TestSlowBackupOfAnotherServer gives a backup the version of another flavor or series.
func TestSlowBackupOfAnotherServer(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newShop(t)
	e := s.run("full").Entry
	records, _ := filepath.Glob(s.repository + "/binlog/*/*/log.json")
	for _, name := range []string{s.repository + "/" + e.ID + "/backup.json", records[0]} { // older programs refuse format 2
		var head struct{ Version int }
		text, err := os.ReadFile(name)
		must.NoError(t, err)
		must.NoError(t, json.Unmarshal(text, &head))
		same(t, "the format of "+name, either(1, 2), head.Version)
	}

	place, err := store.Open(t.Context(), store.Config{Path: s.repository})
	must.NoError(t, err)

	relabel := func(version string) {
		e.Database.Version = version
		must.NoError(t, e.Commit(t.Context(), &archive.Repository{Store: place}))
	}

	want := s.dump()
	if onMySQL {
		series := map[bool]string{true: "8.0", false: "8.4"}[strings.HasPrefix(e.Database.Version, "8.4")]
		relabel(series + ".40")
		says(t, s.exits(1, "restore", "--database=shop"), fmt.Sprintf("is a backup of MySQL %s.40, but this server is MySQL 8.", series))
		says(t, s.exits(1, "verify"), "the mysqld in PATH is MySQL 8.", "use MySQL "+series)
		same(t, "the backup's problem", "", s.list()[0].Problem)
	}

	relabel(either("8.4.2", "10.11.6-MariaDB"))
	says(t, s.exits(1, "restore", "--database=shop"), either("backup of MySQL 8.4.2", "backup of MariaDB 10.11.6"), "but this server is "+flavorName)
	same(t, "shop", want, s.dump())
	s.db.Kill()
	says(t, s.exits(1, "restore", "--mariadb"), either("the data is of MySQL 8.4.2", "has the data of MySQL"))
}

func TestMySQLWithoutMyISAM(t *testing.T) {
	onlyOn(t, "MySQL")
	t.Parallel()

	s := newShop(t, "--disabled-storage-engines=MyISAM,MEMORY")
	s.sql("CREATE USER follower; GRANT REPLICATION SLAVE ON *.* TO follower")
	want := s.dump()
	s.run("full")
	s.sql("DELETE FROM shop.orders")
	s.drover("restore", "--table=shop.orders")
	same(t, "the database", want, s.dump())
}
