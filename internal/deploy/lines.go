package deploy

import (
	"bytes"
	"fmt"
	"io"
	"sync"

	"github.com/drover-lvs/drover/internal/deploy/host"
)

// A lineWriter passes whole lines on, with a prefix and without control characters.
type lineWriter struct {
	to     io.Writer
	prefix string
	mu     *sync.Mutex // protects to and rest
	rest   []byte
}

func (w *lineWriter) Write(p []byte) (int, error) {
	const maxLine = 1 << 16

	w.mu.Lock()
	defer w.mu.Unlock()

	for w.rest = append(w.rest, p...); bytes.Contains(w.rest, []byte("\n")) || len(w.rest) > maxLine; {
		if err := w.flushLine(); err != nil {
			return 0, err
		}
	}

	return len(p), nil
}

func (w *lineWriter) flushLine() error {
	line, rest, _ := bytes.Cut(w.rest, []byte("\n"))
	w.rest = rest
	_, err := fmt.Fprintln(w.to, w.prefix+host.Printable(string(line)))
	return err
}

// Close passes on a last line without an end.
func (w *lineWriter) Close() error {
	w.mu.Lock()
	defer w.mu.Unlock()

	if len(w.rest) == 0 {
		return nil
	}

	return w.flushLine()
}
