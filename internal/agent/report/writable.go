package report

import (
	"cmp"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

const (
	writableEvery = time.Second
	// A nearly full disk still counts as writable with room for one large upload.
	spareBytes, spareInodes = 64 << 20, 100
)

// unwritable returns the folders in which a web server could not store an upload.
func unwritable(paths []string) (found []status.Values) {
	for _, path := range paths {
		if fs := new(unix.Statfs_t); unix.Statfs(path, fs) != nil || !hasRoom(fs) {
			found = append(found, status.Values{"path": path})
		}
	}
	return found
}

// hasRoom accepts a file system that counts no blocks or no inodes, as ramfs and Btrfs do.
func hasRoom(fs *unix.Statfs_t) bool {
	size := uint64(fs.Frsize)
	return fs.Flags&unix.ST_RDONLY == 0 &&
		fs.Bavail*size >= min(spareBytes, fs.Blocks*size/20) &&
		fs.Ffree >= min(spareInodes, fs.Files/20)
}

// addUnwritable asks for a drain. Unlike a failed health check, that never empties a pool.
func (r *draft) addUnwritable(found []status.Values) {
	for _, values := range found {
		r.fault(status.Unwritable, values["path"], values)
		r.DrainID = cmp.Or(r.DrainID, string(status.Unwritable))
	}
}
