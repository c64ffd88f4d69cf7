package disk

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// tick is longer than one step of the kernel clock that sets ctime. A file that changed less than a tick ago can change
// again and keep its Stamp.
const tick = 20 * time.Millisecond

// Stamp returns a file's current inode and ctime, which show whether it has changed.
func (r *Root) Stamp(name string) (Stamp, error) {
	fd, s, err := r.stat(name)
	if err != nil {
		return Stamp{}, err
	}
	return stampOf(&s), unix.Close(fd)
}

// IsFolder reports whether a name is a folder.
func (r *Root) IsFolder(name string) bool {
	fd, err := r.open(name, unix.O_PATH|unix.O_DIRECTORY)
	return err == nil && unix.Close(fd) == nil
}

func (r *Root) stat(name string) (fd int, s unix.Stat_t, err error) {
	if fd, err = r.open(name, unix.O_PATH); err != nil {
		return fd, s, err
	}

	if err = unix.Fstat(fd, &s); err != nil {
		unix.Close(fd)
	}

	return fd, s, err
}

// Read returns the Entry and Stamp of a path, or zero values if it does not exist. The arguments known and last are
// the previous results. If the type, inode and ctime are still the same, Read returns the previous results without
// reading the file.
func (r *Root) Read(ctx context.Context, name string, known Entry, last Stamp) (Entry, Stamp, error) {
	fd, s, err := r.stat(name)
	if isGone(err) {
		return Entry{}, Stamp{}, nil
	}
	if err != nil {
		return known, last, err
	}
	defer unix.Close(fd)

	e := Entry{Kind: kinds[s.Mode&unix.S_IFMT], Mode: s.Mode & 0o7777, UID: s.Uid, GID: s.Gid, Mtime: s.Mtim.Nano()}
	stamp := stampOf(&s)
	if stamp.Inode == last.Inode && stamp.Ctime == last.Ctime && e.Kind == known.Kind {
		return known, last, nil
	}
	if time.Since(time.Unix(0, stamp.Ctime)).Abs() < tick {
		stamp.Ctime = 0
	}

	switch e.Kind {
	case Gone:
		return Entry{}, Stamp{}, nil
	case File:
		e.Size = s.Size
		e.Data, err = hashFile(ctx, pinned(fd), e.Size)
	case Symlink:
		target := make([]byte, unix.PathMax)
		n, err := unix.Readlinkat(fd, "", target)
		e.Data = Text(target[:max(n, 0)])
		return e, stamp, err
	}

	if err == nil {
		e.Xattrs, err = readXattrs(pinned(fd))
	}

	return e, stamp, bare(err)
}

const blockSize = 64 << 10

var (
	zeros  [blockSize]byte
	blocks = sync.Pool{New: func() any { return new([blockSize]byte) }}
)

// eachBlock calls do for each block in the first size bytes of f that is not all zeros. It skips
// holes without reading them.
func eachBlock(f *os.File, size int64, do func(offset int64, block []byte) error) error {
	buffer := blocks.Get().(*[blockSize]byte)
	defer blocks.Put(buffer)

	for offset := int64(0); offset < size; offset += blockSize {
		n, err := f.ReadAt(buffer[:min(blockSize, size-offset)], offset)
		if err != nil && err != io.EOF {
			return err
		}

		if !bytes.Equal(buffer[:n], zeros[:n]) {
			if err := do(offset, buffer[:n]); err != nil {
				return err
			}
		} else if next, err := f.Seek(offset+blockSize, unix.SEEK_DATA); err == nil {
			offset = next - next%blockSize - blockSize
		} else if errors.Is(err, unix.ENXIO) {
			break
		}
	}

	return nil
}

// hashFile returns the SHA-256 of a file's blocks and their offsets. A hole and written zeros give the same hash.
func hashFile(ctx context.Context, path string, size int64) (Text, error) {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return "", err
	}

	f := os.NewFile(uintptr(fd), path)
	defer f.Close()

	sum := sha256.New()
	err = eachBlock(f, size, func(offset int64, block []byte) error {
		sum.Write(binary.BigEndian.AppendUint64(nil, uint64(offset)))
		sum.Write(block)
		return ctx.Err()
	})

	return Text(base64.RawStdEncoding.EncodeToString(sum.Sum(nil))), err
}

// ErrContent says that a received file is not the one that was announced.
var ErrContent = errors.New("the file changed while it was sent")

// Verify checks that the received file at path has the size and hash in e. It first truncates a
// longer file to that size, so that a file which grew on the sender during the transfer passes too.
func Verify(ctx context.Context, path string, e Entry) error {
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() < e.Size {
		return ErrContent
	}

	if info.Size() > e.Size {
		if err := os.Truncate(path, e.Size); err != nil {
			return bare(err)
		}
	}

	hash, err := hashFile(ctx, path, e.Size)
	if err == nil && hash != e.Data {
		return ErrContent
	}

	return bare(err)
}

// Extends reports whether the file at path begins with the content of e.
func Extends(ctx context.Context, path string, e Entry) bool {
	hash, err := hashFile(ctx, path, e.Size)
	return err == nil && hash == e.Data
}
