package catalog

import (
	"testing"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
)

func TestFormat2Opens(t *testing.T) {
	var e Entry
	if err := archive.LoadRecord("testdata/backup-2.json", &e); err != nil {
		t.Fatal(err)
	}

	got := e.Database.Server().String()
	if got != "MySQL 8.4.2" || e.Format() != 2 || e.Database.Position.GTID == "" {
		t.Errorf("got %s in format %d, at %+v", got, e.Format(), e.Database.Position)
	}
}
