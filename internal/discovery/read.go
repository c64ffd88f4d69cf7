package discovery

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/internal/text/input"
)

// MaxBytes is the size of the largest file or answer that a source reads.
const MaxBytes = 32 << 20

// Regular calls read, unless path is a FIFO, a device or a folder. Opening a FIFO could block a source for ever.
func Regular[T any](path string, read func(path string) (T, error)) (none T, _ error) {
	if info, err := privsep.Stat(path); err == nil && !info.Mode().IsRegular() {
		return none, fmt.Errorf("%s: expected a regular file", path)
	}
	return read(path)
}

// ReadFile returns the content of a regular file of at most limit bytes.
func ReadFile(path string, limit int) (string, error) {
	return Regular(path, func(path string) (string, error) { return input.ReadFile(path, limit) })
}

// ReadSecret returns the one line of a file with a token or a password.
func ReadSecret(path string) (string, error) {
	secret, err := Regular(path, input.ReadToken)
	if err == nil && (secret == "" || strings.ContainsFunc(secret, unicode.IsControl)) {
		return "", fmt.Errorf("%s: expected one line of text", path)
	}
	return secret, err
}
