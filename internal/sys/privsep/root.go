package privsep

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

var errEscapes = errors.New("a link escapes from the folder")

// A Root is a folder for reading. Unlike os.Root, it follows an absolute link that stays inside.
type Root struct {
	path       string
	outerLinks bool
	own        *os.Root // nil if only the helper can open it
}

// OpenRoot opens a folder. With outerLinks, symbolic links may lead out of it.
func OpenRoot(path string, outerLinks bool) (Root, error) {
	own, err := os.OpenRoot(path)
	if needsHelper(err) {
		err = nil
	}
	return Root{path, outerLinks, own}, err
}

// Open opens a file by its relative name. The helper opens only regular files, and refuses a folder
// with EISDIR. EIO means that the helper or the root is gone.
func (r Root) Open(name string) (*os.File, error) {
	if r.own != nil {
		if f, err := r.openOwn(name); !needsHelper(err) {
			return f, err
		}
	}

	f, err := openBelow.Call(context.Background(), helper, below{r.path, name, r.outerLinks}, filepath.Join(r.path, name))
	if err != nil && helper.Err() != nil {
		err = &remoteError{err.Error(), unix.EIO}
	}

	return f, pathError("open", name, err)
}

func (r Root) openOwn(name string) (*os.File, error) {
	f, err := r.own.OpenFile(name, readFlags, 0)
	if !escapes(err) {
		return f, err
	}

	e, err := below{r.path, name, r.outerLinks}.find()
	if err != nil {
		return nil, err
	}

	if inner, ok := e.Name(); ok {
		return r.own.OpenFile("."+inner, readFlags, 0) // a link may have changed since
	}

	return os.OpenFile(e.Path, readFlags, 0)
}

// escapes reports whether os.Root has refused a link. Its other errors are the kernel's.
func escapes(err error) bool {
	_, fromKernel := errors.AsType[unix.Errno](err)
	return err != nil && !fromKernel
}

// Close closes the root.
func (r Root) Close() {
	if r.own != nil {
		r.own.Close()
	}
}

// An Entry is what a name below a root leads to.
type Entry struct {
	Root, Path      string // without symbolic links, if the name has one
	Regular, Folder bool
	Executable      bool
}

// Name returns the entry's name below its root, which begins with a slash. It reports false for one outside.
func (e Entry) Name() (string, bool) {
	if e.Path == e.Root {
		return "/", true
	}
	name, ok := strings.CutPrefix(e.Path, strings.TrimSuffix(e.Root, "/")+"/")
	return "/" + name, ok
}

// Find follows the links in a name below a root. It needs no right to read the file.
func Find(root, name string, outerLinks bool) (Entry, error) {
	b := below{root, name, outerLinks}
	if e, err := b.findDirect(); !errors.Is(err, ErrIndirect) {
		return e, err
	}

	if e, err := b.find(); !needsHelper(err) {
		return e, err
	}

	return findBelow.Call(context.Background(), helper, b)
}

// below is a name below a root.
type below struct {
	Root, Name string
	OuterLinks bool
}

// clean returns the name with a leading slash, and without dot segments. A final slash stays, since
// it asks for a folder.
func (b below) clean() string {
	if strings.HasSuffix(b.Name, "/") {
		return filepath.Join("/", b.Name) + "/."
	}
	return filepath.Join("/", b.Name)
}

func (b below) find() (Entry, error) {
	root, err := filepath.EvalSymlinks(b.Root)
	if err != nil {
		return Entry{}, err
	}

	path, err := filepath.EvalSymlinks(root + b.clean())
	if err != nil {
		return Entry{}, err
	}

	info, err := os.Lstat(path)
	if err != nil {
		return Entry{}, err
	}

	return b.entry(root, path, info.Mode())
}

func (b below) entry(root, path string, mode fs.FileMode) (Entry, error) {
	e := Entry{root, path, mode.IsRegular(), mode.IsDir(), mode&0o111 != 0}
	if _, inside := e.Name(); !inside && !b.OuterLinks {
		return Entry{}, errEscapes
	}
	return e, nil
}
