package backup

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
	"github.com/drover-lvs/drover/internal/agent/wire"
)

// The setting max_shrink limits how much a site may shrink between backups. It tolerates losses up
// to these amounts whatever their percentage, unless nothing is left.
const (
	freeFiles  = 10
	freeSize   = 10 << 20 // bytes
	freeTables = 5
)

// shrunk reports whether a size or count has fallen by a larger percentage than the setting
// max_shrink allows. A loss no larger than the argument free is always tolerated, unless nothing is
// left.
func (c *Config) shrunk(before, now, free int64) bool {
	lost := before - now
	return lost*100 > before*int64(c.MaxShrink) && (lost > free || now == 0)
}

// suspect marks the backup as incomplete because data seems lost, and returns true; change describes the loss. If the
// operator has accepted such losses with --accept, it only adds a note and returns false.
func (r *run) suspect(kind catalog.LackKind, path, change string) bool {
	if r.accept {
		r.made.Notes.Add("accepted: %s", change)
	} else {
		r.advise(kind, path, change, "if that is intended, run drover backup run --accept")
	}
	return !r.accept
}

// checkMounts marks the backup as incomplete for each expected mount that is gone. It returns the mounts that the next
// backup should find: the current mounts that affect the backed-up folders, and the missing mounts.
func (r *run) checkMounts(expected []archive.Text, mounted []string) (all []archive.Text) {
	for _, path := range mounted {
		if r.touches(path) {
			all = append(all, archive.Text(path))
		}
	}

	for _, path := range expected {
		if !slices.Contains(all, path) &&
			r.touches(string(path)) &&
			r.suspect(catalog.NoMount, string(path), fmt.Sprintf("%q is no longer mounted", path)) {
			all = append(all, path)
		}
	}

	slices.Sort(all)
	return all
}

// checkAreas checks each expected area for shrinkage and returns the sizes that the next backup
// should find. An area is a backed-up folder, or a mount or synced tree inside it. An area that has
// shrunk or is missing keeps its expected size.
func (r *run) checkAreas(expected []catalog.Area, mounts []archive.Text) (all []catalog.Area) {
	absent := slices.DeleteFunc(slices.Clone(expected), func(a catalog.Area) bool { return !r.absent(string(a.Path)) })
	for _, old := range expected {
		switch path := string(old.Path); {
		case !r.holds(path) && path != "/":
		case r.absent(path), r.checkArea(old, absent):
			all = append(all, old)
		}
	}

	watched := slices.Concat(r.Folders, convert[string](mounts))
	for _, t := range r.syncedTrees() {
		watched = append(watched, t.Path)
	}

	for _, path := range watched {
		if r.holds(path) && !slices.ContainsFunc(all, func(a catalog.Area) bool { return string(a.Path) == path }) {
			files, bytes := r.found.Total(resolve(path))
			all = append(all, catalog.Area{Path: archive.Text(path), Files: files, Bytes: bytes})
		}
	}

	slices.SortFunc(all, func(a, b catalog.Area) int { return cmp.Compare(a.Path, b.Path) })
	return all
}

// absent reports whether a path lies in a folder or a mount that is missing.
func (r *run) absent(path string) bool {
	return slices.ContainsFunc(r.made.Lacks, func(l catalog.Lack) bool {
		return (l.Kind == catalog.NoFolder || l.Kind == catalog.NoMount) &&
			tree.Within(resolve(path), resolve(string(l.Path)))
	})
}

// checkArea marks the backup as incomplete if a folder or mount has shrunk too far below its
// expected size (old). It returns true in that case, and also if the folder or mount contains one
// of the missing folders or mounts listed in absent. The files of those don't count as shrinkage,
// and neither do the old releases of a tree that has its current one.
func (r *run) checkArea(old catalog.Area, absent []catalog.Area) (lacking bool) {
	path := resolve(string(old.Path))
	name := fmt.Sprintf("%q", old.Path)
	if path == "/" {
		name = "the site"
	}

	files, bytes := r.found.Total(path)
	for _, inner := range absent {
		if at := resolve(string(inner.Path)); tree.Within(at, path) {
			innerFiles, innerBytes := r.found.Total(at)
			files -= innerFiles
			bytes -= innerBytes
			lacking = true
			old.Files -= inner.Files
			old.Bytes -= inner.Bytes
		}
	}

	switch {
	case slices.ContainsFunc(r.syncedTrees(), func(t SyncedTree) bool { return t.Released && resolve(t.Path) == path }) && exists(path+"/current/."):
	case r.shrunk(int64(old.Files), int64(files), freeFiles):
		return r.suspect(catalog.Shrunk, string(old.Path), fmt.Sprintf("%s has shrunk from %d files to %d", name, old.Files, files)) ||
			lacking
	case r.shrunk(old.Bytes, bytes, freeSize):
		return r.suspect(catalog.Shrunk, string(old.Path), fmt.Sprintf("%s has shrunk from %d bytes to %d", name, old.Bytes, bytes)) ||
			lacking
	}

	return lacking
}

// checkTables marks the backup as incomplete if the number of MariaDB tables has fallen by more
// than max_shrink allows. It returns how many tables the next backup should find.
func (r *run) checkTables(expected int) int {
	if r.shrunk(int64(expected), int64(r.tables), freeTables) &&
		r.suspect(catalog.Shrunk, "", fmt.Sprintf("%s has shrunk from %d tables to %d", r.server.Flavor, expected, r.tables)) {
		return expected
	}
	return r.tables
}

// siteTables counts tables without Drover's own, such as the tables that a restore has set aside.
func siteTables(tables []mariadb.Table) (n int) {
	for _, t := range tables {
		if !wire.IsDroverDatabase(t.Database) {
			n++
		}
	}
	return n
}
