package static

import (
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/proxy/slots"
)

// Small is the size below which a file is read and written, in bytes. A larger one is worth sendfile.
const Small = 16 << 10

// A smallFile is the descriptor of a regular file. Making an os.File of it would cost more than reading it.
type smallFile int

func (f smallFile) Read(p []byte) (int, error) {
	n, err := unix.Read(int(f), p)
	for err == unix.EINTR { // on FUSE and CIFS
		n, err = unix.Read(int(f), p)
	}
	if n == 0 && len(p) > 0 && err == nil {
		err = io.EOF
	}

	return max(n, 0), err
}

func (f smallFile) Seek(offset int64, whence int) (int64, error) {
	return unix.Seek(int(f), offset, whence)
}
func (f smallFile) Close() error { return unix.Close(int(f)) }

// setContent takes over a descriptor. It fails with EISDIR for a folder.
func (f *File) setContent(fd int) (err error) {
	var stat unix.Stat_t
	for err = unix.EINTR; err == unix.EINTR; {
		err = unix.Fstat(fd, &stat)
	}

	switch {
	case f.opened != nil:
		f.Content = f.opened
	case stat.Size < Small:
		f.Content = smallFile(fd)
	default:
		f.Content = os.NewFile(uintptr(fd), f.Name)
	}

	f.Size = stat.Size
	f.Modified = time.Unix(stat.Mtim.Unix())

	switch kind := stat.Mode & unix.S_IFMT; {
	case err != nil:
		return err
	case kind == unix.S_IFREG:
		return slots.CheckFile(uintptr(fd))
	case kind == unix.S_IFDIR:
		return unix.EISDIR
	}

	return os.ErrNotExist
}

// Close closes the content, if there is one.
func (f *File) Close() {
	if f.Content != nil {
		f.Content.Close()
		f.Content = nil
	}
}
