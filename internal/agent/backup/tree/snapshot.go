package tree

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// A snapshot is tar's record of its last run (GNU tar manual, "Format of the Incremental Snapshot Files", format 2).
type snapshot struct {
	head    string
	started int64 // nanoseconds since 1970
	folders map[string]snapshotFolder
}

type snapshotFolder struct{ inode, record string }

var errSnapshot = errors.New("expected a snapshot file of GNU tar in format 2")

func parseSnapshot(text string) (*snapshot, error) {
	title, rest, _ := strings.Cut(text, "\n")
	fields := strings.SplitN(rest, "\x00", 3)
	if !strings.HasSuffix(title, "-2") || len(fields) < 3 {
		return nil, errSnapshot
	}

	seconds, err1 := strconv.ParseInt(fields[0], 10, 64)
	nanoseconds, err2 := strconv.ParseInt(fields[1], 10, 64)
	if err1 != nil || err2 != nil {
		return nil, errSnapshot
	}

	s := &snapshot{strings.TrimSuffix(text, fields[2]), seconds*1e9 + nanoseconds, map[string]snapshotFolder{}}
	for record := range strings.SplitAfterSeq(fields[2], "\x00\x00\x00") {
		// NFS, seconds, nanoseconds, device, inode, name, listing
		if f := strings.SplitN(record, "\x00", 7); len(f) == 7 {
			s.folders["/"+f[5]] = snapshotFolder{f[4], record}
		}
	}

	return s, nil
}

// survey walks the folders. It returns about how many bytes tar will write, and the snapshot file to give tar.
//
// That file leaves out two kinds of folders, so that tar takes them as new and reads them whole.
// One kind was renamed or removed: tar can't always replay its own renames. The other holds a
// change that tar would miss, because the clock was set back or the file could not be read last
// time.
func (s *snapshot) survey(folders []string, exclude Excludes, base Manifest) (bytes int64, file string) {
	trusted := map[string]string{}
	linked := map[[2]uint64][]string{}
	visit := func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return nil // tar reports it
		}
		if exclude.Match(path) {
			return skip(d)
		}

		info, err := d.Info()
		if err != nil || d.Type() == fs.ModeSocket {
			return nil
		}

		stat := info.Sys().(*syscall.Stat_t)
		inode := [2]uint64{stat.Dev, stat.Ino}
		if !d.IsDir() && stat.Nlink > 1 {
			linked[inode] = append(linked[inode], filepath.Dir(path))
		}

		switch old := base[path]; {
		case d.IsDir():
			if f := s.folders[path]; f.inode == strconv.FormatUint(stat.Ino, 10) {
				trusted[path] = f.record
			}
		case old.Changed == stat.Ctim.Nano() && old.Modified == stat.Mtim.Nano():
			return nil
		case stat.Ctim.Nano() < s.started:
			delete(trusted, filepath.Dir(path))
		}

		bytes += 3*block + min(stat.Size, stat.Blocks*block)
		return nil
	}

	for _, folder := range folders {
		_ = filepath.WalkDir(folder, visit) // visit returns no errors
	}

	keepLinksTogether(trusted, linked, folders)

	text := []byte(s.head)
	for _, record := range trusted {
		text = append(text, record...)
	}

	return bytes, string(text)
}

// keepLinksTogether makes tar read all names of a hard-linked file if it reads any. Otherwise they
// would unpack as separate files. It removes their folders from the map trusted, the folders that
// stay in tar's snapshot file, so tar takes them as new. The map linked lists the folders of each
// hard-linked file.
func keepLinksTogether(trusted map[string]string, linked map[[2]uint64][]string, tops []string) {
	readWhole := func(folder string) bool { // tar also reads everything below a new folder
		for trusted[folder] != "" && !slices.Contains(tops, folder) {
			folder = filepath.Dir(folder)
		}
		return trusted[folder] == ""
	}

	for before := -1; before != len(trusted); {
		before = len(trusted)

		for _, folders := range linked {
			if slices.ContainsFunc(folders, readWhole) {
				for _, folder := range folders {
					delete(trusted, folder)
				}
			}
		}
	}
}

// skip returns the value that makes filepath.WalkDir skip d and its content.
func skip(d fs.DirEntry) error {
	if d.IsDir() {
		return fs.SkipDir
	}
	return nil
}
