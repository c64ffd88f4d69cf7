package replica

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
)

// ErrSetuid is why a receiver refuses a file that would run with its owner's or its group's rights.
var ErrSetuid = errors.New("setuid or setgid: run chmod ug-s, or see allow_setuid and allow_setgid")

// refuses reports whether e is a file with a setuid or setgid bit that this server does not allow.
func (r *Rules) refuses(e disk.Entry) bool {
	badSetuid := e.Mode&unix.S_ISUID != 0 && !slices.Contains(r.AllowSetuid, e.UID)
	badSetgid := e.Mode&unix.S_ISGID != 0 && !slices.Contains(r.AllowSetgid, e.GID)
	return e.Kind == disk.File && (badSetuid || badSetgid)
}

// Refused walks the tree, and returns the files that a server with these rules would not accept. It
// skips what it can't read.
func (r *Rules) Refused() (names []string) {
	_ = filepath.WalkDir(r.Path+"/", func(path string, e fs.DirEntry, err error) error {
		name, _ := filepath.Rel(r.Path, path)
		var s unix.Stat_t
		switch excluded := r.Excludes(name); {
		case err != nil:
		case excluded && e.IsDir():
			return fs.SkipDir
		case excluded || !e.Type().IsRegular() || unix.Lstat(path, &s) != nil:
		case r.refuses(disk.Entry{Kind: disk.File, Mode: s.Mode, UID: s.Uid, GID: s.Gid}):
			names = append(names, name)
		}

		return nil
	})

	return names
}
