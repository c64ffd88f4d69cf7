package traffic

import (
	"net/netip"
	"strconv"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/proxy/forward"
)

// longestField bounds each text of a client in a line, in bytes before escaping.
const longestField = 2048

const hexDigits = "0123456789ABCDEF"

// A stamp is one second in the forms of all formats. A time takes longer to format than the rest of a line.
type stamp struct {
	second                    int64
	combined, iso, date, zone string
}

var lastStamp atomic.Pointer[stamp]

func stampOf(t time.Time) *stamp {
	s := lastStamp.Load()
	if s == nil || s.second != t.Unix() {
		date := t.Format("2006-01-02T15:04:05")
		s = &stamp{t.Unix(), t.Format("02/Jan/2006:15:04:05 -0700"), date + t.Format("-07:00"), date, t.Format("Z07:00")}
		lastStamp.Store(s)
	}

	return s
}

func appendAddr(b []byte, a netip.Addr) []byte {
	if !a.IsValid() {
		return append(b, '-')
	}
	return a.Unmap().WithZone("").AppendTo(b)
}

// appendCombined appends a line in the combined format, as nginx writes it: with the time at which
// the request ended, so that the lines are in order. Unlike nginx, it names only a user whose
// password was right.
func appendCombined(b []byte, r *forward.Record) []byte {
	b = append(appendAddr(b, r.Client.Addr()), " - "...)
	b = append(appendEscaped(b, r.User), " ["...)
	b = append(append(b, stampOf(r.Start.Add(r.Total)).combined...), `] "`...)
	b = append(appendEscaped(b, r.Request.Method), ' ')
	b = append(appendEscaped(b, r.Request.Target), ' ')
	b = append(appendEscaped(b, r.Request.Proto), `" `...)
	b = append(strconv.AppendInt(b, int64(r.Status), 10), ' ')
	b = append(strconv.AppendInt(b, r.BytesOut, 10), ` "`...)
	b = append(appendEscaped(b, r.Request.Header.Get("Referer")), `" "`...)

	return append(appendEscaped(b, r.Request.Header.Get("User-Agent")), "\"\n"...)
}

// plain holds the bytes that neither format escapes.
var plain = func() (table [256]bool) {
	for c := ' '; c <= '~'; c++ {
		table[c] = c != '"' && c != '\\'
	}
	return table
}()

func plainPrefix(text string) (n int) {
	for n < len(text) && plain[text[n]] {
		n++
	}
	return n
}

// appendEscaped appends text with \xHH for quotes, backslashes and all that is not printable ASCII,
// or "-" if it is empty.
func appendEscaped(b []byte, text string) []byte {
	if text == "" {
		return append(b, '-')
	}

	for text = text[:min(len(text), longestField)]; ; {
		n := plainPrefix(text)
		b = append(b, text[:n]...)
		if n == len(text) {
			return b
		}

		b = append(b, '\\', 'x', hexDigits[text[n]>>4], hexDigits[text[n]&15])
		text = text[n+1:]
	}
}

// appendJSON appends a line with one JSON object. Fields that don't apply to the request are left out.
func appendJSON(b []byte, r *forward.Record) []byte {
	end := r.Start.Add(r.Total)
	s := stampOf(end)
	b = append(append(append(b, `{"time":"`...), s.date...), '.')
	b = append(appendThreeDigits(b, end.Nanosecond()/1e6), s.zone...)
	b = r.AppendID(append(b, `","id":"`...))
	b = append(appendAddr(append(b, `","client":"`...), r.Client.Addr()), '"')
	if r.Site != nil {
		b = appendText(b, `,"site":"`, siteName(r.Site))
	}

	b = appendText(b, `,"user":"`, r.User)
	b = appendText(b, `,"host":"`, r.Request.Host)
	b = appendText(b, `,"method":"`, r.Request.Method)
	b = appendText(b, `,"uri":"`, r.Request.Target)
	b = appendText(b, `,"protocol":"`, r.Request.Proto)
	b = strconv.AppendBool(append(b, `,"tls":`...), r.Request.TLS != nil)
	b = strconv.AppendInt(append(b, `,"status":`...), int64(r.Status), 10)
	b = strconv.AppendInt(append(b, `,"bytes_in":`...), r.BytesIn, 10)
	b = strconv.AppendInt(append(b, `,"bytes_out":`...), r.BytesOut, 10)
	b = appendText(b, `,"pool":"`, r.Pool)
	b = appendText(b, `,"server":"`, r.ServerName)
	b = strconv.AppendInt(append(b, `,"retries":`...), int64(r.Retries), 10)
	b = appendText(b, `,"cache":"`, r.Cache)
	if r.Connect > 0 {
		b = appendMilliseconds(append(b, `,"connect_ms":`...), r.Connect)
	}
	if r.FirstByte > 0 {
		b = appendMilliseconds(append(b, `,"first_byte_ms":`...), r.FirstByte)
	}

	b = appendMilliseconds(append(b, `,"total_ms":`...), r.Total)
	b = appendText(b, `,"referer":"`, r.Request.Header.Get("Referer"))
	b = appendText(b, `,"user_agent":"`, r.Request.Header.Get("User-Agent"))
	if r.Err != nil {
		b = appendText(b, `,"error":"`, r.Err.Error())
	}

	return append(b, "}\n"...)
}

func appendThreeDigits(b []byte, n int) []byte {
	return append(b, byte('0'+n/100), byte('0'+n/10%10), byte('0'+n%10))
}

func appendThousandths(b []byte, n int64) []byte {
	return appendThreeDigits(append(strconv.AppendInt(b, n/1000, 10), '.'), int(n%1000))
}

func appendMilliseconds(b []byte, d time.Duration) []byte {
	return appendThousandths(b, d.Microseconds())
}

// appendText appends opening, text as the rest of a JSON string, and the closing quote, unless text is empty.
func appendText(b []byte, opening, text string) []byte {
	if text == "" {
		return b
	}
	return append(appendInString(append(b, opening...), text), '"')
}

// appendInString appends text to a JSON string. Control characters are escaped, and bytes that are
// not UTF-8 become U+FFFD.
func appendInString(b []byte, text string) []byte {
	for text = text[:min(len(text), longestField)]; ; {
		n := plainPrefix(text)
		b = append(b, text[:n]...)
		if n == len(text) {
			return b
		}

		r, size := utf8.DecodeRuneInString(text[n:])
		text = text[n+size:]

		if r < 0xa0 || r == '\u2028' || r == '\u2029' {
			b = append(b, '\\', 'u', hexDigits[r>>12], hexDigits[r>>8&15], hexDigits[r>>4&15], hexDigits[r&15])
		} else {
			b = utf8.AppendRune(b, r)
		}
	}
}
