package served

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/store"
)

// Interval is the time between two checkpoints, by the store's clock. An append-only repository
// knows its state at each.
const Interval = 5 * time.Minute

// history has a folder for each checkpoint, with the files that existed then and were gone at the next.
const history = store.Private + "/history"

func checkpoint(t time.Time) string { return t.UTC().Truncate(Interval).Format("20060102-1504") }

// save puts a file into the history, unless it was finished after the last checkpoint.
func (f *Folder) save(name string, finished, now time.Time) error {
	if checkpoint(finished) == checkpoint(now) {
		return nil
	}

	saved := path.Join(history, checkpoint(now), name)
	if err := f.root.MkdirAll(path.Dir(saved), 0o700); err != nil {
		return err
	}

	return unless(fs.ErrExist, f.root.Link(name, saved))
}

func unless(harmless, err error) error {
	if errors.Is(err, harmless) {
		return nil
	}
	return err
}

// checkpoints returns the folders of the history from before t's checkpoint, and the others. The oldest come first.
func (f *Folder) checkpoints(t time.Time) (before, since []string, err error) {
	all, err := fs.ReadDir(f.root.FS(), history)
	for _, e := range all {
		if e.Name() < checkpoint(t) {
			before = append(before, path.Join(history, e.Name()))
		} else {
			since = append(since, path.Join(history, e.Name()))
		}
	}

	return before, since, unless(fs.ErrNotExist, err)
}

// Forget deletes the history that only a Rewind to before t would need.
func (f *Folder) Forget(t time.Time) error {
	before, _, err := f.checkpoints(t)
	for _, folder := range before {
		err = cmp.Or(err, f.root.RemoveAll(folder))
	}
	return err
}

// Rewind makes a new folder with the repository as it was at the last checkpoint up to t. The files are hard links, so
// the folder must be on the same file system.
func (f *Folder) Rewind(t time.Time, into string) error {
	if err := os.Mkdir(into, 0o700); err != nil {
		return err
	}

	// Clients need not wait for this. A file that goes meanwhile is in the history by the time that we read that.
	err := f.linkOlder(".", t, into)
	_, since, unread := f.checkpoints(t)
	for _, folder := range since {
		err = cmp.Or(err, f.linkOlder(folder, t, into))
	}

	if err = cmp.Or(err, unread, f.giveToOwner(into)); err != nil {
		return errors.Join(err, os.RemoveAll(into))
	}

	return nil
}

// linkOlder links the files below top that were finished before t's checkpoint.
func (f *Folder) linkOlder(top string, t time.Time, into string) error {
	return fs.WalkDir(f.root.FS(), top, func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return unless(fs.ErrNotExist, err)
		case e.IsDir() && (name == store.Private || name == "lost+found"):
			return fs.SkipDir
		case !e.Type().IsRegular() || isPartial(name) || name == PolicyName:
			return nil
		}

		return f.locked(func() error {
			info, err := f.root.Lstat(name)
			if err != nil || !info.ModTime().Before(t.Truncate(Interval)) {
				return unless(fs.ErrNotExist, err)
			}
			link := filepath.Join(into, strings.TrimPrefix(name, top+"/"))
			return cmp.Or(os.MkdirAll(filepath.Dir(link), 0o700), unless(fs.ErrExist, os.Link(filepath.Join(f.root.Name(), name), link)))
		})
	})
}

// giveToOwner makes the repository's owner own the folders that root has made.
func (f *Folder) giveToOwner(top string) error {
	info, err := f.top.Stat()
	if err != nil || os.Geteuid() != 0 {
		return err
	}

	owner := info.Sys().(*syscall.Stat_t)
	return filepath.WalkDir(top, func(name string, e fs.DirEntry, err error) error {
		if err != nil || !e.IsDir() {
			return err
		}
		return os.Lchown(name, int(owner.Uid), int(owner.Gid))
	})
}
