package store

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// A disk is a file system, here or behind SFTP. Its names are absolute.
type disk interface {
	mkdir(name string) error
	put(aside, name string, r io.Reader) error // writes a private file at aside, flushes it, and renames it over name
	open(name string) (io.ReadCloser, error)
	stat(name string) (fs.FileInfo, error)
	readDir(name string) ([]fs.FileInfo, error)
	remove(name string) error
	rmdir(name string) error // fails unless it is an empty folder
}

// disks supplies the file system, local or SFTP, for a Store that is a folder. Each Store call asks for its own.
type disks interface {
	disk(ctx context.Context) disk
	io.Closer
}

// A tree is a Store in a folder.
type tree struct {
	config Config
	disks
}

// at validates name and calls do with the file's absolute path. It adds verb and the file's location to an error.
func (t *tree) at(ctx context.Context, verb, name string, do func(d disk, file string) error) error {
	if err := errors.Join(ctx.Err(), checkName(name)); err != nil {
		return err
	}
	return t.config.failed(verb, name, do(t.disk(ctx), path.Join(t.config.Path, name)))
}

// failed prefixes err with verb and the file's full location. It returns nil for nil.
func (c Config) failed(verb, name string, err error) error {
	if err == nil {
		return nil
	}

	if inner, ok := err.(*fs.PathError); ok && strings.HasPrefix(inner.Path, c.Path) { // or the path would stand there twice
		err = inner.Err
	}

	c.Path = path.Join(c.Path, name)
	return fmt.Errorf("%s %s: %w", verb, c, err)
}

func (t *tree) Put(ctx context.Context, name string, r io.Reader) error {
	return t.at(ctx, "write", name, func(d disk, file string) error {
		if err := makeFolder(d, path.Dir(file)); err != nil {
			return err
		}

		aside := file + "." + rand.Text()[:8] + partial
		from := &source{ctx: ctx, r: r}
		err := from.blame(d.put(aside, file, from))
		if err != nil {
			_ = t.removeUp(d, aside) // where that fails too, List shows it
		}

		return err
	})
}

func makeFolder(d disk, name string) error {
	if _, err := d.stat(name); !errors.Is(err, fs.ErrNotExist) || name == "/" {
		return err
	}

	if err := makeFolder(d, path.Dir(name)); err != nil {
		return err
	}

	err := d.mkdir(name)
	if _, missing := d.stat(name); missing == nil { // another Put may have been quicker
		return nil
	}

	return err
}

func (t *tree) Get(ctx context.Context, name string) (r io.ReadCloser, err error) {
	err = t.at(ctx, "read", name, func(d disk, file string) error {
		f, err := openCurrent(d, file)
		if err == nil {
			r = &download{ctx, f, t.config, name}
		}
		return err
	})

	return r, err
}

// openCurrent opens a file, or its old version while that is being replaced.
func openCurrent(d disk, file string) (r io.ReadCloser, err error) {
	for _, name := range []string{file, file + replaced, file, file + replaced, file} { // a writer may overtake us
		r, err = d.open(name)
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}

	return r, err
}

func (t *tree) List(ctx context.Context, folder string) ([]File, error) {
	folder, err := checkFolder(folder)
	if err != nil {
		return nil, err
	}

	d := t.disk(ctx)
	var files []File
	for folders := []string{folder}; len(folders) > 0; folders = folders[1:] {
		if err := ctx.Err(); err != nil {
			return nil, err
		}

		entries, err := d.readDir(path.Join(t.config.Path, folders[0]))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, t.config.failed("list", folders[0], err)
		}

		for _, e := range entries {
			switch name := path.Join(folders[0], e.Name()); {
			case name == "lost+found": // of a disk that is the repository; only root may look into it
			case name == Private:
			case e.IsDir():
				folders = append(folders, name)
			case !isSuperseded(e.Name(), entries):
				files = append(files, File{strings.TrimSuffix(name, replaced), e.Size()})
			}
		}
	}

	return sorted(files), nil
}

// isSuperseded reports whether name is the old version of a file whose new version is in the folder too.
func isSuperseded(name string, folder []fs.FileInfo) bool {
	current, old := strings.CutSuffix(name, replaced)
	return old && slices.ContainsFunc(folder, func(e fs.FileInfo) bool { return e.Name() == current })
}

func sorted(files []File) []File {
	slices.SortFunc(files, func(a, b File) int { return strings.Compare(a.Name, b.Name) })
	return files
}

func (t *tree) Remove(ctx context.Context, name string) error {
	return t.at(ctx, "remove", name, func(d disk, file string) error {
		if err := d.remove(file + replaced); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return t.removeUp(d, file)
	})
}

// removeUp removes a file and its empty parent folders, but not the store's own folder.
func (t *tree) removeUp(d disk, file string) error {
	if err := d.remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	for folder := path.Dir(file); folder != t.config.Path && d.rmdir(folder) == nil; {
		folder = path.Dir(folder)
	}

	return nil
}
