package backup

import (
	"os"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/test/must"
)

func TestOldReleasesMayLeave(t *testing.T) {
	for _, row := range []struct {
		released bool
		current  string
		lacking  bool
	}{{true, ".", false}, {true, "gone", true}, {false, ".", true}} {
		folder := t.TempDir()
		must.NoError(t, os.Symlink(row.current, folder+"/current"))
		r := &run{Site: &Site{Config: Defaults(), Trees: func() []SyncedTree { return []SyncedTree{{Path: folder, Released: row.released}} }}}
		r.Folders = []string{folder}
		if got := r.checkArea(catalog.Area{Path: archive.Text(folder), Files: 100}, nil); got != row.lacking {
			t.Errorf("%+v: got %v", row, got)
		}
	}
}
