package backup

import (
	"maps"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
)

// A SyncedTree is a folder that file sync keeps the same on several servers, as this server sees it.
type SyncedTree struct {
	Name, Path string
	Origin     string
	Released   bool              // it has releases, which come and go as a whole
	Writers    int               // how many servers may change it
	Unheard    map[string]string // the writers whose changes don't arrive here, each with the reason
}

// stale reports whether this server's copy of the tree gets no changes from more than half of the
// servers that may write to it, or from exactly half including the tree's origin server. So only
// one side of a network partition is stale, and one dead server does not make all backups
// incomplete.
func (t SyncedTree) stale() bool {
	_, origin := t.Unheard[t.Origin]
	return 2*len(t.Unheard) > t.Writers || 2*len(t.Unheard) == t.Writers && origin
}

func (t SyncedTree) reasons() string {
	return strings.Join(slices.Compact(slices.Sorted(maps.Values(t.Unheard))), "; ")
}

// syncedTrees returns the folders under file sync that the site's backups cover, in whole or in part.
func (s *Site) syncedTrees() []SyncedTree {
	if s.Trees == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.Trees()), func(t SyncedTree) bool { return !s.touches(t.Path) })
}

// checkFreshness marks the backup as incomplete if this server's data is out of date: for each
// synced tree that is cut off from most of its writers, and for a MariaDB replica that is stopped
// or behind.
func (r *run) checkFreshness() {
	for _, t := range r.syncedTrees() {
		if t.stale() {
			r.lack(catalog.Stale, t.Path, "this server's copy of %q is stale: %s", t.Path, t.reasons())
		} else if len(t.Unheard) > 0 {
			r.made.Warnings.Add("%q may lack files that were written on another server: %s", t.Path, t.reasons())
		}
	}

	if r.made.Database != nil && r.server.Replica && !r.fresh(r.server) {
		r.lack(catalog.Stale, "", "this replica is stopped or behind, so the backup lacks the primary's latest changes")
	}
	if r.made.Database != nil && r.server.Differs {
		r.made.Warnings.Add("this replica has other data than its primary: see drover mariadb status")
	}
}
