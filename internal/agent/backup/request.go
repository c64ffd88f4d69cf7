package backup

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
)

// A Request says what to restore. Without Folder, Databases and Database, that is everything.
type Request struct {
	ID        string    // "": the newest backup that fits
	To        time.Time // the last second to include; zero: the backup as it is
	End       bool      // replay all binary logs
	Folder    string    // a folder or a file
	Databases bool      // all of them
	Database  string
	Table     string // in Database
	Into      string // leave the result in this empty folder, and replace nothing
	Beside    bool   // leave a copy of either Folder or Database in a new place, and replace nothing
	DryRun    bool
}

func (q Request) everything() bool { return q.Folder == "" && !q.tablesToo() }
func (q Request) tablesToo() bool  { return q.Databases || q.Database != "" }
func (q Request) replays() bool    { return q.End || !q.To.IsZero() }

// resolve follows the symbolic links in the part of a path that exists.
func resolve(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil || path == "/" {
		return real
	}
	return filepath.Join(resolve(filepath.Dir(path)), filepath.Base(path))
}

// rootOf returns the backed-up folder of b that contains path, or "".
func rootOf(b *catalog.Backup, path string) string {
	if b.Files != nil {
		for _, folder := range b.Files.Folders {
			if tree.Within(path, string(folder)) {
				return string(folder)
			}
		}
	}

	return ""
}

// lacks returns an error that says why backup b can't satisfy this restore request, or nil if it can.
func (q Request) lacks(b *catalog.Backup) error {
	switch {
	case b.Unreadable != nil:
		return b.Unreadable
	case q.Folder != "" && rootOf(b, q.Folder) == "":
		return fmt.Errorf("%q is in none of the folders that were backed up", q.Folder)
	case q.tablesToo() && b.Database == nil:
		return fmt.Errorf("%s has no database", b.ID)
	case q.everything() && q.ID == "" && q.spoiled(b):
		return fmt.Errorf("%s lacks a part of the site (%s): give its ID to restore the rest",
			b.ID, b.Missing()[0].Reason)
	case !q.To.IsZero() && b.Time.Unix() > q.To.Unix():
		return fmt.Errorf("%s is before backup %s, taken at %s", clock(q.To), b.ID, clock(b.Time))
	}

	return nil
}

// choose picks the backup to restore. It falls back from a broken backup to an older one only if the restore replays
// binary logs, which make up the difference.
func (r *restore) choose() (*catalog.Backup, error) {
	c := r.catalog
	if len(c.Backups) == 0 {
		return nil, r.errEmpty()
	}

	if r.ID != "" {
		b, err := c.Find(r.ID)
		if err != nil {
			return nil, err
		}
		return b, r.lacks(b)
	}

	fits := func(b *catalog.Backup) bool { return r.lacks(b) == nil && !r.spoiled(b) }
	if c.Newest(func(b *catalog.Backup) bool { return fits(b) && b.Valid() }) == nil { // an incomplete one is better than none
		fits = func(b *catalog.Backup) bool { return r.lacks(b) == nil }
	}

	b := c.Newest(func(b *catalog.Backup) bool { return fits(b) || b.Unreadable != nil && r.To.IsZero() })
	good := c.Newest(func(b *catalog.Backup) bool { return fits(b) && b.Valid() })
	switch {
	case b == nil && r.everything() && r.To.IsZero():
		return nil, r.lacks(c.Backups[len(c.Backups)-1])
	case b == nil:
		return nil, r.lacks(c.Backups[0])
	case b == good || good == nil:
		return b, r.lacks(b)
	case r.replays() && r.tablesToo() && r.Folder == "":
		r.result.Notes.Add("starting from an older backup, because %s", b.Problem)
		return good, nil
	}

	return nil, fmt.Errorf("%s; to restore the newest good backup, give its ID: %s", b.Problem, good.ID)
}
