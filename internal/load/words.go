package load

import (
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// LatencyText formats a latency with three digits: "0.42 ms", "12.3 ms", "1.86 s".
func LatencyText(d time.Duration) string {
	switch ms := d.Seconds() * 1000; {
	case ms < 1:
		return fmt.Sprintf("%.2g ms", float64(d.Round(10*time.Microsecond))/1e6)
	case ms < 999.5:
		return fmt.Sprintf("%.3g ms", ms)
	}

	return fmt.Sprintf("%.3g s", d.Seconds())
}

// PercentText formats a share from 0 to 1. It never rounds to 0% or 100%.
func PercentText(share float64) string {
	switch {
	case share > 0 && share < 0.001:
		return "<0.1%"
	case share > 0.999 && share < 1:
		return ">99.9%"
	case share == 0 || share == 1:
		return fmt.Sprintf("%.0f%%", 100*share)
	}

	return fmt.Sprintf("%.1f%%", 100*share)
}

// Printable returns a short copy of a server's text, without control characters. It escapes bytes
// that are not UTF-8, so that two names in another encoding stay apart.
func Printable(text string) string {
	var out strings.Builder
	for n := 0; text != "" && n < maxText; n++ {
		c, size := utf8.DecodeRuneInString(text)
		switch {
		case c == utf8.RuneError && size == 1:
			fmt.Fprintf(&out, `\x%02x`, text[0])
		case unicode.IsPrint(c):
			out.WriteRune(c)
		default:
			out.WriteByte('?')
		}

		text = text[size:]
	}

	return strings.TrimSpace(out.String())
}
