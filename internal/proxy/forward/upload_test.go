package forward

import (
	"fmt"
	"io"
	"net/http"
	"net/http/fcgi"
	"strings"
	"sync"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

// A server that accepts an upload before it reads the body still gets all of it, even if the client then leaves.
func TestAcceptedUpload(t *testing.T) {
	const size = 16 << 20 // more than the kernel's buffers hold

	for _, protocol := range []model.Protocol{model.HTTP1, model.HTTP2, model.FCGI} {
		for _, buffered := range []bool{false, true} {
			t.Run(fmt.Sprint(protocol, ", buffered ", buffered), func(t *testing.T) {
				r := newRig(t, true)
				r.config.Buffers.Disk = 4 * size
				r.pool.Protocol = protocol
				r.site.Default.Transfer.BufferRequests = &buffered
				r.site.Default.FastCGI = &model.FastCGI{Root: "/srv"}

				answered := make(chan struct{})
				stored := make(chan int64, 1)
				server := http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
					_ = http.NewResponseController(w).EnableFullDuplex() // only HTTP/1 needs it
					w.WriteHeader(http.StatusNoContent)
					_, _ = w.Write(nil) // package fcgi sends the header only with a write
					flush(w)
					<-answered

					n, _ := io.Copy(io.Discard, q.Body)
					stored <- n
				})

				if l := r.addListener(); protocol == model.FCGI {
					go func() { _ = fcgi.Serve(l, server) }()
				} else {
					r.serveHTTP(l, server)
				}

				w := r.connect()
				var sending sync.WaitGroup
				sending.Go(func() {
					w.send(fmt.Sprint("PUT /x.php HTTP/1.1|Host: a|Content-Length: ", size, "||", strings.Repeat("x", size)))
				})

				r.check("status", w.reply("PUT").status, http.StatusNoContent)
				close(answered)
				sending.Wait()
				w.Close()

				r.check("bytes stored", <-stored, int64(size))
			})
		}
	}
}

func TestUpgradeWithBody(t *testing.T) {
	for _, size := range []int{12, 4 * maxCollected} {
		inMemory(t, fmt.Sprint(size, " bytes"), func(r *rig) {
			r.addRawServer(func(w *wire) {
				w.head()
				w.send("HTTP/1.1 101 UPGRADED|Connection: Upgrade|Upgrade: tcp||")
				w.send(fmt.Sprint(len(w.head()), "||"))
			})

			w := r.connect()
			body := strings.Repeat("x", size)
			go w.send(fmt.Sprint("POST / HTTP/1.1|Host: a|Connection: Upgrade|Upgrade: tcp|Content-Length: ", size, "||", body, "ping||"))

			r.check("response", w.head(), "HTTP/1.1 101 UPGRADED|Connection: Upgrade|Upgrade: tcp||")
			r.check("bytes at the server", w.head(), fmt.Sprint(size+len("ping||"), "||"))
		})
	}
}

// HTTP/2 can have trailers beside a length, and HTTP/1.1 can't.
func TestTrailersBesideALength(t *testing.T) {
	inMemory(t, "request", func(r *rig) {
		r.addServer(func(w http.ResponseWriter, q *http.Request) {
			fmt.Fprintf(w, "%s %s", must.Get(io.ReadAll(q.Body)), q.Trailer.Get("Sum"))
		})

		request := must.Get(http.NewRequest(http.MethodPut, "http://a/", strings.NewReader("body")))
		request.Trailer = http.Header{"Sum": {"1"}}
		response := must.Get(r.http2Client().Do(request))
		defer response.Body.Close()

		r.check("at the server", string(must.Get(io.ReadAll(response.Body))), "body 1")
	})

	inMemory(t, "response", func(r *rig) {
		r.pool.Protocol = model.HTTP2
		r.addServer(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Trailer", "Sum")
			w.Header().Set("Content-Length", "4")
			fmt.Fprint(w, "body")
			w.Header().Set("Sum", "1")
		})

		r.check("trailer", r.get("/").trailer, http.Header{"Sum": {"1"}})
	})
}

func TestLengthStaysWithoutTrailers(t *testing.T) {
	inMemory(t, "HTTP/2", func(r *rig) {
		r.pool.Protocol = model.HTTP2
		r.addServer(saying("body"))
		r.check("length", r.get("/").header.Get("Content-Length"), "4")
	})
}

func TestTrailersShareNoConnection(t *testing.T) {
	inMemory(t, "HTTP/2", func(r *rig) {
		r.pool.Protocol = model.HTTP2
		connections := make(chan any, 2)
		r.addServer(func(_ http.ResponseWriter, q *http.Request) { connections <- q.Context().Value(connKey{}) })

		r.get("/")
		r.send("PUT / HTTP/1.1|Host: a|Transfer-Encoding: chunked|Trailer: Sum||1|a|0|Sum: 1||")

		first := <-connections
		r.check("the connection is shared", <-connections == first, false)
	})
}
