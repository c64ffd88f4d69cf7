package clone

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/klauspost/compress/zstd"

	"github.com/drover-lvs/drover/internal/text/progress"
)

// A spool holds compressed SQL in a file without a name, so that a killed command leaves nothing behind.
type spool struct {
	file  *os.File
	parts []part
}

func newSpool(folder string) (*spool, error) {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return nil, fmt.Errorf("create rescue_folder: %w", err)
	}

	f, err := os.CreateTemp(folder, ".drover-*")
	if err != nil {
		return nil, fmt.Errorf("write in rescue_folder: %w", err)
	}

	if err := os.Remove(f.Name()); err != nil {
		f.Close()
		return nil, err
	}

	return &spool{file: f}, nil
}

// fill calls the given function with a writer, and stores its output, compressed, in place of the spool's content.
func (s *spool) fill(write func(*spoolWriter) error) error {
	_, err := s.file.Seek(0, io.SeekStart)
	if err := errors.Join(err, s.file.Truncate(0)); err != nil {
		return err
	}

	w, err := newSpoolWriter(s.file)
	if err != nil {
		return err
	}

	writeErr := write(w)
	spoolErr := w.endPart()
	s.parts = w.finished

	// The spool's error wins, because a dump program reports a full disk only as a broken pipe.
	return cmp.Or(spoolErr, writeErr)
}

// writeCompressed creates a file, and lets fill use it as a spool.
func writeCompressed(path string, fill func(*spool) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(fill(&spool{file: f}), f.Sync(), f.Close())
}

// copyTo writes all SQL in the spool to w.
func (s *spool) copyTo(w io.Writer) error { return decompress(w, s.open(s.parts...)) }

// partsOf returns the parts of a phase, in the order of the file.
func (s *spool) partsOf(wanted phase) []part {
	return slices.DeleteFunc(slices.Clone(s.parts), func(p part) bool { return p.phase != wanted })
}

// open returns the compressed bytes of some parts. Several such readers may be in use at once.
func (s *spool) open(parts ...part) io.Reader {
	var sections []io.Reader
	for _, p := range parts {
		sections = append(sections, io.NewSectionReader(s.file, p.offset, p.size))
	}
	return io.MultiReader(sections...)
}

func (s *spool) size() (bytes int64) {
	for _, p := range s.parts {
		bytes += p.size
	}
	return bytes
}

func (s *spool) close() { s.file.Close() }

func decompress(w io.Writer, compressed io.Reader) error {
	r, err := zstd.NewReader(compressed, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return err
	}
	defer r.Close()

	_, err = r.WriteTo(w)
	return err
}

// metered returns a reader that reports how much of a file it has read.
func metered(f *os.File, meter *progress.Meter) io.Reader {
	if info, err := f.Stat(); err == nil {
		meter.Set(0, info.Size())
	}
	return io.TeeReader(f, meter)
}
