package forward

import (
	"context"
	"io"
	"net/http"
	"runtime"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/test/tier"
)

type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}

func memory() (stats runtime.MemStats) {
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats
}

// The bodies are larger than the bound, so neither can have been kept whole.
func TestLargeBodiesAreStreamed(t *testing.T) {
	const size = 32 << 20
	r := newRig(t, true)
	r.addServer(func(w http.ResponseWriter, q *http.Request) {
		n, _ := io.Copy(io.Discard, q.Body)
		_, _ = io.CopyN(w, zeros{}, n)
	})

	r.load()
	before := memory().TotalAlloc
	transport := &http.Transport{DialContext: r.dial, DisableKeepAlives: true}
	response, err := (&http.Client{Transport: transport}).Post("http://a/", "", io.LimitReader(zeros{}, size))
	r.must(err)

	n, err := io.Copy(io.Discard, response.Body)
	r.must(err)
	r.check("bytes", n, int64(size))
	if allocated := memory().TotalAlloc - before; allocated > size/2 {
		t.Errorf("allocated %d bytes", allocated)
	}
}

func TestSlowClientsStayUnderACap(t *testing.T) {
	tier.Slow(t)

	const clients, bytesEach = 5000, 40 << 10
	r := newRig(t, true)
	r.addRawServer(func(*wire) { t.Error("a slow client has reached the server") })
	r.load()

	before := memory()

	for range clients {
		conn, err := r.dial(context.Background(), "", "")
		r.must(err)
		defer conn.Close()

		w := newWire(conn)
		w.send("POST / HTTP/1.1|Host: a|Content-Length: 1000000|Expect: 100-continue||")
		r.check("interim", w.head(), "HTTP/1.1 100 Continue||") // the handler has begun to read
		w.send("x")
	}

	after := memory()
	each := int64(after.HeapInuse+after.StackInuse-before.HeapInuse-before.StackInuse) / clients
	t.Logf("%d bytes for each client", each)
	if each > bytesEach {
		t.Errorf("want at most %d", bytesEach)
	}
}

// An exchange waits in a pool, where it must not keep a large request alive.
func TestScratchForgetsItsRequest(t *testing.T) {
	large := func() message.Header { return make(message.Header, 500) }
	s := scratch{fields: large(), cachedFields: large(), scriptParams: large(), wire: make([]byte, 32<<10), limits: []string{"a"}}
	s.reset()
	if kept := cap(s.fields) + cap(s.cachedFields) + cap(s.scriptParams) + cap(s.wire) + len(s.limits); kept != 0 {
		t.Errorf("it has kept %d elements", kept)
	}
}
