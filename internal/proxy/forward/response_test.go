package forward

import (
	"compress/gzip"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// answerWith adds a server that sends raw text for a request, and closes.
func (r *rig) answerWith(text string) {
	r.addRawServer(func(w *wire) {
		w.head()
		w.send(text)
	})
}

func TestBrokenResponses(t *testing.T) {
	for name, response := range map[string]string{
		"nothing":           "",
		"not HTTP":          "SSH-2.0-OpenSSH||",
		"cut header":        "HTTP/1.1 200 OK|Secret: 1|Content-Le",
		"two lengths":       "HTTP/1.1 200 OK|Secret: 1|Content-Length: 1|Content-Length: 2||ab",
		"length and chunks": "HTTP/1.1 200 OK|Content-Length: 5|Transfer-Encoding: chunked||0||",
		"huge header":       "HTTP/1.1 200 OK|A: " + strings.Repeat("x", 256<<10) + "||",
		"endless 1xx":       strings.Repeat("HTTP/1.1 100 Continue||", maxInterim) + "HTTP/1.1 204 No Content||",
		"unasked upgrade":   "HTTP/1.1 101 Switching Protocols|Connection: upgrade|Upgrade: h2c||",
	} {
		inMemory(t, name, func(r *rig) {
			r.answerWith(response)
			got := r.get("/")
			r.check("response", got.body+got.header.Get("Secret"), "502 Bad Gateway\n")
		})
	}
}

func TestCutBodyStaysCut(t *testing.T) {
	text := strings.Repeat("x", 100_000)
	for name, response := range map[string]string{
		"length":    "Content-Length: 1000||abc",
		"spliced":   "Content-Length: 200000||" + text,
		"chunks":    "Transfer-Encoding: chunked||3|abc|",
		"bad chunk": "Transfer-Encoding: chunked||3|abc|zz|0||",
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, true)
			r.site.Default.Compress = new(true)
			r.answerWith("HTTP/1.1 200 OK|Content-Type: text/plain|" + response)

			for _, request := range []string{"HTTP/1.1|Host: a", "HTTP/1.1|Host: a|Accept-Encoding: gzip", "HTTP/1.0"} {
				if got := r.send("GET / " + request + "||"); got.err == nil {
					t.Errorf("%s: got a complete response with %d bytes", request, len(got.body))
				}
			}

			got, err := r.http2Client().Get("http://a/")
			if err == nil {
				_, err = io.ReadAll(got.Body)
			}

			r.check("HTTP/2 has an error", err != nil, true)
		})
	}
}

func TestResponseHeaders(t *testing.T) {
	inMemory(t, "edits and hop-by-hop", func(r *rig) {
		r.site.Default.ResponseHeaders = []model.HeaderEdit{
			{Op: model.Remove, Name: "server"}, {Op: model.Add, Name: "Set-Cookie", Value: "c={host}"}, {Op: model.Set, Name: "Date", Value: "today"},
		}
		r.answerWith("HTTP/1.1 200 OK|Server: x|Connection: a|A: 1|Keep-Alive: timeout=5|Set-Cookie: a=1|Set-Cookie: b=2|Content-Length: 6||<html>")
		r.check("headers", r.get("/").header, http.Header{"Content-Length": {"6"}, "Date": {"today"}, "Set-Cookie": {"a=1", "b=2", "c=example.com"}})
	})

	inMemory(t, "a value that uses its own header", func(r *rig) {
		r.site.Default.ResponseHeaders = []model.HeaderEdit{{Op: model.Set, Name: "A", Value: "{response.A}2"}}
		r.answerWith("HTTP/1.1 200 OK|A: 1||")
		r.check("header", r.get("/").header["A"], []string{"12"})
	})

	bothProtocols(t, "1xx and trailers", func(r *rig) {
		r.addServer(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Link", "</a.css>")
			w.WriteHeader(http.StatusEarlyHints)
			clear(w.Header())
			w.Header().Set("Trailer", "Sum")
			fmt.Fprint(w, "abc")
			w.(http.Flusher).Flush()
			w.Header().Set("Sum", "1")
			w.Header().Set(http.TrailerPrefix+"Late", "2")
		})

		w := r.connect()
		w.send("GET / HTTP/1.1|Host: a||")
		r.check("interim", w.head(), "HTTP/1.1 103 Early Hints|Link: </a.css>||")

		got := w.reply("GET")
		r.check("body", got.body+got.header.Get("Link"), "abc")
		r.check("trailers", got.trailer, http.Header{"Sum": {"1"}, "Late": {"2"}})
		r.check("status for HTTP/1.0", r.send("GET / HTTP/1.0||").status, 200)
	})

	bothProtocols(t, "HEAD", func(r *rig) {
		r.addServer(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Length", "99") })
		got := r.send("HEAD / HTTP/1.1|Host: a||")
		r.check("response", fmt.Sprint(got.status, got.header["Content-Length"], (<-r.records).Err), "200 [99] <nil>")
	})
}

