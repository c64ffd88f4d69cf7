// Package trackfile reads the number in a track_file as keepalived does, and notices when such a file has been written.
package trackfile

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/text/input"
)

// maxLength is how many bytes at the start of a track_file are read. The rest is ignored.
const maxLength = 127

// leadingNumber matches what strtol(3) reads with base 0: a hexadecimal, octal or decimal number.
var leadingNumber = regexp.MustCompile(`^[\s\v]*([-+]?(?:0[xX][[:xdigit:]]+|0[0-7]*|[0-9]+))`)

// Read returns the number at the start of a file. That is 0 if the file is missing or starts with something else. empty
// reports whether it exists but has no bytes, as is the case for a moment while a shell rewrites it.
func Read(path string) (number int, empty bool, err error) {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0) // a FIFO must not block us
	if errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ENOTDIR) {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	defer unix.Close(fd)
	text := make([]byte, maxLength)
	n, err := unix.Read(fd, text)
	if err != nil {
		return 0, false, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	found := leadingNumber.FindStringSubmatch(input.Blanks(input.Text(string(text[:n]))))
	if found == nil {
		return 0, n == 0, nil
	}
	value, err := strconv.ParseInt(found[1], 0, 32)
	if err != nil {
		return 0, false, fmt.Errorf("%s: %s is out of range", path, found[1])
	}
	return int(value), false, nil
}
