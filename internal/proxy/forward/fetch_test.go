package forward

import (
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pires/go-proxyproto"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

const (
	get  = "GET / HTTP/1.1|Host: a||"
	post = "POST / HTTP/1.1|Host: a|Content-Length: 3||abc"
)

func saying(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, text) }
}

func TestRetries(t *testing.T) {
	closing := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
	silent := func(http.ResponseWriter, *http.Request) { time.Sleep(time.Hour) }
	busy := func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "busy", http.StatusServiceUnavailable) }
	for _, row := range []struct {
		name, request string
		first         http.HandlerFunc // nil refuses connections
		want          string
	}{
		{"refused POST", post, nil, "second"},
		{"refused upload", "POST / HTTP/1.1|Host: a|Content-Length: 70000||" + strings.Repeat("x", 70_000), nil, "second"},
		{"broken GET", get, closing, "second"},
		{"broken POST", post, closing, "502 Bad Gateway\n"},
		{"silent GET", get, silent, "second"},
		{"silent POST", post, silent, "504 Gateway Timeout\n"},
		{"GET with a listed status", get, busy, "second"},
		{"POST with a listed status", post, busy, "busy\n"},
	} {
		bothProtocols(t, row.name, func(r *rig) {
			r.pool.RetryOn = []int{503}
			if row.first == nil {
				r.addListener().Close()
			} else {
				r.addServer(row.first)
			}

			r.addServer(saying("second"))
			r.check("body", r.send(row.request).body, row.want)
			r.check("retried", (<-r.records).Retries == 1, row.want == "second")
		})
	}

	inMemory(t, "the last server's status is passed on", func(r *rig) {
		r.pool.RetryOn = []int{503}
		r.addServer(busy)
		r.check("body", r.get("/").body, "busy\n")
	})

	inMemory(t, "a malformed response is not repeated", func(r *rig) {
		r.answerWith("HTTP/1.1 2||")
		r.addServer(saying("second"))
		r.check("status", r.get("/").status, 502)
	})

	inMemory(t, "no storm when all servers are slow", func(r *rig) {
		var count atomic.Int64
		r.site.Default.Timeout = time.Second

		for range 3 {
			r.addServer(func(w http.ResponseWriter, q *http.Request) {
				count.Add(1)
				silent(w, q)
			})
		}

		r.load()
		var clients sync.WaitGroup
		for range 200 {
			clients.Go(func() { r.check("status", r.get("/").status, 504) })
		}

		clients.Wait()
		r.check("requests at the servers", count.Load(), int64(220))
	})
}

func TestIdleClose(t *testing.T) {
	// The server has given up the connection, and its FIN has not arrived.
	for _, row := range []struct {
		header string
		closes time.Duration
	}{
		{"", 4900 * time.Millisecond},
		{"", 5100 * time.Millisecond},
		{"Keep-Alive: timeout=1, max=99|", time.Second},
		{"Keep-Alive: timeout=0|", 0},
		{"Connection: close|", 0},
	} {
		inMemory(t, fmt.Sprint(row.header, row.closes), func(r *rig) {
			r.addRawServer(func(w *wire) {
				for last := time.Now().Add(time.Hour); w.head() != "" && time.Since(last) < row.closes; last = time.Now() {
					_, _ = w.in.Discard(3)
					w.send("HTTP/1.1 204 No Content|" + row.header + "|")
				}
			})

			for _, pause := range []time.Duration{0, 0, row.closes - time.Millisecond, row.closes} {
				time.Sleep(pause)
				r.check("status", r.send(post).status, 204)
			}
		})
	}

	inMemory(t, "a GET that crosses the FIN is repeated, and a POST is not", func(r *rig) {
		r.pool.Retries = 0
		r.addRawServer(func(w *wire) {
			w.head()
			w.send("HTTP/1.1 204 No Content||")
			w.head()
		})

		r.check("statuses", []int{r.send(get).status, r.send(get).status, r.send(post).status}, []int{204, 204, 502})
	})
}

func TestPoolDownOrFull(t *testing.T) {
	sorry := func(r *rig) {
		r.Helper()
		got := r.get("/")
		r.check("response", []any{got.status, got.header.Get("Retry-After"), got.header.Get("Content-Type"), got.body},
			[]any{503, "5", "text/html; charset=utf-8", "soon"})
	}

	inMemory(t, "no server", func(r *rig) {
		r.pool.SorryPage = r.file("soon.html", "soon")
		sorry(r)
	})

	bothProtocols(t, "all refuse", func(r *rig) {
		r.addListener().Close()
		r.check("status without a page", r.get("/").status, 502)
		r.pool.SorryPage = r.file("soon.html", "soon")
		r.load()
		sorry(r)
	})

	inMemory(t, "full", func(r *rig) {
		r.pool.SorryPage = r.file("soon.html", "soon")
		r.addServer(func(http.ResponseWriter, *http.Request) { time.Sleep(time.Second) })
		r.pool.Servers[0].MaxConn = 1
		r.connect().send(get)
		synctest.Wait()
		sorry(r)
		time.Sleep(2 * time.Second)
		r.check("status once the slot is free", r.get("/").status, 200)
	})
}

func TestClientLeaves(t *testing.T) {
	for name, request := range map[string]string{"waiting": get, "uploading": "PUT / HTTP/1.1|Host: a|Content-Length: 99999||" + strings.Repeat("x", 70_000)} {
		bothProtocols(t, name, func(r *rig) {
			canceled := make(chan time.Time, 2)
			for range 2 {
				r.addServer(func(_ http.ResponseWriter, q *http.Request) {
					_, _ = io.Copy(io.Discard, q.Body)
					<-q.Context().Done()
					canceled <- time.Now()
				})
			}

			w := r.connect()
			w.send(request)
			time.Sleep(time.Second)
			w.Close()

			left := time.Now()
			r.check("the server learns it after", (<-canceled).Sub(left), time.Duration(0))
			record := <-r.records
			r.check("status and retries", []int{record.Status, record.Retries}, []int{499, 0})
		})
	}
}

