package syntax

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/drover-lvs/drover/internal/text/charset"
	"github.com/drover-lvs/drover/internal/text/input"
)

// readFile reads a file, which may be a pipe: drover config check -f /dev/stdin.
func readFile(path string) (string, error) {
	text, err := input.ReadFile(path, MaxText)
	if err == nil {
		err = checkText(text)
	}
	if err != nil {
		return "", fileError(path, err)
	}

	return text, nil
}

// checkText rejects a file with an encoding that we can't parse. Otherwise it would yield an error for each line.
func checkText(file string) error {
	text, _ := charset.Decode(file[:min(len(file), 16)])
	if strings.Contains(text[:min(len(text), 4)], "\x00") {
		return input.ErrBinary
	}
	return nil
}

// readIncluded reads an included file, which must be a regular file. A FIFO would block the director until something
// writes to it.
func readIncluded(path string) *source {
	info, err := os.Stat(path)
	if err != nil {
		return &source{err: fileError(path, err)}
	}

	if kind := kindOf(info.Mode()); kind != "" {
		return &source{err: fmt.Errorf("%s is %s: expected a file", path, kind)}
	}

	text, err := readFile(path)
	return &source{text, info, err}
}

// A source is a file that was read, or the reason why it can't be.
type source struct {
	text string
	info fs.FileInfo // identifies the file under any name
	err  error
}

// kindOf describes a file that is not a regular file, such as "a folder". It returns "" for a regular file.
func kindOf(mode fs.FileMode) string {
	switch {
	case mode.IsRegular():
		return ""
	case mode.IsDir():
		return "a folder"
	case mode&fs.ModeNamedPipe != 0:
		return "a FIFO"
	case mode&fs.ModeSocket != 0:
		return "a socket"
	}

	return "a device"
}

// fileError formats a file error as "PATH: REASON", without the name of the system call.
func fileError(path string, err error) error {
	var e *fs.PathError
	if errors.As(err, &e) {
		err = e.Err
	}
	return fmt.Errorf("%s: %w", path, err)
}
