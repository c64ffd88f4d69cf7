package privsep

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/text/input"
)

// The functions in this file work as their namesakes in the standard library do. After UseFilesOf, the helper makes all
// changes, and opens for reading what this process may not.

var helper *Process

// UseFilesOf names the helper that has called HandleFiles. Call it before other goroutines use files.
func UseFilesOf(p *Process) {
	helper = p
	input.Open = func(path string) (*os.File, error) { return OpenFile(path, os.O_RDONLY, 0) }
}

func needsHelper(err error) bool { return helper != nil && errors.Is(err, fs.ErrPermission) }

func pathError(op, path string, err error) error {
	if err == nil {
		return nil
	}
	return &fs.PathError{Op: op, Path: path, Err: err}
}

// OpenFile is os.OpenFile. The helper chooses the flags and the mode of a file that is written.
func OpenFile(path string, flags int, mode fs.FileMode) (*os.File, error) {
	method := openToWrite
	if helper == nil || flags&unix.O_ACCMODE == os.O_RDONLY {
		if f, err := os.OpenFile(path, flags, mode); !needsHelper(err) {
			return f, err
		}
		method = openToRead
	}

	f, err := method.Call(context.Background(), helper, path, path)
	return f, pathError("open", path, err)
}

// ReadFile is os.ReadFile.
func ReadFile(path string) ([]byte, error) {
	f, err := OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}

// Stat is os.Stat. The helper refuses a folder.
func Stat(path string) (fs.FileInfo, error) {
	if info, err := os.Stat(path); !needsHelper(err) {
		return info, err
	}

	f, err := openToStat.Call(context.Background(), helper, path, path)
	if err != nil {
		return nil, pathError("stat", path, err)
	}
	defer f.Close()

	return f.Stat()
}

// EvalSymlinks is filepath.EvalSymlinks. The helper's result is absolute.
func EvalSymlinks(path string) (string, error) {
	if resolved, err := filepath.EvalSymlinks(path); !needsHelper(err) {
		return resolved, err
	}
	return realPath.Call(context.Background(), helper, path)
}

// MkdirAll creates a private folder.
func MkdirAll(path string) error {
	if helper == nil {
		return os.MkdirAll(path, 0o700)
	}
	return change{Op: "mkdir", Path: path}.call()
}

// WriteFile atomically replaces a private file.
func WriteFile(path string, data []byte) error {
	if helper == nil {
		return atomicfile.Write(path, data, 0o600)
	}
	return change{Op: "write", Path: path, Data: data}.call()
}

// Remove is os.Remove.
func Remove(path string) error {
	if helper == nil {
		return os.Remove(path)
	}
	return change{Op: "remove", Path: path}.call()
}

// Rename is os.Rename within one folder.
func Rename(path, to string) error {
	if helper == nil {
		return os.Rename(path, to)
	}
	return change{Op: "rename", Path: path, To: to}.call()
}

func (c change) call() error {
	_, err := changeFile.Call(context.Background(), helper, c)
	return pathError(c.Op, c.Path, err)
}
