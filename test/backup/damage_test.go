package backup

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowDamagedTables: each kind of damage costs only its own table the backup, and a restore replaces that table.
func TestSlowDamagedTables(t *testing.T) {
	onlyOn(t, "MariaDB")
	tier.Slow(t)
	t.Parallel()

	s := newShop(t)
	replica := s.replica()
	s.lines = "takeover 1h"
	replica.vouch()
	s.sql("USE shop; CREATE TABLE `first-page` SELECT 1 n; CREATE TABLE no_file SELECT 1 n; CREATE TABLE bad_frm SELECT 1 n;" +
		"CREATE TABLE isam ENGINE=MyISAM SELECT seq FROM seq_1_to_900; CREATE TABLE aria ENGINE=Aria SELECT seq FROM seq_1_to_900")

	whole := s.run("full").ID
	want := s.dump()
	s.sql("SET GLOBAL innodb_fast_shutdown=0")
	s.db.Stop()
	s.sh(`cd db/data/shop; spoil() { echo a bad sector | dd of=$1 bs=1k seek=$2 conv=notrunc status=none; }
		spoil orders.ibd 50; spoil first@002dpage.ibd 0; spoil aria.MAD 9; rm no_file.ibd; echo junk > bad_frm.frm; truncate -s 100 isam.MYD`)
	must.NoError(t, s.db.Restart(t.Context()))
	if _, err := s.db.SQL(t.Context(), "SELECT SUM(LENGTH(note)) FROM shop.orders"); err == nil {
		t.Fatal("the table is not damaged")
	}

	s.sql("INSERT shop.customers (id) VALUES (11)")

	for _, kind := range []string{"full", "incremental"} {
		out := s.exits(1, "run", kind)
		for _, name := range []string{"orders", "first-page", "no_file", "bad_frm", "isam", "aria"} {
			says(t, out, `table "shop.`+name+`" is damaged`)
		}
		says(t, s.exits(1, "verify"), "what it holds passed", "compared: 1 table, 11 rows", `"shop.orders" is damaged`)
	}

	partial := s.list()[2]
	same(t, "partial", true, partial.Partial)
	says(t, s.exits(1, "restore", "--database=shop"), "lacks the damaged table", whole)
	says(t, s.exits(1, "restore", "--table=shop.orders", partial.ID), whole)

	result := ask[backup.Restored](s, "restore", "--table=shop.orders")
	same(t, "the backup", whole, result.ID)
	says(t, strings.Join(result.Notes, " "), "its files are kept in")
	says(t, s.sh("cat state/backup/copy-*/shop/orders.ibd | grep -ac 'a bad sector'"), "1")
	s.order("after the damage")
	s.sql("UPDATE shop.customers SET orders=0")
	says(t, s.exits(1, "restore", "--database=shop", partial.ID), `table "shop.orders" is not restored`)
	same(t, "the table that stays, and the one that came back", "501\n500", s.sql("SELECT COUNT(*) FROM shop.orders; SELECT SUM(orders) FROM shop.customers"))
	s.order("with its trigger")
	same(t, "counted", "501", s.sql("SELECT SUM(orders) FROM shop.customers"))

	s.drover("restore", "--database=shop", whole)
	same(t, "the primary", want, s.dump())
	replica.catchUp(s)
	same(t, "the replica", want, replica.dump())
	same(t, "keys that hold on to live rows", "", replica.sql("SELECT table_name FROM information_schema.referential_constraints "+
		"WHERE constraint_schema<>'shop' AND unique_constraint_schema='shop'"))
}
