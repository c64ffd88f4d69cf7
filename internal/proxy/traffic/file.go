package traffic

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// A File is the open destination of an access log. If its file is moved or removed, it creates a new one.
type File struct {
	settings model.AccessLog
	format   format
	out      *os.File
	torn     bool // the last write ended within a line
}

// Open opens the destination that settings name. It returns nil if they name none.
func Open(settings model.AccessLog) (*File, error) {
	if settings.Path == "" {
		return nil, nil
	}

	template, err := route.ParseLogFormat(settings.Format)
	if err != nil {
		return nil, err
	}

	out, err := open(settings.Path)
	if err != nil {
		return nil, err
	}

	return &File{settings: settings, format: format{template.Parts(), settings.JSON}, out: out}, nil
}

func open(path string) (*os.File, error) {
	if path != "-" { // O_NONBLOCK: a FIFO without a reader is an error, and no reason to wait
		return privsep.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE|unix.O_NONBLOCK, 0o640)
	}

	// A broken pipe on descriptor 1 would end the process. On a copy, it is only an error.
	fd, err := unix.FcntlInt(1, unix.F_DUPFD_CLOEXEC, 3)
	if err != nil {
		return nil, err
	}

	return os.NewFile(uintptr(fd), "standard output"), nil
}

// Close closes a File that no Log has taken. f may be nil.
func (f *File) Close() {
	if f != nil {
		f.out.Close()
	}
}

func (f *File) write(lines []byte) (int, error) {
	if err := f.follow(); err != nil {
		return 0, err
	}

	if f.torn { // or the rest of that line would spoil the next one
		if _, err := f.out.WriteString("\n"); err != nil {
			return 0, err
		}
	}

	n, err := f.out.Write(lines)
	f.torn = n > 0 && lines[n-1] != '\n'
	return n, err
}

// follow opens the path again if it names another file, or none. If that fails, the old file serves
// while it has a name.
func (f *File) follow() error {
	if f.settings.Path == "-" {
		return nil
	}

	ours, lost := f.out.Stat()
	if named, err := privsep.Stat(f.settings.Path); err == nil && os.SameFile(ours, named) {
		return nil
	}

	next, err := open(f.settings.Path)
	if err == nil {
		f.out.Close()
		f.out = next
		f.torn = false
	} else if lost != nil || ours.Sys().(*syscall.Stat_t).Nlink == 0 {
		return err
	}

	return nil
}
