package backup

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
)

// A Request says what to restore. Without Folder, Databases and Database, it restores everything.
type Request struct {
	ID        string    // "": the newest backup that fits
	To        time.Time // the last second to include; zero: the backup as it is
	End       bool      // replay all binary logs
	Folder    string    // a folder or a file
	Databases bool      // all databases
	Database  string
	Table     string // in Database
	Into      string // leave the result in this empty folder, and replace nothing
	Beside    bool   // leave a copy of either Folder or Database in a new place, and replace nothing
	DryRun    bool
}

func (q Request) everything() bool  { return q.Folder == "" && !q.namesTables() }
func (q Request) namesTables() bool { return q.Databases || q.Database != "" }
func (q Request) onlyTables() bool  { return q.Folder == "" && q.namesTables() }
func (q Request) replays() bool     { return q.End || !q.To.IsZero() }

// predates reports whether the request is for a second before backup b was taken.
func (q Request) predates(b *catalog.Backup) bool {
	return !q.To.IsZero() && b.Time.Unix() > q.To.Unix()
}

// resolve follows the symbolic links in the part of a path that exists.
func resolve(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil || path == "/" {
		return real
	}
	return filepath.Join(resolve(filepath.Dir(path)), filepath.Base(path))
}

// rootOf returns the backed-up folder of b that contains path, or "".
func rootOf(b *catalog.Backup, path string) string {
	if b.Files == nil {
		return ""
	}

	for _, folder := range b.Files.Folders {
		if tree.Within(path, string(folder)) {
			return string(folder)
		}
	}

	return ""
}

// checkBackup returns an error that says why backup b can't satisfy this restore request, or nil if it can.
func (q Request) checkBackup(b *catalog.Backup) error {
	switch {
	case b.Unreadable != nil:
		return b.Unreadable
	case q.Folder != "" && rootOf(b, q.Folder) == "":
		return fmt.Errorf("%q is in none of the folders that were backed up", q.Folder)
	case q.namesTables() && b.Database == nil:
		return fmt.Errorf("%s has no database", b.ID)
	case q.everything() && q.ID == "" && q.lacksTooMuch(b):
		return fmt.Errorf("%s lacks a part of the site (%s): give its ID to restore the rest",
			b.ID, b.Missing()[0].Reason)
	case q.predates(b):
		return fmt.Errorf("%s is before backup %s, taken at %s", clock(q.To), b.ID, clock(b.Time))
	}

	return nil
}

// chooseBackup picks the backup to restore. It falls back from a broken backup to an older backup only if the
// restore replays binary logs, which make up the difference.
func (r *restore) chooseBackup() (*catalog.Backup, error) {
	c := r.catalog
	if len(c.Backups) == 0 {
		return nil, r.errEmpty()
	}

	if r.ID != "" {
		b, err := c.Find(r.ID)
		if err != nil {
			return nil, err
		}
		return b, r.checkBackup(b)
	}

	fits := func(b *catalog.Backup) bool { return r.checkBackup(b) == nil && !r.lacksTooMuch(b) }
	good := c.Newest(func(b *catalog.Backup) bool { return fits(b) && b.Valid() })
	if good == nil {
		// An incomplete backup is better than none.
		fits = func(b *catalog.Backup) bool { return r.checkBackup(b) == nil }
		good = c.Newest(func(b *catalog.Backup) bool { return fits(b) && b.Valid() })
	}

	newest := c.Newest(func(b *catalog.Backup) bool {
		// A backup whose record can't be read must not be passed over in silence.
		mightFit := b.Unreadable != nil && r.To.IsZero()
		return fits(b) || mightFit
	})

	switch {
	case newest == nil && r.everything() && r.To.IsZero():
		return nil, r.checkBackup(c.Backups[len(c.Backups)-1])
	case newest == nil:
		// If the requested time is too early, the oldest backup's error shows how far back the backups reach.
		return nil, r.checkBackup(c.Backups[0])
	case newest == good || good == nil:
		return newest, r.checkBackup(newest)
	case r.replays() && r.onlyTables():
		r.result.Notes.Add("starting from an older backup, because %s", newest.Problem)
		return good, nil
	}

	return nil, fmt.Errorf("%s; to restore the newest good backup, give its ID: %s", newest.Problem, good.ID)
}
