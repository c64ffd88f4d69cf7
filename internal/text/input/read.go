// Package input reads what people type or paste: configuration, rules, lists, keys, passwords, certificates and
// options. It bounds their size, gives every encoding, line end and blank its plain meaning, and names the characters
// that only look like plain ones.
package input

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/drover-lvs/drover/internal/text/charset"
)

// A TooLargeError reports input beyond its reader's limit.
type TooLargeError struct {
	Limit int // in bytes
}

func (e *TooLargeError) Error() string {
	return "too large: expected at most " + sizeText(e.Limit)
}

func sizeText(n int) string {
	switch {
	case n >= 1<<20 && n%(1<<20) == 0:
		return fmt.Sprintf("%d MiB", n>>20)
	case n >= 1<<10 && n%(1<<10) == 0:
		return fmt.Sprintf("%d KiB", n>>10)
	}

	return fmt.Sprintf("%d bytes", n)
}

// ReadAll returns the bytes of r unchanged. If there are more than limit, it returns a *TooLargeError, and has used no
// more memory than that. After any other error it returns what it has read.
func ReadAll(r io.Reader, limit int) (string, error) {
	var chunks []string
	buffer := make([]byte, min(limit+1, 32<<10))
	for size := 0; ; {
		n, err := r.Read(buffer)
		size += n
		if size > limit {
			return "", &TooLargeError{limit}
		}

		chunks = append(chunks, string(buffer[:n]))
		if errors.Is(err, io.EOF) {
			return strings.Join(chunks, ""), nil
		}
		if err != nil {
			return strings.Join(chunks, ""), err
		}
	}
}

// Open opens the files that this package reads. A process that drops root replaces it, to reach root's files.
var Open = os.Open

// ReadFile is ReadAll for a file, which may be a pipe. Its errors are of type *fs.PathError.
func ReadFile(path string, limit int) (string, error) {
	file, err := Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()

	data, err := readOpen(file, limit)
	if _, large := errors.AsType[*TooLargeError](err); large {
		return "", &fs.PathError{Op: "read", Path: path, Err: err}
	}

	return data, err
}

// readOpen reads a regular file into a buffer of its size, or refuses it without reading.
func readOpen(file *os.File, limit int) (string, error) {
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 { // files in /proc have no size
		return ReadAll(file, limit)
	}
	if info.Size() > int64(limit) {
		return "", &TooLargeError{limit}
	}

	var data strings.Builder
	data.Grow(int(info.Size()))

	n, err := io.Copy(&data, io.LimitReader(file, int64(limit)+1))
	if n > int64(limit) {
		return "", &TooLargeError{limit}
	}

	return data.String(), err
}

// NewReader skips a byte-order mark and converts UTF-16, for a parser that bounds its own input, such
// as a JSON decoder.
func NewReader(r io.Reader) io.Reader { return charset.NewReader(r) }

// ReadText reads a file of at most limit bytes, and returns its Text.
func ReadText(path string, limit int) (string, error) {
	data, err := ReadFile(path, limit)
	return Text(data), err
}