func TestLocation(t *testing.T) {
	for location, want := range map[string]string{
		"/v1/login?a":                  "/app/login?a",
		"/other":                       "/other",
		"login":                        "login",
		"https://Example.com/v1/x":     "https://Example.com/app/x",
		"http://198.51.100.1/v1/x":     "http://example.com/app/x",
		"http://example.net/v1/x":      "http://example.net/v1/x",
		"http://inner:8080/x":          "/x",
		"http://inner:8080//elsewhere": "/elsewhere",
	} {
		inMemory(t, location, func(r *rig) {
			r.site.Default.ReplacePrefix = &model.Prefix{From: "/app/", To: "/v1/"}
			r.site.Default.Locations = []model.Prefix{{From: "http://inner:8080/", To: "/"}}
			r.answerWith("HTTP/1.1 302 Found|Location: " + location + "||")
			r.check("Location", r.get("/app/").header.Get("Location"), want)
		})
	}
}

func TestLocationWithThePrefix(t *testing.T) {
	for _, row := range []struct{ from, to, path, location, want string }{
		{"/app/", "/", "/app/", "/app/graph", "/app/graph"},
		{"/app", "/", "/app", "https://example.com/app?a", "https://example.com/app?a"},
		{"/app", "/", "/app", "/apples", "/app/apples"},
		{"/app/", "/", "/app/app/x", "/app/x/", "/app/app/x/"},
		{"/app/", "/app/v1/", "/app/", "/app/v1/x", "/app/x"},
	} {
		inMemory(t, row.location, func(r *rig) {
			r.site.Default.ReplacePrefix = &model.Prefix{From: row.from, To: row.to}
			r.answerWith("HTTP/1.1 302 Found|Location: " + row.location + "||")
			r.check("Location", r.get(row.path).header.Get("Location"), row.want)
		})
	}
}

func TestStreams(t *testing.T) {
	events := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain")
		for range 5 {
			w.(http.Flusher).Flush()
			time.Sleep(50 * time.Second)
			fmt.Fprint(w, "x")
		}

		w.(http.Flusher).Flush()
		time.Sleep(time.Hour)
	}

	// arrivals returns the seconds at which the header, each byte and the error came.
	arrivals := func(start time.Time, body io.Reader) (seconds []int) {
		for err := error(nil); ; _, err = io.ReadFull(body, make([]byte, 1)) {
			seconds = append(seconds, int(time.Since(start).Seconds()))
			if err != nil {
				return seconds
			}
		}
	}

	want := []int{0, 50, 100, 150, 200, 250, 310}
	bothProtocols(t, "events with gzip", func(r *rig) {
		r.site.Default.Compress = new(true)
		r.addServer(events)
		w := r.connect()
		start := time.Now()
		w.send("GET / HTTP/1.1|Host: a|Accept-Encoding: gzip||")

		response, err := http.ReadResponse(w.in, nil)
		r.must(err)
		body, err := gzip.NewReader(response.Body)
		r.must(err)
		r.check("arrivals", arrivals(start, body), want)
	})

	bothProtocols(t, "parts of a known length with gzip", func(r *rig) {
		r.site.Default.Compress = new(true)
		r.addServer(func(w http.ResponseWriter, q *http.Request) {
			w.Header().Set("Content-Length", "1000")
			events(w, q)
		})

		w := r.connect()
		start := time.Now()
		w.send("GET / HTTP/1.1|Host: a|Accept-Encoding: gzip||")

		response, err := http.ReadResponse(w.in, nil)
		r.must(err)
		body, err := gzip.NewReader(response.Body)
		r.must(err)
		r.check("arrivals", arrivals(start, body)[1:], want[1:])
	})

	bothProtocols(t, "events by HTTP/2", func(r *rig) {
		r.addServer(events)
		start := time.Now()
		response, err := r.http2Client().Get("http://a/")
		r.must(err)
		defer response.Body.Close()
		r.check("arrivals", arrivals(start, response.Body), want)
	})

	inMemory(t, "gRPC in both directions", func(r *rig) {
		r.pool.Protocol = model.HTTP2
		r.addServer(func(w http.ResponseWriter, q *http.Request) {
			r.check("TE", q.Header.Get("Te"), "trailers")
			_, _ = io.CopyN(w, q.Body, 1)
			events(w, q)
		})

		body, client := io.Pipe()
		defer client.Close()

		go fmt.Fprint(client, "a")
		request, _ := http.NewRequest("POST", "http://a/", body)
		request.Header = http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}}

		start := time.Now()
		response, err := r.http2Client().Do(request)
		r.must(err)
		r.check("arrivals", arrivals(start, response.Body), append([]int{0}, want...))
	})
}

