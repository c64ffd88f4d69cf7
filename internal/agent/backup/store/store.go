// Package store keeps named files in a folder, on another machine by SSH, or in S3-compatible
// storage. It knows nothing of what is in them.
package store

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"strings"
)

// A Store holds files under names such as "20260101-030000-full/files.tar.zst". It is safe for concurrent use.
type Store interface {
	// Put writes or replaces a file. Readers see either the old file or all of the new one, even after a crash. If r
	// fails, the old file stays.
	Put(ctx context.Context, name string, r io.Reader) error
	// Get opens a file. If the file does not exist, the error wraps fs.ErrNotExist.
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	// List returns the files below a folder, at any depth, sorted by name; "" is the whole store. A missing folder has
	// no files. The remains of an interrupted Put are listed too, so that they can be removed.
	List(ctx context.Context, folder string) ([]File, error)
	// Remove deletes a file, and the folders that this leaves empty. A missing file is not an error.
	Remove(ctx context.Context, name string) error
	io.Closer
}

// A File is an entry of a Store.
type File struct {
	Name string // from the top of the store
	Size int64  // bytes
}

// Private is a folder that the store's machine keeps for itself. List leaves it out.
const Private = ".store"

// partial is the name suffix of a file that is being written.
const partial = ".partial"

// replaced is the name suffix of a file's old version, on a server that can't rename one file over
// another. Readers use the old version until the new one has the file's name.
const replaced = ".replaced"

// Partial reports whether the file belongs to a running or interrupted Put.
func (f File) Partial() bool { return strings.HasSuffix(f.Name, partial) }

// checkName rejects a name that leads outside the store. Names also come from catalogs, which may be damaged.
func checkName(name string) error {
	if !fs.ValidPath(name) || name == "." {
		return fmt.Errorf("%q: expected a name inside the repository", name)
	}
	return nil
}

// checkFolder is checkName for List. It also accepts "" and a trailing slash, which it removes.
func checkFolder(folder string) (string, error) {
	folder = strings.TrimSuffix(folder, "/")
	if folder == "" {
		return "", nil
	}
	return folder, checkName(folder)
}
