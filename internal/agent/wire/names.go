package wire

import (
	"fmt"
	"net/url"
	"strconv"
	"unicode/utf8"
)

// BackupName is a string of any bytes, such as a file name in GBK. In JSON, % and bytes that are not UTF-8 become %XX.
type BackupName string

// MarshalText implements encoding.TextMarshaler.
func (t BackupName) MarshalText() ([]byte, error) {
	out := make([]byte, 0, len(t))
	for len(t) > 0 {
		c, n := utf8.DecodeRuneInString(string(t))
		if c == '%' || c == utf8.RuneError && n == 1 {
			out = fmt.Appendf(out, "%%%02X", t[0])
		} else {
			out = append(out, t[:n]...)
		}

		t = t[n:]
	}

	return out, nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (t *BackupName) UnmarshalText(text []byte) error {
	s, err := url.PathUnescape(string(text))
	*t = BackupName(s)
	return err
}

// FileName is a string of any bytes, such as a file name in GBK. It prints and marshals with the escapes of a Go string
// (\n, \xd6), so terminals and JSON lose nothing.
type FileName string

func (t FileName) String() string {
	quoted := strconv.Quote(string(t))
	return quoted[1 : len(quoted)-1]
}

// MarshalText encodes the file name with the escapes of a Go string, such as \n and \xd6.
func (t FileName) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText decodes a file name that is written with the escapes of a Go string.
func (t *FileName) UnmarshalText(escaped []byte) error {
	text, err := strconv.Unquote(`"` + string(escaped) + `"`)
	*t = FileName(text)
	return err
}
