// Package trackfile reads the number in a track_file as keepalived does, and notices when such a file has been written.
package trackfile

import (
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// maxLength is how many bytes at the start of a track_file are read. The rest is ignored.
const maxLength = 127

// leadingNumber matches what strtol(3) reads with base 0: a hexadecimal, octal or decimal number.
var leadingNumber = lazy.Compile(`^[\s\v]*([-+]?(?:0[xX][[:xdigit:]]+|0[0-7]*|[0-9]+))`)

// A Value is what a track_file says.
type Value struct {
	Number int    // at the start of the file; 0 if the file is missing or starts with something else
	Empty  bool   // the file exists but has no bytes, as is the case for a moment while a shell rewrites it
	Doubt  string // a warning if a character that only looks plain hides another number, or ""
}

// Read returns the value of a file.
func Read(path string) (Value, error) {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0) // a FIFO must not block us
	if errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ENOTDIR) {
		return Value{}, nil
	}
	if err != nil {
		return Value{}, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	defer unix.Close(fd)

	data := make([]byte, maxLength)
	n, err := unix.Read(fd, data)
	if err != nil {
		return Value{}, &fs.PathError{Op: "read", Path: path, Err: err}
	}

	text := input.Blanks(input.Text(string(data[:n])))
	number, err := strconv.ParseInt(numberIn(text), 0, 32)
	if err != nil {
		return Value{}, fmt.Errorf("%s: %s is out of range", path, numberIn(text))
	}

	v := Value{Number: int(number), Empty: n == 0}
	l, found := input.Find(text)
	if found && numberIn(strings.ReplaceAll(text, string(rune(l)), l.Plain())) != numberIn(text) {
		v.Doubt = fmt.Sprintf("%s counts as %d: %v", path, number, l)
	}

	return v, nil
}

// numberIn returns the number at the start of text as it is written, or "0".
func numberIn(text string) string {
	if found := leadingNumber.FindStringSubmatch(text); found != nil {
		return found[1]
	}
	return "0"
}
