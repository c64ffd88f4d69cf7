package mariadb

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/test/must"
)

// logMySQL replaces the binary logs. In text, "file=SET" begins a file after these transactions, a GTID begins a
// transaction, a name with a dot is a changed table, and any other word is a statement.
func (m *mock) logMySQL(text string) {
	m.logs = nil

	for word := range strings.FieldsSeq(text) {
		switch before, file := strings.CutPrefix(word, "file="); {
		case file:
			m.log("Format_desc", "")
			m.log("Previous_gtids", uuids.Replace(before))
		case strings.Contains(word, ":"):
			m.log("Gtid", "SET @@SESSION.GTID_NEXT= '"+uuids.Replace(word)+"'")
		case strings.Contains(word, "."):
			m.log("Table_map", "table_id: 1 ("+word+")")
			m.log("Update_rows", "")
		default:
			m.log("Query", word)
		}
	}
}

// The replica has C:1-2, which its primary lacks. The agent has marked the sixth event of the first file.
func TestMySQLFindsItsOwnTransactions(t *testing.T) {
	config := isolate(t)
	for _, c := range []struct{ name, logs, want string }{
		{"rows", "file= C:1 BEGIN shop.a shop.b COMMIT A:100 shop.a C:2 DROP", "save 2 from [0]"},
		{"heartbeats", "file= A:100 shop.a file=A:100 C:1 BEGIN drover.heartbeat file=C:1 C:2 drover.heartbeat", "save 0 from [1 2]"},
		{"maintenance", "file= A:99 shop.a C:1 FLUSH A:100 shop.a file=C:1 C:2 FLUSH", "save 2 from [0 1], or forgive"},
		{"maintenance after a write", "file= C:1 DROP C:2 FLUSH", "save 2 from [0]"},
		{"a purged log", "file=C:1 C:2 FLUSH", "save 0 from []"},
		{"a transaction in no log", "file= C:2 FLUSH", "save 0 from []"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx := t.Context()
			s := newSite(t, config, "db3 of 3")
			l := healthyMySQL(t)

			s.mocks[2].logMySQL(c.logs)
			s.probeAll(ctx)
			s.self.Facts = l[2].Facts
			must.NoError(t, setPosition(&s.self.Facts, set(t, "A:1-100,B:1-10,C:1-2"), ""))

			found, err := mySQL{}.findTail(ctx, s.self, l[0].History)
			must.NoError(t, err)

			for _, u := range []*upkeep{
				mySQL{}.findUpkeep(ctx, s.self, l[0], logMark{}), mySQL{}.findUpkeep(ctx, s.self, nil, logMark{file: "0", offset: firstEvent + 5}),
			} {
				if got := fmt.Sprint("save ", found.transactions, " from ", found.files, when(u != nil, ", or forgive")); got != c.want {
					t.Errorf("%s: got %q, want %q", c.name, got, c.want)
				}
			}
		})
	}
}
