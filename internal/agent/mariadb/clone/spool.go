package clone

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/klauspost/compress/zstd"

	"github.com/drover-lvs/drover/internal/text/progress"
)

// A spool holds compressed SQL in a file without a name, so that a killed command leaves nothing behind.
type spool struct{ file *os.File }

func newSpool(folder string) (spool, error) {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return spool{}, fmt.Errorf("create rescue_folder: %w", err)
	}

	f, err := os.CreateTemp(folder, ".drover-*")
	if err != nil {
		return spool{}, fmt.Errorf("write in rescue_folder: %w", err)
	}

	if err := os.Remove(f.Name()); err != nil {
		f.Close()
		return spool{}, err
	}

	return spool{f}, nil
}

// fill calls the given function with a writer, and stores its output, compressed, in place of the spool's content.
func (s spool) fill(write func(io.Writer) error) error {
	_, err := s.file.Seek(0, io.SeekStart)
	if err := errors.Join(err, s.file.Truncate(0)); err != nil {
		return err
	}

	w, err := zstd.NewWriter(s.file, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return err
	}

	if err := write(w); err != nil {
		_ = w.Close() // the first error is the cause
		return err
	}

	return w.Close()
}

// writeCompressed creates a file, and lets fill use it as a spool.
func writeCompressed(path string, fill func(spool) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(fill(spool{f}), f.Sync(), f.Close())
}

// copyTo decompresses the SQL in the spool's temporary file, and writes it to w. meter may be nil.
func (s spool) copyTo(w io.Writer, meter *progress.Meter) error {
	_, seekErr := s.file.Seek(0, io.SeekStart)
	r, err := zstd.NewReader(metered(s.file, meter), zstd.WithDecoderConcurrency(1))
	if err := errors.Join(seekErr, err); err != nil {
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

func (s spool) close() { s.file.Close() }
