package message

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// A SyntaxError says how a message is malformed.
type SyntaxError string

func (e SyntaxError) Error() string { return string(e) }

func malformed(what, text string) error { return SyntaxError(fmt.Sprintf("%s %.40q", what, text)) }

// Errors that a client hears of by their own status.
var (
	ErrTooLarge = errors.New("the headers are too large")
	ErrEncoding = errors.New("bad Transfer-Encoding")
)

// A Head reads the lines of a message before its body, or its trailers.
type Head struct {
	In           *bufio.Reader
	Text         *Text
	Bytes, Lines int // that may still come, not counting the first line and the empty one as lines
	// Lenient lets a value have other control bytes than NUL and CR, as servers send them (RFC 9110, Section 5.5).
	// It also skips the lines for which IsStray holds.
	Lenient  bool
	needCRLF bool
}

// Line returns the next line without its end.
func (r *Head) Line() (string, error) {
	line, err := r.In.ReadSlice('\n')
	if err != nil {
		for line = slices.Clone(line); errors.Is(err, bufio.ErrBufferFull) && len(line) <= r.Bytes; {
			var more []byte
			more, err = r.In.ReadSlice('\n')
			line = append(line, more...)
		}
	}

	r.Bytes -= len(line)
	switch n := len(line); {
	case r.Bytes < 0:
		return "", ErrTooLarge
	case err == io.EOF:
		return "", io.ErrUnexpectedEOF
	case err != nil:
		return "", err
	case n > 1 && line[n-2] == '\r':
		return r.Text.Copy(line[:n-2]), nil
	case r.needCRLF:
		return "", SyntaxError("trailers don't end with CRLF")
	default:
		return r.Text.Copy(line[:n-1]), nil
	}
}

// fieldLine is Line, and refuses control bytes. For most lines, one pass finds both that there is none, and the end.
func (r *Head) fieldLine() (string, error) {
	b, _ := r.In.Peek(r.In.Buffered())
	if n := printable(b); n+2 <= min(len(b), r.Bytes) && b[n] == '\r' && b[n+1] == '\n' {
		r.Bytes -= n + 2
		_, _ = r.In.Discard(n + 2) // they are buffered
		return r.Text.Copy(b[:n]), nil
	}

	line, err := r.Line()
	if r.Lenient && len(line) > 1 {
		line = strings.TrimSuffix(line, "\r") // a script in Windows's text mode ends its lines with CR CR LF
	}

	if !IsValue(line) && (!r.Lenient || strings.ContainsAny(line, "\x00\r")) {
		return "", malformed("bad header", line)
	}

	return line, err
}

// Fields adds lines to the empty h, up to an empty line.
func (r *Head) Fields(h *Header) error {
	var folded strings.Builder // the last value, if it has several lines: RFC 9112, Section 5.2
	for {
		line, err := r.fieldLine()
		if err != nil || line == "" {
			return err
		}

		r.Lines--
		if r.Lines < 0 {
			return ErrTooLarge
		}

		if isBlank(line[0]) && len(*h) > 0 && (r.Lenient || Trim(line) != "") {
			last := &(*h)[len(*h)-1]
			if folded.Len() == 0 {
				folded.WriteString(last.Value)
			}

			folded.WriteString(" " + Trim(line))
			last.Value = Trim(folded.String())
			continue
		}

		colon := strings.IndexByte(line, ':')
		name, ok := r.Text.Canonical(line[:max(colon, 0)])
		if !ok && r.Lenient && IsStray(line) {
			continue
		}
		if !ok {
			return malformed("bad header", line)
		}

		*h = append(*h, Field{name, Trim(line[colon+1:]), line[:colon]})
		folded.Reset()
	}
}

// IsStray reports whether a server's line that is no valid field can be left out. nginx tolerates the same lines: a
// repeated status line, and any name without blanks. With a blank, the line may be meant to say where the body ends.
func IsStray(line string) bool {
	name, _, _ := strings.Cut(line, ":")
	hasBlank := strings.ContainsFunc(name, func(c rune) bool { return c <= ' ' || c == 0x7f })

	return name != "" && !hasBlank || strings.HasPrefix(line, "HTTP/")
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' }

// Trim removes the blanks around a value.
func Trim(s string) string {
	for s != "" && isBlank(s[0]) {
		s = s[1:]
	}

	for s != "" && isBlank(s[len(s)-1]) {
		s = s[:len(s)-1]
	}

	return s
}

// Length returns Content-Length, or -1 if there is none. It removes repetitions of the field, which must agree.
func (h *Header) Length() (int64, error) {
	i := h.index("Content-Length")
	if i < 0 {
		return -1, nil
	}

	text := (*h)[i].Value
	n, err := strconv.ParseUint(text, 10, 63)
	repeated := false
	for other := range (*h)[i+1:].Values("Content-Length") {
		repeated = true
		if other != text {
			err = strconv.ErrSyntax
		}
	}

	if err != nil {
		return -1, malformed("bad Content-Length", h.Join("Content-Length", ", "))
	}
	if repeated {
		h.Set("Content-Length", text)
	}

	return int64(n), nil
}

// Chunked reports whether there is a Transfer-Encoding. Any other than chunked alone is an error.
func (h Header) Chunked() (bool, error) {
	if !h.Has("Transfer-Encoding") {
		return false, nil
	}

	if coding := h.Join("Transfer-Encoding", ", "); !IsWord(coding, "chunked") {
		return false, fmt.Errorf("%w %.40q", ErrEncoding, coding)
	}

	return true, nil
}
