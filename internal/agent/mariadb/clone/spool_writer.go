package clone

import (
	"bufio"
	"cmp"
	"io"
	"os"

	"github.com/klauspost/compress/zstd"
)

// A phase says when a part of a dump can be loaded. Loading all parts in the order of the file is right too.
type phase int

const (
	phaseFirst phase = iota // the accounts, the definitions of all tables, and the rows of small tables
	phaseRows               // the rows of one large table, at the same time as other such parts
	phaseLast               // the triggers, views and events
)

// A part is a zstd frame in a spool.
type part struct {
	phase        phase
	offset, size int64
}

// A spoolWriter compresses SQL, and notes where each part lies.
type spoolWriter struct {
	*bufio.Writer
	encoder *zstd.Encoder
	file    *os.File

	finished []part
	current  part
}

func newSpoolWriter(file *os.File) (*spoolWriter, error) {
	encoder, err := zstd.NewWriter(file, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	return &spoolWriter{Writer: bufio.NewWriter(encoder), encoder: encoder, file: file}, nil
}

// beginPart ends the current part. The next part begins with a preamble, because a new session may load it.
func (w *spoolWriter) beginPart(p phase, preamble string) error {
	if err := w.endPart(); err != nil {
		return err
	}

	w.current.phase = p
	w.encoder.Reset(w.file)

	_, err := w.WriteString(preamble)
	return err
}

func (w *spoolWriter) endPart() error {
	if err := cmp.Or(w.Flush(), w.encoder.Close()); err != nil {
		return err
	}

	end, err := w.file.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}

	w.current.size = end - w.current.offset
	w.finished = append(w.finished, w.current)
	w.current = part{offset: end}
	return nil
}
