package served

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pkg/sftp"
	"golang.org/x/sys/unix"
)

// PruneName begins the name of a file that only an append-only repository has, and only through
// Serve. A client reads it to have the store prune. The rest of the name is the request, and the
// content is the answer.
const PruneName = ".prune-"

const errDenied = sftp.ErrSSHFxPermissionDenied

// A session answers the requests of one client.
type session struct {
	*Folder
	prune func(request string) []byte
}

// Serve speaks SFTP on conn until the client leaves, or the folder leaves its path. The client sees the folder at that
// path, and nothing else.
func (f *Folder) Serve(conn io.ReadWriteCloser, prune func(request string) []byte) error {
	s := session{f, prune}
	handlers := sftp.Handlers{FileGet: s, FilePut: s, FileCmd: s, FileList: s}
	err := sftp.NewRequestServer(whileInPlace{conn, f}, handlers, sftp.WithStartDirectory(f.root.Name())).Serve()
	if errors.Is(err, io.EOF) {
		return nil
	}

	return err
}

// name turns a client's path into a name in the repository. It refuses names with a leading dot: "..", our own files,
// and .ssh or .bashrc if the repository is the account's home.
func (s session) name(path string) (string, error) {
	name, err := filepath.Rel(s.root.Name(), path)
	isHidden := name != "." && strings.Contains("/"+name, "/.")
	if err != nil || !fs.ValidPath(name) || isHidden {
		return "", errDenied
	}
	return name, nil
}

func (s session) pruneRequest(path string) (string, bool) {
	request, is := strings.CutPrefix(path, filepath.Join(s.root.Name(), PruneName))
	return request, is && s.appendOnly()
}

func (s session) Fileread(r *sftp.Request) (io.ReaderAt, error) {
	if request, is := s.pruneRequest(r.Filepath); is {
		return bytes.NewReader(s.prune(request)), nil
	}

	name, err := s.name(r.Filepath)
	if err != nil {
		return nil, err
	}

	return s.root.Open(name)
}

func (s session) Filelist(r *sftp.Request) (sftp.ListerAt, error) {
	name, err := s.name(r.Filepath)
	if _, is := s.pruneRequest(r.Filepath); is { // a client asks for the size, but reads to the end
		name = PolicyName
		err = nil
	}
	if err != nil {
		return nil, err
	}

	if r.Method != "List" {
		info, err := s.root.Stat(name)
		return listing{info}, err
	}

	folder, err := s.root.Open(name)
	if err != nil {
		return nil, err
	}
	defer folder.Close()

	all, err := folder.Readdir(0)
	return listing(slices.DeleteFunc(all, func(e fs.FileInfo) bool { return e.Name()[0] == '.' })), err
}

type listing []fs.FileInfo

func (l listing) ListAt(into []fs.FileInfo, offset int64) (int, error) {
	if offset >= int64(len(l)) {
		return 0, io.EOF
	}
	return copy(into, l[offset:]), nil
}

func (s session) Filewrite(r *sftp.Request) (io.WriterAt, error) {
	name, err := s.name(r.Filepath)
	if err != nil {
		return nil, err
	}

	if r.Pflags().Trunc {
		return s.create(name, os.O_TRUNC)
	}

	return s.create(name, 0)
}

// Filecmd makes no links, and sets no mode, owner, size or time.
func (s session) Filecmd(r *sftp.Request) error {
	name, err := s.name(r.Filepath)
	if err != nil {
		return err
	}

	switch r.Method {
	case "Mkdir":
		return s.mkdir(name)
	case "Remove", "Rmdir":
		return s.locked(func() error { return s.remove(name) })
	case "Rename":
		target, err := s.name(r.Target)
		if err != nil {
			return err
		}
		return s.locked(func() error { return s.rename(name, target) })
	}

	return sftp.ErrSSHFxOpUnsupported
}

// StatVFS lets a client tell a full disk from other failures.
func (s session) StatVFS(*sftp.Request) (*sftp.StatVFS, error) {
	var room unix.Statfs_t
	err := unix.Fstatfs(int(s.top.Fd()), &room)
	return &sftp.StatVFS{Frsize: uint64(room.Frsize), Blocks: room.Blocks, Bfree: room.Bfree, Bavail: room.Bavail}, err
}
