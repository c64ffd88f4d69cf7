// Package atomicfile replaces files with renameio, and also flushes their folder. Readers see the
// old content or the new one, and so does the machine after a power cut.
package atomicfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/google/renameio/v2"
)

// Write replaces whatever is at path, even a symbolic link, with a file of exactly this mode. That is safe in a
// world-writable folder.
func Write(path string, data []byte, mode fs.FileMode) error {
	return Fill(path, mode, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}

// Fill atomically replaces whatever is at path with a file of exactly this mode. The callback
// writes the file's content; if it fails, the old file stays.
func Fill(path string, mode fs.FileMode, fill func(io.Writer) error) error {
	return replace(path, mode, func(f *os.File) error { return fill(f) })
}

// Update changes the content of a user's file. It keeps the owner and the mode, and follows a
// symbolic link. A file that doesn't exist yet gets mode 0600.
func Update(path string, data []byte) error {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	return WriteLike(path, data, path)
}

// WriteLike is Write with the owner and the mode of the file model, or with mode 0600 if that doesn't exist.
func WriteLike(path string, data []byte, model string) error {
	old, err := os.Stat(model)
	if errors.Is(err, fs.ErrNotExist) {
		return Write(path, data, 0o600)
	} else if err != nil {
		return err
	}

	return replace(path, old.Mode().Perm(), func(f *os.File) error {
		owner := old.Sys().(*syscall.Stat_t)
		if err := f.Chown(int(owner.Uid), int(owner.Gid)); err != nil {
			return fmt.Errorf("keep the owner of %s: %w", path, errors.Unwrap(err))
		}
		_, err := f.Write(data)
		return err
	})
}

func replace(path string, mode fs.FileMode, fill func(*os.File) error) error {
	f, err := renameio.NewPendingFile(path, renameio.WithTempDir(filepath.Dir(path)), renameio.WithStaticPermissions(mode))
	if err != nil {
		return err
	}
	defer f.Cleanup() //nolint:errcheck // the first error is the one to report

	if err := fill(f.File); err != nil {
		return err
	}

	if err := f.CloseAtomicallyReplace(); err != nil {
		return err
	}

	if err := Sync(filepath.Dir(path)); !errors.Is(err, syscall.EINVAL) { // some file systems can't flush a folder
		return err
	}

	return nil
}

// Sync flushes a file or a folder to the disk.
func Sync(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return f.Sync()
}
