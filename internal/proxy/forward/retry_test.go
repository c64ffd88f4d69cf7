package forward

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestFailedConnects(t *testing.T) {
	for _, request := range []string{get, post} {
		bothProtocols(t, "any number may come first", func(r *rig) {
			for range 3 {
				r.addListener().Close()
			}
			r.addServer(saying("last"))
			r.check("body", r.send(request).body, "last")
		})
	}

	inMemory(t, "they leave the retry for a broken request", func(r *rig) {
		r.addListener().Close()
		r.answerWith("")
		r.addListener().Close()
		r.addServer(saying("last"))
		r.pool.Servers[3].Backup = true
		r.check("body", r.get("/").body, "last")
	})

	inMemory(t, "known failures are not all tried again", func(r *rig) {
		for range 5 {
			r.addListener().Close()
		}
		for _, want := range []int{4, 1} {
			r.check("status and retries", []int{r.get("/").status, (<-r.records).Retries}, []int{502, want})
		}
	})

	inMemory(t, "request_retries 0", func(r *rig) {
		r.pool.Retries = 0
		r.addListener().Close()
		r.addServer(saying("last"))
		r.check("status", r.get("/").status, 502)
	})
}

func TestServerDies(t *testing.T) {
	for name, sent := range map[string]string{
		"within the header": "HTTP/1.1 200",
		"after the header":  "HTTP/1.1 200 OK|Secret: 1|Content-Length: 5||",
	} {
		inMemory(t, name, func(r *rig) {
			r.answerWith(sent)
			r.addServer(saying("second"))
			got := r.get("/")
			r.check("response", got.body+got.header.Get("Secret"), "second")
		})
	}

	inMemory(t, "with many slow requests", func(r *rig) {
		r.addRawServer(func(w *wire) {
			w.head()
			time.Sleep(time.Minute / 2)
		})

		r.addServer(saying("second"))
		r.load()

		var failed atomic.Int64
		var clients sync.WaitGroup
		for range 100 {
			clients.Go(func() {
				if r.get("/").body != "second" {
					failed.Add(1)
				}
			})
		}

		clients.Wait()
		r.check("failed requests", failed.Load(), int64(0))
	})

	inMemory(t, "no storm when all servers drop each request", func(r *rig) {
		var count atomic.Int64
		for range 2 {
			r.addRawServer(func(w *wire) {
				w.head()
				count.Add(1)
			})
		}

		for range 200 {
			r.get("/")
			<-r.records
		}

		r.check("requests at the servers", count.Load(), int64(222))
	})
}

func TestConnectionAuthentication(t *testing.T) {
	for _, scheme := range []string{"NTLM", "negotiate"} {
		inMemory(t, scheme, func(r *rig) {
			r.config.CacheSize = 1 << 20
			r.site.Default.Cache = &model.Cache{TTL: time.Hour}

			for range 2 {
				r.addRawServer(func(w *wire) {
					user := "nobody"
					for head := w.head(); head != ""; head = w.head() {
						if strings.Contains(head, "Authorization") {
							user = "alice"
						}
						w.send(fmt.Sprintf("HTTP/1.1 200 OK|Content-Length: %d||%s", len(user), user))
					}
				})
			}

			alice := r.connect()
			for _, header := range []string{"Authorization: " + scheme + " abc|", "", ""} {
				alice.send("GET / HTTP/1.1|Host: example.com|" + header + "|")
				r.check("the client's user", alice.reply(http.MethodGet).body, "alice")
				<-r.records
			}

			for _, path := range []string{"/", "/a", "/b"} {
				r.check("another client's user", r.get(path).body, "nobody")
			}
		})
	}
}

func TestRetryServer(t *testing.T) {
	for choice, want := range map[model.RetryServer]string{model.SameServer: "aaa", model.AnyServer: "aba"} {
		inMemory(t, string(choice), func(r *rig) {
			r.pool.Retries = 2
			r.pool.RetryOn = []int{503}
			r.pool.RetryServer = choice

			visits := make(chan string, 3)
			for _, name := range []string{"a", "b"} {
				r.addServer(func(w http.ResponseWriter, _ *http.Request) {
					visits <- name
					w.WriteHeader(http.StatusServiceUnavailable)
				})
			}

			// The request itself must not make its server look full.
			r.pool.Servers[0].MaxConn = 1

			r.check("status", r.get("/").status, 503)
			r.check("servers", <-visits+<-visits+<-visits, want)
		})
	}
}

func TestLongUploadIsNotRepeated(t *testing.T) {
	inMemory(t, "", func(r *rig) {
		r.pool.RetryOn = []int{503}
		r.pool.RetryMethods = model.AllMethods
		for range 2 {
			r.addServer(func(w http.ResponseWriter, q *http.Request) {
				_, _ = io.Copy(io.Discard, q.Body)
				w.WriteHeader(http.StatusServiceUnavailable)
			})
		}

		const size = 4 * maxCollected
		got := r.send(fmt.Sprint("PUT / HTTP/1.1|Host: a|Content-Length: ", size, "||", strings.Repeat("x", size)))
		r.check("status and retries", []int{got.status, (<-r.records).Retries}, []int{503, 0})
	})
}
