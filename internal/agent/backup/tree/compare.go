package tree

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/tool"
)

// Compare compares the manifest with the files at or below top that were unpacked into root. It returns the differences
// as an archive.MismatchError.
func (m Manifest) Compare(ctx context.Context, root, top string, count tool.Counter) error {
	var found archive.MismatchError
	seen := map[string]bool{}
	buffer := make([]byte, 64<<10)

	err := filepath.WalkDir(filepath.Join(root, top), func(at string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		path := at[len(root):]
		seen[path] = true

		var problem string
		item, known := m[path]
		switch {
		case known:
			problem, err = item.compare(at, buffer, count)
		case d.IsDir():
		// An unknown folder is no mismatch: tar creates the parents of a file whose folder it has missed.
		default:
			problem = "is not in the backup"
		}
		if problem != "" {
			found = append(found, fmt.Sprintf("%q %s", path, problem))
		}

		return errors.Join(err, ctx.Err())
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	for path := range m {
		if Within(path, top) && !seen[path] {
			found = append(found, fmt.Sprintf("%q is missing", path))
		}
	}

	slices.Sort(found)
	return found.OrNil()
}

// compare returns the first difference between the item and an unpacked file, or "".
func (item Item) compare(at string, buffer []byte, count tool.Counter) (problem string, err error) {
	info, err := os.Lstat(at)
	if err != nil {
		return "", err
	}
	if info.Mode() != item.Mode {
		return fmt.Sprintf("has mode %v instead of %v", info.Mode(), item.Mode), nil
	}

	// Only root can restore owners.
	stat := info.Sys().(*syscall.Stat_t)
	sameOwner := int(stat.Uid) == item.UID && int(stat.Gid) == item.GID
	if os.Geteuid() == 0 && !sameOwner {
		return "has another owner", nil
	}

	for name, want := range item.Xattrs {
		n, err := unix.Lgetxattr(at, name, buffer)
		if errors.Is(err, unix.ENOTSUP) {
			// The backup is not at fault, so this is an error and not a mismatch.
			return "", fmt.Errorf("the file system of %q can't hold the attribute %q: unpack on another one", at, name)
		}
		if err != nil || !bytes.Equal(buffer[:n], want) {
			return fmt.Sprintf("has lost the attribute %q", name), nil
		}
	}

	switch item.Mode.Type() {
	case fs.ModeSymlink:
		if link, err := os.Readlink(at); link != string(item.Link) {
			return "points elsewhere", err
		}
	case 0: // a regular file
		if sum, err := hashFile(at, buffer, count); sum != item.SHA256 {
			return "has other content", err
		}
	}

	return "", nil
}

func hashFile(path string, buffer []byte, count tool.Counter) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()

	sum := sha256.New()
	_, err = io.CopyBuffer(sum, io.TeeReader(f, count), buffer)
	return hex.EncodeToString(sum.Sum(nil)), err
}

// Find walks the folder top, and returns the paths below it that match an exclude pattern, relative to top.
func (e Excludes) Find(top string) (found []string) {
	_ = filepath.WalkDir(top, func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == top || !e.Match(path) {
			return nil // A path that can't be read stays in the old folder.
		}

		found = append(found, path[len(top)+1:])
		return skip(d)
	})

	return found
}

// Apply sets the item's owner, mode and extended attributes on a folder, whose path is the argument.
func (item Item) Apply(at string) error {
	err := errors.Join(os.Lchown(at, item.UID, item.GID), os.Chmod(at, item.Mode))
	for name, value := range item.Xattrs {
		err = errors.Join(err, unix.Lsetxattr(at, name, value, 0))
	}
	return err
}
