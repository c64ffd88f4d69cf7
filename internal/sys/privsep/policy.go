package privsep

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// Rights say what a helper does with a path. With any of them, it reports the path's status and resolves its links.
type Rights int

// The rights.
const (
	Read    Rights = 1 << iota // open a regular file, or an inherited pipe
	Append                     // create a log, and append to it
	Write                      // create, lock, replace or rename a private file
	Mkdir                      // create a private folder
	Delete                     // remove a file or an empty folder
	Look                       // nothing more
	Leave                      // read a file that a link out of a root leads to
	Connect                    // connect to a Unix socket
)

// ErrNotNamed is a helper's refusal.
var ErrNotNamed = fmt.Errorf("%w: the configuration does not name it", unix.EACCES)

// A Policy decides which files a helper opens. Its functions get paths that an intruder may have chosen.
type Policy struct {
	UID    int // of the parent, once it has dropped root
	Rights func(path string) Rights
	Below  func(root, name string) Rights // Look for Find; Read and Leave for Root.Open

	trail *trail // if not nil, it judges the links
}

type change struct {
	Op, Path, To string
	Data         []byte
}

const (
	openToRead  FileMethod[string]     = "open to read"
	openToWrite FileMethod[string]     = "open to write"
	openToStat  FileMethod[string]     = "open to stat"
	realPath    Method[string, string] = "real path"
	changeFile  Method[change, None]   = "change file"

	anyRight  = ^Rights(0)
	readFlags = unix.O_RDONLY | unix.O_NONBLOCK | unix.O_NOCTTY // a FIFO must not block the open
)

// HandleFiles adds the calls that a parent makes after UseFilesOf.
func (p Policy) HandleFiles(h Handlers) {
	openToRead.Handle(h, func(_ context.Context, path string) (*os.File, error) {
		f, err := p.open(path, Read, readFlags, 0)
		if _, ok := descriptorOf(path); ok { // A shell's <(...) is a pipe.
			return refuse(f, err, fs.ModeType&^fs.ModeNamedPipe)
		}
		return regular(f, err)
	})
	openToWrite.Handle(h, func(_ context.Context, path string) (*os.File, error) {
		if p.Rights(path)&Append != 0 {
			return p.open(path, Append, unix.O_WRONLY|unix.O_APPEND|unix.O_CREAT|unix.O_NONBLOCK, 0o640)
		}
		return regular(p.open(path, Write, unix.O_RDWR|unix.O_CREAT, 0o600))
	})

	openToStat.Handle(h, func(_ context.Context, path string) (*os.File, error) {
		return noFolder(p.open(path, anyRight, unix.O_PATH, 0))
	})
	openBelow.Handle(h, p.openBelow)
	findBelow.Handle(h, p.findBelow)
	connectTo.Handle(h, p.connect)

	realPath.Handle(h, func(_ context.Context, path string, _ []*os.File) (string, error) {
		f, err := p.open(path, anyRight, unix.O_PATH, 0)
		if err != nil {
			return "", err
		}
		defer f.Close()
		return os.Readlink(pathOf(int(f.Fd())))
	})

	changeFile.Handle(h, func(_ context.Context, c change, _ []*os.File) (None, error) {
		return None{}, withoutPath(p.change(c))
	})
}

func (p Policy) open(path string, needs Rights, flags int, mode fs.FileMode) (*os.File, error) {
	if p.Rights(path)&needs == 0 {
		return nil, ErrNotNamed
	}
	if fd, ok := descriptorOf(path); ok && !isInherited(fd) {
		return nil, errNotInherited
	}

	return p.Open(path, flags, mode)
}

func (p Policy) change(c change) error {
	var do func(path string) error
	switch rights := p.Rights(c.Path); {
	case c.Op == "mkdir" && rights&Mkdir != 0:
		return p.mkdirAll(c.Path)
	case c.Op == "write" && rights&Write != 0:
		do = func(path string) error { return atomicfile.Write(path, c.Data, 0o600) }
	case c.Op == "remove" && rights&Delete != 0:
		do = os.Remove
	case c.Op == "rename" && rights&p.Rights(c.To)&Write != 0 && filepath.Dir(c.Path) == filepath.Dir(c.To):
		do = func(path string) error {
			return os.Rename(path, filepath.Join(filepath.Dir(path), filepath.Base(c.To)))
		}
	default:
		return ErrNotNamed
	}

	return p.inFolder(filepath.Dir(c.Path), func(folder string) error {
		return do(folder + "/" + filepath.Base(c.Path))
	})
}

func (p Policy) mkdirAll(path string) error {
	parent := filepath.Dir(path)
	mkdir := func(folder string) error { return os.MkdirAll(folder+"/"+filepath.Base(path), 0o700) }
	err := p.inFolder(parent, mkdir)
	if errors.Is(err, fs.ErrNotExist) && parent != path && p.mkdirAll(parent) == nil {
		return p.inFolder(parent, mkdir)
	}

	return err
}

// withoutPath removes a path in /proc from an error. The parent adds the real one.
func withoutPath(err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Err
	}
	return err
}

// noFolder refuses a folder, because ".." leads out of its descriptor.
func noFolder(f *os.File, err error) (*os.File, error) { return refuse(f, err, fs.ModeDir) }

func regular(f *os.File, err error) (*os.File, error) { return refuse(f, err, fs.ModeType) }

func refuse(f *os.File, err error, types fs.FileMode) (*os.File, error) {
	if err != nil {
		return nil, err
	}

	switch info, failed := f.Stat(); {
	case failed != nil:
		err = failed
	case info.Mode()&types == 0:
		return f, nil
	case info.IsDir():
		err = unix.EISDIR
	default:
		err = errors.New("expected a regular file")
	}

	f.Close()
	return nil, err
}
