package clone

import (
	"database/sql"
	"errors"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/test/must"
)

func TestZoneTests(t *testing.T) {
	columns := []sqlconn.Row{
		{"name": "at", "type": "timestamp"},
		{"name": "n", "type": "int"},
		{"name": "a", "type": "date", "extra": "STORED GENERATED", "formula": "`at`"},
		{"name": "b", "type": "text", "extra": "STORED GENERATED", "formula": `from_unixtime(1,\'%d\')`},
		{"name": "c", "type": "date", "extra": "VIRTUAL GENERATED", "formula": "`at`"},
		{"name": "d", "type": "float", "extra": "STORED GENERATED", "formula": "`at`"},
		{"name": "e", "type": "int", "extra": "STORED GENERATED", "formula": "`n`"},
	}

	if got, want := zoneTests(columns, true), "`a` <=> (DATE(`at`)) AND `b` <=> (from_unixtime(1,'%d'))"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestInserter(t *testing.T) {
	var out strings.Builder
	in := inserter{w: &out, head: "INSERT ", columns: []column{newColumn("a", "date"), newColumn("b", "blob")}}

	for _, row := range [][]sql.RawBytes{{[]byte("1-2"), []byte("é'\\\x00\r\n")}, {nil, {0xbf, '\''}}, {nil, {}}} {
		must.NoError(t, in.addRow(nil, row))
	}
	must.NoError(t, errors.Join(in.flush(), in.flush()))

	if want := `INSERT ('1-2',_binary 'é\'\\\0\r\n'),(NULL,_binary x'bf27'),(NULL,_binary '');` + "\n"; out.String() != want {
		t.Errorf("got %s, want %s", &out, want)
	}
}

func TestInnerFirst(t *testing.T) {
	views := []sqlconn.Row{
		{"db": "d", "name": "z", "body": "select 'don\\'t see `d`.`a`' AS `x` from `d`.`m`"},
		{"db": "d", "name": "a", "body": "select 1 AS `it's` from `d`.`z` where 'x'"},
		{"db": "d", "name": "m", "body": "select `d`.`a`.`x` from `d`.`t` `a`"},
	}

	var got string
	for _, view := range innerFirst(views) {
		got += view["name"]
	}
	if got != "mza" {
		t.Errorf("got the order %s, want mza", got)
	}
}
