package forward

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

// skipHead reads a message's head without allocating.
func (w *wire) skipHead() bool {
	for {
		if line, err := w.in.ReadSlice('\n'); err != nil || len(line) == 2 {
			return err == nil
		}
	}
}

// steadyClient returns a function that sends a browser's GET through the proxy. Neither it nor the server allocates.
func steadyClient(t testing.TB, size int) func() {
	r := newRig(t, true)
	response := fmt.Appendf(nil, "HTTP/1.1 200 OK\r\nServer: nginx\r\nDate: Sat, 26 Dec 2026 10:00:00 GMT\r\nContent-Type: text/html\r\n"+
		"Content-Length: %d\r\nConnection: keep-alive\r\nETag: \"1\"\r\nAccept-Ranges: bytes\r\n\r\n%s", size, bytes.Repeat([]byte("x"), size))
	r.addRawServer(func(w *wire) {
		for w.skipHead() {
			_, _ = w.Write(response)
		}
	})
	request := []byte(strings.ReplaceAll("GET /a/b.html?c=d HTTP/1.1|Host: example.com|User-Agent: Mozilla/5.0|Accept: text/html|"+
		"Accept-Language: en|Accept-Encoding: gzip, br|Referer: https://example.com/|Cookie: a=b|Connection: keep-alive||", "|", "\r\n"))
	w := r.connect()
	return func() {
		_, _ = w.Write(request)
		w.skipHead()
		if _, err := w.in.Discard(size); err != nil {
			t.Fatal(err)
		}
	}
}

func BenchmarkProxy(b *testing.B) {
	for _, size := range []int{1000, 100_000} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			request := steadyClient(b, size)
			b.ReportAllocs()
			for b.Loop() {
				request()
			}
		})
	}
}
