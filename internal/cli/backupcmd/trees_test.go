package backupcmd

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/daemon"
)

// TestTreesWhileSyncStarts checks that a receiver does not count as fresh before file sync reports its trees.
func TestTreesWhileSyncStarts(t *testing.T) {
	tree := filesync.Tree{}
	tree.Name = "site"
	tree.Path = "/srv/www"
	tree.Origin = "web1"

	settings := filesync.Config{Name: "web2", Servers: []filesync.Server{{Name: "web1"}, {Name: "web2"}}, Trees: []filesync.Tree{tree}}
	got := agentTrees(daemon.Host{
		Snapshot: func() daemon.Snapshot {
			return daemon.Snapshot{Parts: []daemon.PartStatus{{Status: filesync.Status{}}}}
		},
		Settings: func(string) any { return settings },
	})

	want := []backup.SyncedTree{{Name: "site", Path: "/srv/www", Origin: "web1", Writers: 1, Unheard: map[string]string{"web1": "file sync is not running"}}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("trees (-want +got):\n%s", diff)
	}
}