func TestClientsThatReadSlowly(t *testing.T) {
	endless := func(w http.ResponseWriter, _ *http.Request) {
		for err := error(nil); err == nil; {
			_, err = w.Write(make([]byte, 10_000))
		}
	}

	bothProtocols(t, "each write renews the timeout", func(r *rig) {
		r.addServer(endless)
		w := r.connect()
		w.send("GET / HTTP/1.1|Host: a||")

		for range 10 {
			time.Sleep(50 * time.Second)
			_, err := w.in.Discard(100_000)
			r.must(err)
		}

		r.check("time until the proxy gives up", (<-r.records).Total, 560*time.Second)
	})

	inMemory(t, "an HTTP/2 client that reads nothing", func(r *rig) {
		r.addServer(endless)
		response, err := r.http2Client().Get("http://a/")
		r.must(err)
		defer response.Body.Close()
		r.check("time until the proxy gives up", (<-r.records).Total, time.Minute)
	})
}

func TestSplice(t *testing.T) {
	r := newRig(t, true)
	var text strings.Builder
	for i := 0; text.Len() < 1_000_000; i++ {
		fmt.Fprintln(&text, i)
	}

	r.addRawServer(func(w *wire) {
		for w.head() != "" {
			w.send(fmt.Sprintf("HTTP/1.1 200 OK|Content-Length: %d||%s", text.Len(), &text))
		}
	})

	w := r.connect()
	for range 3 {
		w.send("GET / HTTP/1.1|Host: a||")
		r.check("the body is whole", w.reply("GET").body == text.String(), true)
		r.check("bytes", (<-r.records).BytesOut, int64(text.Len()))
	}
}

func TestSpliceTimesOut(t *testing.T) {
	for name, size := range map[string]int{"silent server": 100_000, "client that reads nothing": 1 << 30} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, true)
			r.site.Default.Timeout = 50 * time.Millisecond

			r.addRawServer(func(w *wire) {
				w.head()
				w.send("HTTP/1.1 200 OK|Content-Length: 2000000000||")
				_, _ = io.CopyN(w, zeros{}, int64(size))
				w.head()
			})

			r.connect().send(get)
			r.check("the response was cut", (<-r.records).Err != nil, true)
			r.check("splices in use", len(splices), 0)
		})
	}
}

// TestResetDuringSplice: the kernel's error is the same whichever side resets, and only the server's counts against it.
func TestResetDuringSplice(t *testing.T) {
	const part = 100_000

	for name, byServer := range map[string]bool{"by the client": false, "by the server": true} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, true)
			servers := make(chan *wire, 1)
			r.addRawServer(func(w *wire) {
				w.head()
				w.send("HTTP/1.1 200 OK|Content-Length: 2000000000||")
				_, _ = io.CopyN(w, zeros{}, part)
				servers <- w
				w.head()
			})

			// Behind a pipelined request, no read can tell the proxy that the client has left.
			client := r.connect()
			client.send(get + get)
			client.head()
			_, err := io.CopyN(io.Discard, client.in, part)
			r.must(err)

			server := <-servers
			if byServer {
				r.reset(server)
			} else {
				r.reset(client)
				_, _ = io.CopyN(server, zeros{}, part)
			}

			r.check("the site is blamed", (<-r.records).Cut, byServer)
		})
	}
}

func (r *rig) reset(w *wire) {
	r.must(w.Conn.(*net.TCPConn).SetLinger(0))
	r.must(w.Close())
}

func TestGzip(t *testing.T) {
	text := strings.Repeat("text ", 100)
	for _, row := range []struct{ name, accept, response, want string }{
		{"text", "br, gzip;q=0.5", "200 OK|Content-Type: text/html; charset=utf-8", `[gzip] [Accept-Encoding] W/"1"`},
		{"not accepted", "br", "200 OK|Content-Type: text/html", `[] [Accept-Encoding] "1"`},
		{"weight 0", "gzip; q=0.0", "200 OK|Content-Type: text/html", `[] [Accept-Encoding] "1"`},
		{"picture", "gzip", "200 OK|Content-Type: image/png", `[] [] "1"`},
		{"events", "gzip", "200 OK|Content-Type: text/event-stream", `[] [] "1"`},
		{"range", "gzip", "206 Partial Content|Content-Type: text/html", `[] [] "1"`},
		{"encoded", "gzip, br", "200 OK|Content-Type: text/html|Content-Encoding: br", `[br] [] "1"`},
		{"no-transform", "gzip", "200 OK|Content-Type: text/html|Cache-Control: no-transform", `[] [] "1"`},
	} {
		inMemory(t, row.name, func(r *rig) {
			r.site.Default.Compress = new(true)
			r.answerWith("HTTP/1.1 " + row.response + `|ETag: "1"|Content-Length: 500||` + text)
			got := r.get("/", "Accept-Encoding: "+row.accept)
			r.check("headers", fmt.Sprintf("%v %v %s", got.header["Content-Encoding"], got.header["Vary"], got.header.Get("Etag")), row.want)
			if got.header.Get("Content-Encoding") == "gzip" {
				reader, err := gzip.NewReader(strings.NewReader(got.body))
				r.must(err)
				plain, err := io.ReadAll(reader)
				r.must(err)
				got.body = string(plain)
			}

			r.check("body", got.body, text)
		})
	}
}
