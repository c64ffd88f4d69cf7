package backup

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
	"github.com/drover-lvs/drover/test/must"
)

// TestEndAfterFailover: the logs that follow the backup end with its server. The new primary's log
// began before that, and goes on.
func TestEndAfterFailover(t *testing.T) {
	died := time.Date(2025, 3, 1, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		more           time.Duration
		noted, refused bool
	}{{-time.Hour, false, false}, {9 * time.Second, false, false}, {time.Minute, true, false}, {2 * time.Minute, false, true}} {
		site, err := Open(t.Context(), Config{Repository: store.Config{Path: t.TempDir()}}, t.TempDir())
		must.NoError(t, err)
		defer site.Close()

		for key, until := range map[string]time.Time{"1-a/log": died, "2-b/log": died.Add(c.more)} {
			log := binlog.Log{Key: key, Server: 7, Created: died.Add(-24 * time.Hour), Until: until}
			must.NoError(t, site.repo.PutRecord(t.Context(), binlog.Folder+"/"+key+"/log.json", log))
		}

		b := &catalog.Backup{Entry: catalog.Entry{Database: &catalog.Database{Position: binlog.Position{Log: "1-a/log"}}}}
		r := restore{Site: site, Request: Request{End: true}, chain: chain{b}}
		err = r.findLogs(t.Context())
		if (err != nil) != c.refused || c.refused && !strings.Contains(fmt.Sprint(err), "the latest time for --to") || (len(r.result.Notes) > 0) != c.noted {
			t.Errorf("other logs go on for %v: got the error %v and the notes %q", c.more, err, r.result.Notes)
		}
	}
}
