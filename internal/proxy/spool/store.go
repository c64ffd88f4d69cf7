// Package spool keeps bodies between a client and a server: first in memory, and then in a file without a name.
package spool

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/proxy/slots"
)

const (
	defaultMemory = 32 << 20
	defaultDisk   = 4 << 30
	maxReserve    = 1 << 30 // see crowded
)

// ErrFull means that a bound is reached, and not that the folder has a fault.
var ErrFull = errors.New("no room")

// Limits bound all Buffers of a Store together. A zero field means the default.
type Limits struct {
	Memory, Disk int64 // bytes
	Folder       string
}

// A Store accounts for the space of its Buffers. Call SetLimits first.
//
// A response can do without a buffer, and a request can't. So all responses together get half of
// the disk space, and the other half is the largest request.
type Store struct {
	limits                    atomic.Pointer[Limits]
	memory, disk, ofResponses budget
}

// SetLimits applies to all space that is taken from then on.
func (s *Store) SetLimits(l Limits) {
	l.Memory = cmp.Or(l.Memory, defaultMemory)
	l.Disk = cmp.Or(l.Disk, defaultDisk)
	s.limits.Store(&l)
}

// Used returns the bytes that all Buffers take.
func (s *Store) Used() (memory, disk int64) { return s.memory.Load(), s.disk.Load() }

// Request returns an empty Buffer for a request's body.
func (s *Store) Request() *Buffer { return &Buffer{store: s} }

// Response returns an empty Buffer for a response's body.
func (s *Store) Response() *Buffer { return &Buffer{store: s, response: true} }

// CheckRequest returns an error if a request's body of this size can never be kept.
func (s *Store) CheckRequest(size int64) error {
	if most := s.limits.Load().Disk / 2; size > most {
		return fmt.Errorf("%w: the body is above %d bytes, which is half of buffer_disk", ErrFull, most)
	}
	return nil
}

// takeDisk accounts for one more block in a file of this size.
func (s *Store) takeDisk(size int64, response bool) error {
	limit := s.limits.Load().Disk
	if response {
		if size >= limit/8 || !s.ofResponses.take(limit/2) {
			return ErrFull
		}
	} else if err := s.CheckRequest(size + 1); err != nil {
		return err
	}

	if s.disk.take(limit) {
		return nil
	}
	if response {
		s.ofResponses.Add(-blockSize)
	}

	return fmt.Errorf("%w: all %d bytes of buffer_disk are in use", ErrFull, limit)
}

func (s *Store) returnDisk(size int64, response bool) {
	s.disk.Add(-size)
	if response {
		s.ofResponses.Add(-size)
	}
}

// create returns a new file, which the kernel removes when it is closed. /var/tmp comes before
// /tmp, which is often in memory.
func (s *Store) create(response bool) (*os.File, error) {
	folder := cmp.Or(s.limits.Load().Folder, os.Getenv("TMPDIR"))
	file, err := os.CreateTemp(cmp.Or(folder, "/var/tmp"), "drover-body-")
	if folder == "" && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.EROFS)) { // as in a container
		file, err = os.CreateTemp("/tmp", "drover-body-")
	}
	if err != nil {
		return nil, err
	}

	if err := cmp.Or(os.Remove(file.Name()), checkDescriptor(file, response)); err != nil {
		file.Close()
		return nil, err
	}

	return file, nil
}

// checkDescriptor returns an error if the process can't spare a new file. Responses give up first.
func checkDescriptor(file *os.File, response bool) error {
	if response && slots.FilesAreScarce(file.Fd()) {
		return ErrFull
	}
	return slots.CheckFile(file.Fd())
}

// crowded reports whether a file's disk is down to its last tenth, or to maxReserve if that is less. Responses leave
// that to requests and other programs.
func crowded(file *os.File) bool {
	var disk unix.Statfs_t
	if unix.Fstatfs(int(file.Fd()), &disk) != nil {
		return false
	}
	return disk.Bavail*uint64(disk.Bsize) < min(disk.Blocks*uint64(disk.Bsize)/10, maxReserve)
}

// A budget counts bytes in use.
type budget struct{ atomic.Int64 }

// take adds one block, unless that would pass the limit.
func (b *budget) take(limit int64) bool {
	if b.Add(blockSize) <= limit {
		return true
	}
	b.Add(-blockSize)
	return false
}
