package forward

import (
	"bytes"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/engine"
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
func steadyClient(t testing.TB, size int, cached bool) func() {
	r := newRig(t, true)
	if cached {
		r.config.CacheSize = 1 << 20
		r.site.Default.Cache = &model.Cache{TTL: time.Hour}
	}

	response := fmt.Appendf(nil, "HTTP/1.1 200 OK\r\nServer: nginx\r\nCache-Control: max-age=3600\r\nContent-Type: text/css\r\n"+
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

func TestUsualRequestAllocatesNothing(t *testing.T) {
	if engine.IsStandard() || raceDetector() {
		return // net/http allocates, and with the detector a sync.Pool loses things
	}

	for name, cached := range map[string]bool{"from a server": false, "from the cache": true} {
		request := steadyClient(t, 1000, cached)
		for range 1100 { // until the rig keeps no more records
			request()
		}

		if n := testing.AllocsPerRun(200, request); n != 0 {
			t.Errorf("%s: %v allocations", name, n)
		}
	}
}

func raceDetector() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

func BenchmarkProxy(b *testing.B) {
	for _, size := range []int{1000, 100_000} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			request := steadyClient(b, size, false)
			b.ReportAllocs()
			for b.Loop() {
				request()
			}
		})
	}
}
