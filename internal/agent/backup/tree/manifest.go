// Package tree backs up folders with GNU tar, records in a manifest what tar has read, and compares unpacked folders
// with that manifest.
package tree

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/text/glob"
)

// An Item is a file, folder or link as tar saw it.
type Item struct {
	Path     archive.Text      `json:"path"` // absolute
	Mode     fs.FileMode       `json:"mode"`
	UID      int               `json:"uid"`
	GID      int               `json:"gid"`
	Size     int64             `json:"size,omitempty"`
	Modified int64             `json:"mtime"` // nanoseconds since 1970
	Changed  int64             `json:"ctime"`
	SHA256   string            `json:"sha256,omitempty"`
	Link     archive.Text      `json:"link,omitempty"`
	Xattrs   map[string][]byte `json:"xattrs,omitempty"` // with the ACLs
}

// A Manifest lists, by path, every item that results from unpacking a backup over the earlier
// backups that it builds on.
type Manifest map[string]Item

// Write writes one line of JSON for each item.
func (m Manifest) Write(w io.Writer) error {
	out := bufio.NewWriter(w)
	encoder := json.NewEncoder(out)
	for _, path := range slices.Sorted(maps.Keys(m)) {
		if err := encoder.Encode(m[path]); err != nil {
			return err
		}
	}

	return out.Flush()
}

// Read decodes items from r, one line of JSON each, and adds them to the manifest.
func (m Manifest) Read(r io.Reader) error {
	for decoder := json.NewDecoder(r); ; {
		var item Item
		if err := decoder.Decode(&item); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}

		m[string(item.Path)] = item
	}
}

// Total counts the files at or below a path, and their bytes. Folders don't count.
func (m Manifest) Total(top string) (files int, bytes int64) {
	for path, item := range m {
		if Within(path, top) && !item.Mode.IsDir() {
			files++
			bytes += item.Size
		}
	}

	return files, bytes
}

// Within reports whether path is top or lies below it.
func Within(path, top string) bool {
	rest, ok := strings.CutPrefix(path, top)
	return ok && (rest == "" || rest[0] == '/' || top == "/")
}

// Excludes are shell patterns: one that begins with / matches a whole path, any other matches a name.
type Excludes []string

// Match reports whether a pattern excludes path. It agrees with tar, which runs in the C locale.
func (e Excludes) Match(path string) bool {
	return slices.ContainsFunc(e, func(pattern string) bool {
		subject := path
		if !filepath.IsAbs(pattern) {
			subject = filepath.Base(path)
		}
		return glob.MatchBytes(pattern, subject)
	})
}

// Arguments returns the patterns as options for tar.
func (e Excludes) Arguments() []string {
	all := []string{"--no-wildcards-match-slash"}
	for _, pattern := range e {
		if rest, absolute := strings.CutPrefix(pattern, "/"); absolute {
			all = append(all, "--anchored", "--exclude="+rest)
		} else {
			all = append(all, "--no-anchored", "--exclude="+pattern)
		}
	}

	return all
}
