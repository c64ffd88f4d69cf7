package clone

import (
	"testing"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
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
