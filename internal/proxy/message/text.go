package message

import (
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
	if t.block = t.block[:0]; cap(t.block) > largestKept {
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
			table[0][c], table[1][c] = c|0x20, c&^0x20
		case httpguts.IsTokenRune(rune(c)):
			table[0][c], table[1][c] = c, c
		}
	}
	return table
}()

// Canonical returns a field's name as in Content-Type. It reports false if the name is no token.
func (t *Text) Canonical(name string) (string, bool) {
	if isCanonical(name) {
		return name, name != ""
	}
	start, table := t.reserve(len(name)), &canonical[1]
	t.block = t.block[:start+len(name)]
	out := t.block[start:]
	for i := range out {
		if out[i] = table[name[i]]; out[i] == 0 {
			return "", false
		}
		if table = &canonical[0]; name[i] == '-' {
			table = &canonical[1]
		}
	}
	return t.since(start), true
}

func isCanonical(name string) bool {
	table := &canonical[1]
	for _, c := range []byte(name) {
		if table[c] != c || c == 0 {
			return false
		}
		if table = &canonical[0]; c == '-' {
			table = &canonical[1]
		}
	}
	return true
}

// IsValue reports whether a text may be a field's value: it has no control byte but the tab. It looks at eight bytes at a time.
func IsValue(s string) bool {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	for ; len(s) >= 8; s = s[8:] {
		x := uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 | uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
		if ((x-ones*0x20)|(x+ones)|x)&highs != 0 { // a byte is below the space, or above the tilde
			break
		}
	}
	for _, c := range []byte(s) {
		if c < ' ' && c != '\t' || c == 0x7f {
			return false
		}
	}
	return true
}
