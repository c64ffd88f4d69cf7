package message

import (
	"encoding/binary"
	"math/bits"
	"strconv"
	"unsafe"

	"golang.org/x/net/http/httpguts"
)

// largestKept is the size up to which a Text keeps its memory for the next request, in bytes.
const largestKept = 16 << 10

// A Text makes strings without allocating. They stay as they are until Reset. One goroutine may use it at a time.
type Text struct{ block []byte }

// Reset ends the life of all strings. It wipes them, so one that was kept by mistake shows in any test.
func (t *Text) Reset() {
	clear(t.block)
	t.block = t.block[:0]
	if cap(t.block) > largestKept {
		t.block = nil
	}
}

// reserve makes room for n more bytes, and returns where they begin. The strings of a full block keep that alive.
func (t *Text) reserve(n int) (start int) {
	if len(t.block)+n > cap(t.block) {
		t.block = make([]byte, 0, max(n, min(2*cap(t.block), largestKept), 256))
	}
	return len(t.block)
}

func (t *Text) since(start int) string {
	return unsafe.String(unsafe.SliceData(t.block[start:]), len(t.block)-start)
}

// Copy returns bytes as a string.
func (t *Text) Copy(b []byte) string {
	start := t.reserve(len(b))
	t.block = append(t.block, b...)
	return t.since(start)
}

// Concat returns the parts as one string.
func (t *Text) Concat(parts ...string) string {
	size := 0
	for _, part := range parts {
		size += len(part)
	}

	start := t.reserve(size)
	for _, part := range parts {
		t.block = append(t.block, part...)
	}

	return t.since(start)
}

// Number returns n in a base.
func (t *Text) Number(n int64, base int) string {
	var digits [20]byte
	return t.Copy(strconv.AppendInt(digits[:0], n, base))
}

// canonical has what a name's byte becomes within a word, and at its start. It is 0 for a byte that no name has.
var canonical = func() (table [2][256]byte) {
	for c := range byte(0x7f) {
		switch {
		case 'a' <= c|0x20 && c|0x20 <= 'z':
			table[0][c] = c | 0x20
			table[1][c] = c &^ 0x20
		case httpguts.IsTokenRune(rune(c)):
			table[0][c] = c
			table[1][c] = c
		}
	}

	return table
}()

// Canonical returns a field's name as in Content-Type. It reports false if the name is no token.
func (t *Text) Canonical(name string) (string, bool) {
	if isCanonical(name) {
		return name, name != ""
	}

	start := t.reserve(len(name))
	table := &canonical[1]
	t.block = t.block[:start+len(name)]

	out := t.block[start:]
	for i := range out {
		out[i] = table[name[i]]
		if out[i] == 0 {
			return "", false
		}

		table = &canonical[0]
		if name[i] == '-' {
			table = &canonical[1]
		}
	}

	return t.since(start), true
}

func isCanonical(name string) bool {
	previous := byte('-')
	for _, c := range []byte(name) {
		want := canonical[0][c]
		if previous == '-' {
			want = canonical[1][c]
		}

		previous = c
		if want != c || c == 0 {
			return false
		}
	}

	return true
}

// IsValue reports whether a text may be a field's value: it has no control byte but the tab.
func IsValue(s string) bool {
	b := unsafe.Slice(unsafe.StringData(s), len(s))
	for _, c := range b[printable(b):] {
		if c < ' ' && c != '\t' || c == 0x7f {
			return false
		}
	}

	return true
}

// printable returns the number of bytes before the first that is not printable ASCII. It looks at eight at a time.
func printable(b []byte) (n int) {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	for ; n+8 <= len(b); n += 8 {
		x := binary.LittleEndian.Uint64(b[n:])
		if odd := ((x - ones*' ') | (x + ones) | x) & highs; odd != 0 { // a carry only reaches the bytes after an odd one
			return n + bits.TrailingZeros64(odd)/8
		}
	}

	for n < len(b) && b[n]-' ' <= '~'-' ' {
		n++
	}

	return n
}
