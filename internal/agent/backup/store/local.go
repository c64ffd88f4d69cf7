package store

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"

	"golang.org/x/sys/unix"
)

// local is this machine's file system.
type local struct{}

func (l local) disk(context.Context) disk             { return l }
func (local) Close() error                            { return nil }
func (local) open(name string) (io.ReadCloser, error) { return os.Open(name) }
func (local) stat(name string) (fs.FileInfo, error)   { return os.Stat(name) }
func (local) remove(name string) error                { return os.Remove(name) }
func (local) rmdir(name string) error                 { return unix.Rmdir(name) }

func (local) mkdir(name string) error {
	if err := os.Mkdir(name, 0o700); err != nil {
		return err
	}
	return flushFolderOf(name)
}

func (local) put(aside, name string, r io.Reader) error {
	if err := writeNew(aside, r); err != nil {
		return err
	}

	if err := os.Rename(aside, name); err != nil {
		return err
	}

	return flushFolderOf(name)
}

func writeNew(name string, r io.Reader) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}

	_, err = io.Copy(f, r)
	if err == nil {
		err = f.Sync()
	}

	return cmp.Or(err, f.Close())
}

// flushFolderOf makes a new name survive a power cut, where the file system can.
func flushFolderOf(name string) error {
	f, err := os.Open(path.Dir(name))
	if err != nil {
		return err
	}
	defer f.Close()

	if err := f.Sync(); !errors.Is(err, unix.EINVAL) && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}

	return nil
}

func (local) readDir(name string) ([]fs.FileInfo, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.Readdir(0)
}
