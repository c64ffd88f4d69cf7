package mariadb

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

func TestLastError(t *testing.T) {
	for text, want := range map[string]string{"a\nb": "b", "a\nERROR 1: near 'x\ny'": "ERROR 1: near 'x\ny'"} {
		if got := lastError(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
