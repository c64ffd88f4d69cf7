package input

import (
	"errors"
	"fmt"
	"io"
	"strings"
)

// Limits for a text with one rule or address per line.
const (
	MaxRules = 32 << 20 // bytes
	MaxLines = 1_000_000
	MaxLine  = 64 << 10 // bytes
)

// ErrBinary reports input with NUL bytes.
var ErrBinary = errors.New("the file is binary, UTF-32, or UTF-16 without a byte-order mark: save it as UTF-8")

// ReadRules reads a text with one rule or address per line, and returns its Text. Check each line with CheckLine.
func ReadRules(r io.Reader) (string, error) {
	data, err := ReadAll(r, MaxRules)
	if err != nil {
		return "", err
	}

	text := Text(data)
	if strings.Count(text, "\n") > MaxLines {
		return "", fmt.Errorf("too large: expected at most %d lines", MaxLines)
	}

	return text, nil
}

// CheckLine returns an error for a line that is longer than MaxLine, or that is not text.
func CheckLine(line string) error {
	if len(line) > MaxLine {
		return errors.New("the line is too long: expected at most " + sizeText(MaxLine))
	}
	if strings.IndexByte(line, 0) >= 0 {
		return ErrBinary
	}

	return nil
}
