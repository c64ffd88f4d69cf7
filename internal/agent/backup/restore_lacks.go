package backup

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
	"github.com/drover-lvs/drover/internal/agent/wire"
)

// relevantLacks returns the parts of the site that backup b misses and that matter to this restore request.
func (q Request) relevantLacks(b *catalog.Backup) catalog.Lacks {
	return slices.DeleteFunc(slices.Clone(b.Missing()), func(l catalog.Lack) bool { return !q.isAffectedBy(l) })
}

// isAffectedBy reports whether the part of the site that a backup lacks overlaps with the requested part.
func (q Request) isAffectedBy(l catalog.Lack) bool {
	switch {
	case q.everything():
		return true
	case l.Path == "":
		// A lack without a path is in the database.
		return q.namesTables()
	case q.Folder == "" || l.Kind == catalog.Unknown:
		// The request has found its folder or database in the backup.
		return false
	case l.Kind == catalog.Linked:
		// The path is a link's target, outside the backed-up folders. noteLinks knows where the links are.
		return false
	}

	path := resolve(string(l.Path))
	return tree.Within(path, q.Folder) || tree.Within(q.Folder, path)
}

// lacksTooMuch reports whether b lacks so much that an older backup would serve the request better. A missing link
// target or an unreadable file does not count: an older backup probably lacks it too.
func (q Request) lacksTooMuch(b *catalog.Backup) bool {
	return q.relevantLacks(b).Has(
		catalog.Unknown, catalog.NoFolder, catalog.NoDatabase, catalog.NoMount, catalog.Shrunk, catalog.Stale,
	)
}

// noteLacks adds to the result what the chosen backup lacks, and why a newer backup was not chosen.
func (r *restore) noteLacks(chosen *catalog.Backup) {
	for _, l := range r.relevantLacks(chosen) {
		// avoidDamage reports the missing tables, because it knows which tables matter.
		if l.Kind != catalog.NoTable {
			r.result.Lacks.Add("%s", l.Reason)
		}
	}

	newer := r.catalog.Newest(func(b *catalog.Backup) bool {
		return b.ID > chosen.ID && b.Valid() && !r.predates(b) && r.lacksTooMuch(b)
	})
	if newer != nil && r.ID == "" {
		r.result.Notes.Add("the newer backup %s is incomplete, so it is used only if you give its ID: %s",
			newer.ID, strings.Join(r.relevantLacks(newer).Reasons(), "; "))
	}
}

// noteLinks adds to the result the symbolic links at or below target whose destinations are not restored.
func (r *restore) noteLinks(m tree.Manifest, target string) {
	if m[target].Mode.Type() == fs.ModeSymlink {
		r.result.Notes.Add("%q is only a link: %s", target, r.linkHint(m, target))
		return
	}

	if r.everything() {
		// noteLacks has already reported every link.
		return
	}

	for _, l := range r.chain.last().Lacks {
		leadsToLack := func(link string) bool {
			return tree.Within(link, target) && resolve(m.Target(link)) == string(l.Path)
		}
		if l.Kind == catalog.Linked && slices.ContainsFunc(m.Links(), leadsToLack) {
			r.result.Lacks.Add("%s", l.Reason)
		}
	}
}

// linkHint returns a hint for the user: how to restore the link's target, or that the backup lacks it.
func (r *restore) linkHint(m tree.Manifest, link string) string {
	target := resolve(m.Target(link))
	if _, known := m[target]; known {
		return fmt.Sprintf("to restore what it leads to, give --folder %q", target)
	}

	return fmt.Sprintf("its target %q is not in the backup", target)
}

// A NestedTree is a synced tree inside a folder that a restore replaces. The tree goes back in time with
// the folder, on all its servers.
type NestedTree = wire.NestedTree

// nestedTrees returns the synced trees below a folder.
func (r *restore) nestedTrees(folder string) (all []NestedTree) {
	if r.Into != "" {
		return nil
	}

	folder = resolve(folder)
	for _, t := range r.syncedTrees() {
		if path := resolve(t.Path); path != folder && tree.Within(path, folder) {
			all = append(all, NestedTree{Name: t.Name, Path: t.Path})
		}
	}

	return all
}
