package tree

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
)

// Scan lists what a backup of the folders would hold, with only each item's mode, size and link. It
// skips what it can't read.
func Scan(ctx context.Context, folders []string, exclude Excludes) Manifest {
	m := Manifest{}
	visit := func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.Type() == fs.ModeSocket {
			return nil
		}
		if exclude.Match(path) {
			return skip(d)
		}

		if info, err := d.Info(); err == nil {
			item := Item{Path: archive.Text(path), Mode: info.Mode()}
			if item.Mode.IsRegular() {
				item.Size = info.Size()
			} else if link, err := os.Readlink(path); err == nil {
				item.Link = archive.Text(link)
			}

			m[path] = item
		}

		return ctx.Err()
	}

	for _, folder := range folders {
		_ = filepath.WalkDir(folder, visit) // the caller checks ctx
	}

	return m
}

// Links returns the paths of the symbolic links, sorted.
func (m Manifest) Links() (links []string) {
	for path, item := range m {
		if item.Mode.Type() == fs.ModeSymlink {
			links = append(links, path)
		}
	}

	slices.Sort(links)
	return links
}

// Target returns the absolute path that a link names.
func (m Manifest) Target(link string) string {
	target := string(m[link].Link)
	if filepath.IsAbs(target) {
		return filepath.Clean(target)
	}
	return filepath.Join(filepath.Dir(link), target)
}
