package catalog

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
)

func TestBaseline(t *testing.T) {
	own := &Backup{Entry: Entry{Server: "a", Baseline: &Baseline{[]Area{{"/srv", 1, 10}}, []archive.Text{"/a"}, 1}}}
	peer := &Backup{Entry: Entry{Server: "b", Baseline: &Baseline{[]Area{{"/srv", 2, 20}}, []archive.Text{"/b"}, 2}}}
	old := &Backup{Entry: Entry{Files: &Files{Count: 3, Bytes: 30}}}
	for _, row := range []struct {
		name    string
		backups []*Backup
		want    Baseline
	}{
		{"no backups", nil, Baseline{}},
		{"any server's sizes, and its own mounts", []*Backup{own, peer, old}, Baseline{peer.Baseline.Areas, own.Baseline.Mounts, 2}},
		{"the last whole backup of 0.2.0", []*Backup{old, {Entry: Entry{Partial: true}}, {Unreadable: archive.ErrNewer}}, Baseline{Areas: []Area{{"/", 3, 30}}}},
	} {
		if diff := cmp.Diff(row.want, (&Catalog{Backups: row.backups}).Baseline("a")); diff != "" {
			t.Errorf("%s (-want +got):\n%s", row.name, diff)
		}
	}
}
