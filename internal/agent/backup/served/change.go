package served

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
)

// In an append-only repository, a client writes only to partial files. A rename finishes a file: it
// gets the store's time, and its bytes never change again.

func isPartial(name string) bool { return store.File{Name: name}.Partial() }

// replaceable reports whether agents replace a finished file in their daily work. The history keeps its old versions.
func replaceable(name string) bool {
	top, _, _ := strings.Cut(name, "/")
	return top == binlog.Folder || top == catalog.ServersFolder || path.Base(name) == catalog.CheckName
}

// removable reports whether a finished file is a piece of a binary log. Agents merge those.
func removable(name string) bool {
	return strings.HasPrefix(name, binlog.Folder+"/") && path.Ext(name) != ".json"
}

// An upload is a file that is open for writing.
type upload struct {
	folder *Folder
	name   string
	file   *os.File
}

func (f *Folder) create(name string, flags int) (*upload, error) {
	u := &upload{folder: f, name: name}
	return u, f.locked(func() (err error) {
		if f.appendOnly() && !isPartial(name) {
			return errDenied
		}
		u.file, err = f.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|flags, 0o600)
		return err
	})
}

func (u *upload) WriteAt(p []byte, offset int64) (n int, err error) {
	err = u.folder.locked(func() (err error) {
		if u.folder.appendOnly() && !u.stillPartial() {
			return errDenied
		}
		n, err = u.file.WriteAt(p, offset)
		return err
	})

	return n, err
}

// stillPartial reports whether no session has finished the file since it was opened.
func (u *upload) stillPartial() bool {
	open, _ := u.file.Stat() // nil is the same as no file
	named, _ := u.folder.root.Lstat(u.name)
	return isPartial(u.name) && os.SameFile(open, named)
}

func (u *upload) Close() error { return cmp.Or(u.file.Sync(), u.file.Close()) }

// maxDepth is how deep folders can nest. Paths thus stay short enough for Rewind.
const maxDepth = 8

func (f *Folder) mkdir(name string) error {
	if strings.Count(name, "/") >= maxDepth {
		return errDenied
	}
	return cmp.Or(f.root.Mkdir(name, 0o700), f.flush(path.Dir(name)))
}

// remove removes a file or an empty folder.
func (f *Folder) remove(name string) error {
	info, err := f.root.Lstat(name)
	if err == nil && f.appendOnly() && !info.IsDir() && !isPartial(name) {
		err = f.release(name, removable(name), time.Now())
	}
	if err != nil {
		return err
	}

	return f.root.Remove(name)
}

func (f *Folder) rename(from, to string) error {
	info, err := f.root.Lstat(from)
	if err != nil {
		return err
	}

	now := time.Now()
	if f.appendOnly() {
		if !isPartial(from) || !info.Mode().IsRegular() {
			return errDenied
		}
		if err := cmp.Or(f.release(to, replaceable(to), now), f.root.Chtimes(from, now, now)); err != nil {
			return err
		}
	}

	return cmp.Or(f.root.Rename(from, to), f.flush(path.Dir(to)))
}

// release returns nil if the file with this name may go, or if there is none. It saves the file if Rewind needs it.
func (f *Folder) release(name string, allowed bool, now time.Time) error {
	switch info, err := f.root.Lstat(name); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil || !allowed:
		return errDenied
	default:
		return f.save(name, info.ModTime(), now)
	}
}

// flush makes a folder's names survive a power cut.
func (f *Folder) flush(name string) error {
	folder, err := f.root.Open(name)
	if err != nil {
		return err
	}
	return cmp.Or(folder.Sync(), folder.Close())
}
