package backup

import (
	"testing"

	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowAwkwardTableNames: a line break in one table's name stops no replay, and --table takes a database with a dot.
func TestSlowAwkwardTableNames(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newShop(t)
	s.sql("CREATE DATABASE `example.com`; CREATE TABLE `example.com`.`a\nb` (id INT PRIMARY KEY)")
	s.run("full")
	s.sql("INSERT `example.com`.`a\nb` VALUES (7)")

	then := mark()
	s.sql("DELETE FROM `example.com`.`a\nb`")
	s.drover("restore", "--table=`example.com`.a\nb", "--to", then)
	same(t, "rows", "7", s.sql("SELECT id FROM `example.com`.`a\nb`"))
}