func TestPersistenceAndHash(t *testing.T) {
	inMemory(t, "cookie", func(r *rig) {
		r.pool.Cookie = "SRV"
		r.addServer(saying("1"))
		r.addServer(saying("2"))

		first := r.get("/")
		cookie, attributes, _ := strings.Cut(first.header.Get("Set-Cookie"), ";")
		r.check("attributes", attributes, " Path=/; HttpOnly")

		for range 3 {
			got := r.get("/", "Cookie: a=b; "+cookie)
			r.check("server", got.body+got.header.Get("Set-Cookie"), first.body)
		}
	})

	for _, key := range []model.HashKey{
		{On: model.Source},
		{On: model.Path},
		{On: model.Query},
		{On: model.Header, Name: "x-user"},
		{On: model.Cookie, Name: "user"},
		{On: model.Value, Name: "{host}{cookie.user}"},
	} {
		inMemory(t, string(key.On), func(r *rig) {
			r.pool.Scheduler = model.ConsistentHash
			r.pool.HashOn = key
			r.addServer(saying("1"))
			r.addServer(saying("2"))

			seen := map[string]bool{}
			for n := range 20 {
				r.from = fmt.Sprintf("203.0.113.%d:1", n)
				ask := func() string {
					return r.get(fmt.Sprint("/", n), fmt.Sprint("X-User: ", n), fmt.Sprint("Cookie: user=", n)).body
				}
				seen[ask()+ask()] = true
			}

			r.check("pairs", seen, map[string]bool{"11": true, "22": true})
		})
	}
}

func TestSendProxy(t *testing.T) {
	for _, version := range []int{1, 2} {
		bothProtocols(t, fmt.Sprint("version ", version), func(r *rig) {
			r.pool.SendProxy = version
			r.serveHTTP(&proxyproto.Listener{Listener: r.addListener()}, http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
				fmt.Fprint(w, q.RemoteAddr)
			}))

			for _, r.from = range []string{"203.0.113.1:1", "203.0.113.2:2", "[2001:db8::1]:3", "203.0.113.1:1"} {
				r.check("client", r.get("/").body, r.from)
			}
		})
	}
}

func TestAnyName(t *testing.T) {
	for name, want := range map[string]int{"": 502, model.AnyName: 200} {
		inMemory(t, name, func(r *rig) {
			server := &httptest.Server{Listener: r.addListener()} // Its certificate lacks this address.
			server.Config = &http.Server{ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError), Handler: saying("ok")}
			server.StartTLS()
			r.Cleanup(server.Close)

			ca := r.file("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
			r.pool.TLS = &model.ServerTLS{CAFile: ca, Name: name}
			r.check("status", r.get("/").status, want)
		})
	}
}

func TestServerTLS(t *testing.T) {
	for _, protocol := range []model.Protocol{model.HTTP1, model.HTTP2} {
		r := newRig(t, true)
		server := &httptest.Server{Listener: r.addListener(), EnableHTTP2: true, TLS: &tls.Config{NextProtos: []string{"h2", "http/1.1"}}}
		server.Config = &http.Server{ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError), Handler: http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			w.Header().Set("From", q.RemoteAddr)
			fmt.Fprintf(w, "http%d %s", q.ProtoMajor, q.TLS.ServerName)
		})}

		server.StartTLS()
		t.Cleanup(server.Close)

		ca := r.file("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
		for _, row := range []struct {
			settings model.ServerTLS
			want     string
		}{
			{model.ServerTLS{CAFile: ca}, string(protocol) + " "},
			{model.ServerTLS{CAFile: ca, Name: "example.com"}, string(protocol) + " example.com"},
			{model.ServerTLS{CAFile: ca, Name: "example.net"}, "502 Bad Gateway\n"},
			{model.ServerTLS{Name: "example.net", Insecure: true}, string(protocol) + " example.net"},
			{model.ServerTLS{CAFile: ca, Name: model.AnyName}, string(protocol) + " "},
			{model.ServerTLS{Name: model.AnyName}, "502 Bad Gateway\n"},
			{model.ServerTLS{Name: "example.com"}, "502 Bad Gateway\n"},
		} {
			pool := *r.pool
			pool.Protocol = protocol
			pool.TLS = &row.settings
			r.config.Pools = []model.Pool{pool}
			r.load()

			first := r.get("/")
			<-r.records
			r.check("body", first.body, row.want)
			r.check("connection of the second request", r.get("/").header.Get("From"), first.header.Get("From"))
			<-r.records
		}
	}
}

func TestRecord(t *testing.T) {
	bothProtocols(t, "fields", func(r *rig) {
		r.site.Rules = []model.Rule{{When: onPath("/a")}}
		r.addServer(func(w http.ResponseWriter, _ *http.Request) {
			time.Sleep(time.Second)
			w.(http.Flusher).Flush()
			time.Sleep(time.Second)
			fmt.Fprint(w, "12345")
		})

		r.send("POST /x/../a HTTP/1.1|Host: a|Content-Length: 3||abc")
		got := <-r.records
		r.check("record", fmt.Sprintln(got.Client, got.Site == r.site, got.Rule == &r.site.Rules[0], got.Path, got.Pool, got.ServerName, got.Status,
			got.BytesIn, got.BytesOut, got.Connect, got.FirstByte, got.Total, got.Err, len(got.ID())),
			"203.0.113.7:4000 true true /a web 198.51.100.1:80 200 3 5 0s 1s 2s <nil> 32\n")
	})
}
