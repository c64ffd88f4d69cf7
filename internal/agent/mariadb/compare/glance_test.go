package compare

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// equalAtAGlance compares all of the table d.t.
func equalAtAGlance(t *testing.T) bool {
	l, _ := newLive(t)
	sets := must.Get((&table{Object: Object{KindTable, "d", "t"}, engine: "InnoDB", hasRows: true}).rowSets(t.Context(), l.Primary))

	_, equal := l.glanceAtAll(t.Context(), chunk{rowSet: &sets[0], where: "TRUE"}, l.Replicas)
	return equal
}

func TestGlanceSeesEachChange(t *testing.T) {
	all := slices.DeleteFunc(slices.Clone(changes), func(c change) bool { return c.clone != otherValues })
	all = append(all,
		valueChange("DATETIME", "0", "NULL"),
		change{name: "a comma moves", setup: "CREATE TABLE t SELECT 'a,b' a, 'c  ' b; UPDATE t SET b='c'", change: "UPDATE t SET a='a', b='b,c'"},
		change{
			name:   "character sets",
			setup:  "CREATE TABLE t (a TEXT CHARSET cp1250, b TEXT CHARSET utf16, c FLOAT); INSERT INTO t VALUES (x'81', 'a', 1)",
			change: "UPDATE t SET a=x'83'",
		})

	for _, c := range all {
		t.Run(c.name, func(t *testing.T) {
			reset(t, "SET sql_mode=''; "+c.setup)
			before := equalAtAGlance(t)
			run(t, c.change, copied)

			if after := equalAtAGlance(t); !before || after {
				t.Errorf("equal: %t before the change, and %t after it", before, after)
			}
		})
	}
}

func TestGlanceTrustsNoCutText(t *testing.T) {
	defer run(t, "SET GLOBAL max_allowed_packet=DEFAULT", source, copied)

	for _, c := range []struct{ name, bytes, packet string }{
		{"beyond the glance's room", "4500000", "DEFAULT"},
		{"beyond the packet", "40000", "65536"},
		{"one row beyond the packet", "70000", "65536"},
	} {
		run(t, "SET GLOBAL max_allowed_packet=DEFAULT", source, copied)
		reset(t, "CREATE TABLE t (id INT, a LONGBLOB, b INT); SET @a=REPEAT('x', "+c.bytes+"); INSERT INTO t VALUES (1, @a, 0), (2, @a, 0), (3, '', 0)")
		run(t, "UPDATE t SET b=1 WHERE id=2", copied)
		run(t, "SET GLOBAL max_allowed_packet="+c.packet, source, copied)

		if equalAtAGlance(t) {
			t.Errorf("%s: the change is hidden", c.name)
		}
	}
}

func TestComparisonGoesOnAtItsBookmarks(t *testing.T) {
	reset(t, "CREATE TABLE a SELECT 1 n; CREATE TABLE b SELECT 1 n; CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY); "+
		"INSERT INTO t VALUES ()"+strings.Repeat(",()", firstChunk+4)+"; ANALYZE TABLE a, b, t")
	run(t, "DELETE FROM b", copied)

	marks := Bookmarks{}
	first, _ := newLive(t)
	first.Reached = func(table string, b Bookmark) { marks[table] = b }
	first.Rest = func(context.Context, time.Duration) error {
		if first.Rows > firstChunk {
			return io.EOF
		}
		return nil
	}
	if first.Run(t.Context()) == nil {
		t.Fatal("it was not interrupted")
	}

	for _, c := range []struct {
		alter       string
		rows, total int64
	}{{"", 1 + 5, 1 + 5}, {"ALTER TABLE t MODIFY id BIGINT", 1 + firstChunk + 5, 1 + firstChunk + 5}} {
		run(t, c.alter, source, copied)

		var total int64
		second, _ := newLive(t)
		second.Earlier = marks
		second.Progress = func(_, estimate int64) { total = max(total, estimate) }
		want(t, second, "table d.b has 0 rows instead of 1")

		if second.Rows != c.rows || total != c.total {
			t.Errorf("%q: read %d rows of %d, want %d of %d", c.alter, second.Rows, total, c.rows, c.total)
		}
	}
}

func TestBookmarkOfAReplacedTable(t *testing.T) {
	reset(t, "CREATE TABLE t SELECT 1 n")
	run(t, "DELETE FROM t", copied)

	l, _ := newLive(t)
	l.Earlier = Bookmarks{"`d`.`t`": {Done: true, Created: "2020-01-01 00:00:00"}}
	want(t, l, "table d.t has 0 rows instead of 1")
}

func TestSkippedTableIsNotInTheEstimate(t *testing.T) {
	reset(t, "CREATE TABLE t SELECT 1 n; CREATE TABLE skipped SELECT 1 n; ANALYZE TABLE t, skipped")

	var total int64
	l, _ := newLive(t)
	l.Progress = func(_, estimate int64) { total = max(total, estimate) }
	want(t, l, "")

	if total != 1 {
		t.Errorf("estimated %d rows, want 1", total)
	}
}
