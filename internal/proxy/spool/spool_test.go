package spool

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
	"pgregory.net/rapid"

	"github.com/drover-lvs/drover/test/must"
)

func newStore(l Limits) *Store {
	s := new(Store)
	s.SetLimits(l)
	return s
}

// fill writes until b is full, and returns the number of blocks that it took.
func fill(b *Buffer) (int, error) {
	n, err := b.Write(make([]byte, 100*blockSize))
	return n / blockSize, err
}

func expectUse(t interface{ Fatalf(string, ...any) }, s *Store, wantMemory, wantDisk int64) {
	if memory, disk := s.Used(); memory != wantMemory || disk != wantDisk {
		t.Fatalf("%d bytes of memory and %d of disk are in use, want %d and %d", memory, disk, wantMemory, wantDisk)
	}
}

func TestBufferIsAQueue(t *testing.T) {
	folder := t.TempDir()
	text := make([]byte, 3*blockSize)
	for i := range text {
		text[i] = byte(i % 251)
	}

	sizes := rapid.OneOf(rapid.IntRange(1, len(text)), rapid.SampledFrom([]int{blockSize - 1, blockSize, blockSize + 1}))
	rapid.Check(t, func(t *rapid.T) {
		s := newStore(Limits{Memory: rapid.Int64Range(1, 3*blockSize).Draw(t, "memory"), Disk: 32 * blockSize, Folder: folder})
		b := s.Response()
		want := new(bytes.Buffer)
		for range 12 {
			size := sizes.Draw(t, "size")
			if rapid.Bool().Draw(t, "writes") {
				n, err := b.Write(text[len(text)-size:])
				want.Write(text[len(text)-size:][:n])
				if (n < size) != errors.Is(err, ErrFull) || n < size && b.Len() < 3*blockSize {
					t.Fatalf("wrote %d of %d bytes, has %d: %v", n, size, b.Len(), err)
				}
				continue
			}

			got := make([]byte, size)
			n, err := b.Read(got)
			if !bytes.Equal(got[:n], want.Next(size)) || (n < size) != (err == io.EOF) || b.Len() != int64(want.Len()) {
				t.Fatalf("read %d wrong bytes: %v", n, err)
			}
		}

		if rest, _ := io.ReadAll(io.NewSectionReader(b, 0, b.Len())); !bytes.Equal(rest, want.Bytes()) {
			t.Fatal("ReadAt returns other bytes")
		}

		b.Close()
		b.Close()
		expectUse(t, s, 0, 0)
	})
}

func TestBounds(t *testing.T) {
	folder := t.TempDir()
	s := newStore(Limits{Memory: 3 * blockSize, Disk: 16 * blockSize, Folder: folder})
	var buffers []*Buffer
	for _, row := range []struct {
		name   string
		buffer *Buffer
		blocks int
		err    string
	}{
		{"two blocks of memory and an eighth of the disk", s.Response(), 4, "no room"},
		{"the last memory", s.Response(), 3, "no room"},
		{"only disk", s.Response(), 2, "no room"},
		{"the last of the responses' half", s.Response(), 2, "no room"},
		{"no more for responses", s.Response(), 0, "no room"},
		{"the largest request", s.Request(), 8, "no room: the body is above 262144 bytes, which is half of buffer_disk"},
		{"no more for requests", s.Request(), 0, "no room: all 524288 bytes of buffer_disk are in use"},
	} {
		if blocks, err := fill(row.buffer); blocks != row.blocks || err.Error() != row.err {
			t.Errorf("%s: got %d blocks, %v, want %d, %s", row.name, blocks, err, row.blocks, row.err)
		}
		buffers = append(buffers, row.buffer)
	}

	expectUse(t, s, 3*blockSize, 16*blockSize)
	if names := must.Get(os.ReadDir(folder)); len(names) > 0 {
		t.Errorf("a file has a name: %v", names)
	}

	buffers[3].Close()
	_, _ = fill(buffers[6])
	if blocks, _ := fill(buffers[4]); blocks != 0 {
		t.Errorf("a response got %d blocks that a request has", blocks)
	}

	for _, b := range buffers {
		b.Close()
	}

	expectUse(t, s, 0, 0)
	if n := s.ofResponses.Load(); n != 0 {
		t.Errorf("responses keep %d bytes", n)
	}
}

func TestEmptyBufferHoldsNoMemory(t *testing.T) {
	s := newStore(Limits{})
	b := s.Response()
	must.Get(b.Write([]byte("event")))
	expectUse(t, s, blockSize, 0)
	must.Get(b.Read(make([]byte, 5)))
	expectUse(t, s, 0, 0)
}

func TestClosedBuffer(t *testing.T) {
	b := newStore(Limits{}).Request()
	b.Close()
	_, writeErr := b.Write([]byte("a"))
	if _, readErr := b.ReadAt(make([]byte, 1), 0); readErr != os.ErrClosed || writeErr != os.ErrClosed {
		t.Errorf("read: %v, write: %v", readErr, writeErr)
	}
}

func TestFolder(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "missing")
	for name, row := range map[string]struct {
		folder, environment string
		want                error
	}{
		"the default":     {"", "", ErrFull},
		"TMPDIR":          {"", missing, fs.ErrNotExist},
		"the keyword's":   {missing, "", fs.ErrNotExist},
		"before TMPDIR's": {filepath.Dir(missing), missing, ErrFull},
	} {
		t.Setenv("TMPDIR", row.environment)
		s := newStore(Limits{Disk: 2 * blockSize, Folder: row.folder})
		b := s.Request()
		if _, err := fill(b); !errors.Is(err, row.want) {
			t.Errorf("%s: got %v, want %v", name, err, row.want)
		}

		b.Close()
		expectUse(t, s, 0, 0)
	}
}

func TestFullDisk(t *testing.T) {
	folder := t.TempDir()
	if err := unix.Mount("tmpfs", folder, "tmpfs", 0, "size=1m"); err != nil {
		t.Skip("needs root:", err)
	}
	defer func() { must.NoError(t, unix.Unmount(folder, unix.MNT_DETACH)) }()

	s := newStore(Limits{Memory: 1, Folder: folder})
	most := s.Request()
	response := s.Response()
	last := s.Request()

	must.Get(most.Write(make([]byte, 30*blockSize)))
	if blocks, err := fill(response); blocks != 0 || err != ErrFull {
		t.Errorf("a response took %d blocks of the last tenth: %v", blocks, err)
	}
	if blocks, err := fill(last); blocks != 2 || !errors.Is(err, unix.ENOSPC) {
		t.Errorf("a request took %d blocks: %v", blocks, err)
	}

	most.Close()
	if _, err := last.Write([]byte("a")); err != nil || last.Len() != 2*blockSize+1 {
		t.Errorf("with room again: %d bytes, %v", last.Len(), err)
	}

	response.Close()
	last.Close()
	expectUse(t, s, 0, 0)
}
