package report

import (
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/order"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

const (
	disksEvery = 15 * time.Second
	// A disk is nearly full when the share fullDisk of its space or inodes is in use. Space does not count while plenty
	// bytes are still free.
	fullDisk = 0.95
	plenty   = 10 << 30
)

// disks has the result of a periodic check of file systems.
type disks struct {
	mu      sync.Mutex // protects what follows
	looking bool
	looked  time.Time
	found   []status.Values
}

// read returns what the last check found. It starts a new one when that is due, in the background, because a dead NFS
// server never answers.
func (d *disks) read(every time.Duration, check func() []status.Values) []status.Values {
	d.mu.Lock()
	defer d.mu.Unlock()

	if !d.looking && time.Since(d.looked) >= every {
		d.looking = true
		go func() {
			found := check()
			d.mu.Lock()
			defer d.mu.Unlock()
			d.found = found
			d.looking = false
			d.looked = time.Now()
		}()
	}

	return d.found
}

// writtenPaths returns the paths that the site writes to. An entry may be empty or not a local path, such as a
// repository's URL.
func writtenPaths(m *order.Machine) []string {
	paths := []string{"/", "/var/log", "/var/lib/mysql", "/srv/backups", m.Backups.State, m.Backups.Repository}
	for i := range m.Files.Trees {
		paths = append(paths, string(m.Files.Trees[i].Path))
	}

	if b := m.Backup; b != nil {
		paths = append(append(paths, b.Work), b.Folders...)
		if b.MariaDB != nil {
			paths = append(paths, b.MariaDB.Data)
		}
	}

	return paths
}

// fullDisks returns the nearly full file systems among paths. It names each once, by the first path on it.
func fullDisks(paths []string) (full []status.Values) {
	var seen []uint64
	for _, path := range paths {
		var file unix.Stat_t
		var fs unix.Statfs_t
		if !filepath.IsAbs(path) ||
			unix.Stat(path, &file) != nil ||
			slices.Contains(seen, file.Dev) ||
			unix.Statfs(path, &fs) != nil {
			continue
		}

		seen = append(seen, file.Dev)

		if share, command := fullness(&fs); share >= fullDisk {
			full = append(full, status.Values{
				"path":    path,
				"percent": fmt.Sprintf("%.0f", 100*share),
				"command": command,
			})
		}
	}

	return full
}

// fullness returns the fraction of a file system's space or inodes that is in use, as df counts it,
// and the df command that shows it. It counts inodes if they are nearly used up, or if plenty of
// space is free. A read-only file system gives 0.
func fullness(fs *unix.Statfs_t) (share float64, command string) {
	of := func(used, free uint64) float64 { return float64(used) / float64(max(used+free, 1)) }
	switch inodes := of(fs.Files-min(fs.Ffree, fs.Files), fs.Ffree); {
	case fs.Flags&unix.ST_RDONLY != 0:
		return 0, ""
	case inodes >= fullDisk || fs.Bavail*uint64(fs.Frsize) >= plenty:
		return inodes, "df -i"
	}

	return of(fs.Blocks-fs.Bfree, fs.Bavail), "df -h"
}
