package forward

import (
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

const forwarded = "X-Forwarded-For: 203.0.113.7\nX-Forwarded-Host: a\nX-Forwarded-Proto: http\n"

func networks(texts ...string) (list []netip.Prefix) {
	for _, text := range texts {
		list = append(list, netip.MustParsePrefix(text))
	}
	return list
}

func onPath(patterns ...string) []model.Condition {
	return []model.Condition{{On: model.Path, Patterns: patterns}}
}

// bothProtocols runs a test with a pool of each protocol.
func bothProtocols(t *testing.T, name string, test func(*rig)) {
	for _, protocol := range []model.Protocol{model.HTTP1, model.HTTP2} {
		inMemory(t, name+" to "+string(protocol), func(r *rig) {
			r.pool.Protocol = protocol
			test(r)
		})
	}
}

func TestTargetArrivesUnchanged(t *testing.T) {
	bothProtocols(t, "odd targets", func(r *rig) {
		r.addMirror()
		for _, target := range []string{"/?a=1;b=2&c=%zz&e", "/x?", "/a%2Fb/%7e", "//a/./b/../c", "/ü?{}", "/a?b?c#d"} {
			line, _, _ := strings.Cut(r.get(target).body, "\n")
			r.check("request line", line, "GET "+target)
		}
	})
}

func TestWhatTheServerGets(t *testing.T) {
	for _, row := range []struct{ name, request, want string }{
		{
			"forged headers",
			"GET / HTTP/1.1|Host: a|X_Forwarded_Proto: https|X.Forwarded.For: 192.0.2.1|X-Forwarded-For: 192.0.2.1|X-Forwarded-Proto: https|" +
				"X-Forwarded-Host: b|X-Forwarded-Ssl: on|Forwarded: for=192.0.2.1|X-Real-IP: 192.0.2.1|Proxy: b||",
			"GET /\nHost: a\n" + forwarded,
		},
		{
			"hop-by-hop headers",
			"GET / HTTP/1.1|Host: a|Connection: secret, x-forwarded-for|Secret: 1|Keep-Alive: 5|TE: gzip|Proxy-Authorization: x|Upgrade: websocket||",
			"GET /\nHost: a\n" + forwarded,
		},
		{
			"h2c upgrade", "GET / HTTP/1.1|Host: a|Connection: Upgrade, HTTP2-Settings|Upgrade: websocket, H2C|HTTP2-Settings: AA||",
			"GET /\nHost: a\n" + forwarded,
		},
		{
			"case and order", "GET / HTTP/1.1|Host: a|X-CSRF-TOKEN: 2|x-csrf-token: 1||",
			"GET /\nHost: a\nX-Csrf-Token: 2\nX-Csrf-Token: 1\n" + forwarded,
		},
		{"absolute form", "GET http://a/x/%2e?q HTTP/1.1|Host: b||", "GET /x/%2e?q\nHost: a\n" + forwarded},
		{"bare LF", "GET / HTTP/1.1\nHost: a\n\n", "GET /\nHost: a\n" + forwarded},
		{"empty POST", "POST / HTTP/1.1|Host: a||", "POST /\nHost: a\nContent-Length: 0\n" + forwarded},
		{
			"trailers", "POST / HTTP/1.1|Host: a|Transfer-Encoding: chunked|Trailer: Sum||3|abc|0|Sum: 1|X-Forwarded-For: 192.0.2.1||",
			"POST /\nHost: a\n" + forwarded + "abcSum: 1\n",
		},
	} {
		bothProtocols(t, row.name, func(r *rig) {
			r.addMirror()
			r.check("request", r.send(row.request).body, row.want)
		})
	}
}

func TestFraming(t *testing.T) {
	for _, row := range []struct {
		name, request string
		want          int
	}{
		{"two lengths", "POST / HTTP/1.1|Host: a|Content-Length: 3|Content-Length: 4||abcd", 400},
		{"signed length", "POST / HTTP/1.1|Host: a|Content-Length: +3||abc", 400},
		{"two hosts", "GET / HTTP/1.1|Host: a|Host: b||", 400},
		{"space before the colon", "POST / HTTP/1.1|Host: a|Content-Length : 3||abc", 400},
		{"odd coding", "POST / HTTP/1.1|Host: a|Transfer-Encoding: xchunked||0||", 501},
		{"bad chunk", "POST / HTTP/1.1|Host: a|Transfer-Encoding: chunked||zz|abc|0||", 400},
		{"fragment", "GET /admin#/../x HTTP/1.1|Host: a||", 400},
		{"NUL", "GET /a%00 HTTP/1.1|Host: a||", 400},
		{"asterisk", "GET * HTTP/1.1|Host: a||", 400},
		{"CONNECT", "CONNECT a:443 HTTP/1.1|Host: a:443||", 405},
	} {
		inMemory(t, row.name, func(r *rig) {
			r.addRawServer(func(w *wire) { r.Errorf("the server got %q", w.head()) })
			r.check("status", r.send(row.request).status, row.want)
		})
	}

	inMemory(t, "length and chunks", func(r *rig) {
		r.addRawServer(func(w *wire) {
			head := w.head()
			body, _ := w.in.Peek(w.in.Buffered())
			r.check("request", head+string(body),
				"POST / HTTP/1.1|Host: a|X-Forwarded-For: 203.0.113.7|X-Forwarded-Proto: http|X-Forwarded-Host: a|Content-Length: 3||abc")
			w.send("HTTP/1.1 204 No Content||")
		})

		r.check("status", r.send("POST / HTTP/1.1|Host: a|Content-Length: 1|Transfer-Encoding: chunked||3|abc|0||").status, 204)
	})

	inMemory(t, "space in an HTTP/2 path", func(r *rig) {
		r.addMirror()
		request, _ := http.NewRequest("GET", "http://a/", nil)
		request.URL.Opaque = "/admin HTTP/1.1/../../x"

		response, err := r.http2Client().Do(request)
		r.must(err)
		response.Body.Close()
		r.check("status", []int{response.StatusCode, (<-r.records).Retries}, []int{400, 0})
		r.check("server", response.Header.Get("Cache-Control"), "no-store") // the proxy's own answer
	})
}

func TestTrustedProxy(t *testing.T) {
	for _, row := range []struct{ name, chain, client string }{
		{"one hop", "192.0.2.9", "192.0.2.9"},
		{"a made-up start", "192.0.2.1, 192.0.2.9, 203.0.113.8", "192.0.2.9"},
		{"port", "[2001:db8::1]:99", "2001:db8::1"},
		{"brackets", "[2001:db8::1]", "2001:db8::1"},
		{"mapped", "::ffff:192.0.2.9", "192.0.2.9"},
		{"an empty element", "192.0.2.9,,", "192.0.2.9"},
		{"no address", "192.0.2.1, unknown", "203.0.113.7"},
	} {
		inMemory(t, row.name, func(r *rig) {
			r.config.TrustedProxies = networks("203.0.113.0/24")
			r.site.Default.RequestHeaders = []model.HeaderEdit{{Op: model.Set, Name: "X-Real-IP", Value: "{client_ip}"}}
			r.addMirror()
			got := r.get("/", "X-Forwarded-For: "+row.chain, "X-Forwarded-Proto: HTTPS", "X-Forwarded-Host: b", "X_Forwarded_For: c")
			r.check("request", got.body, "GET /\nHost: example.com\nX-Forwarded-For: "+row.chain+
				", 203.0.113.7\nX-Forwarded-Host: b\nX-Forwarded-Proto: https\nX-Real-Ip: "+row.client+"\n")
		})
	}
}

func TestRequestEdits(t *testing.T) {
	bothProtocols(t, "edits", func(r *rig) {
		r.site.Default.ReplacePrefix = &model.Prefix{From: "/app/", To: "/"}
		r.site.Default.RequestHeaders = []model.HeaderEdit{
			{Op: model.Set, Name: "Host", Value: "inner"},
			{Op: model.Add, Name: "A", Value: "{path}"},
			{Op: model.Remove, Name: "B"},
			{Op: model.Set, Name: "C", Value: "{header.Missing}"},
			{Op: model.Set, Name: "Id", Value: "{request_id}"},
		}

		r.addMirror()
		got := r.send("GET /app/%0d%0aX:1?q HTTP/1.1|Host: a|A: 1|B: 2|C: 3||")
		record := <-r.records
		r.check("request", got.body, "GET /%0d%0aX:1?q\nHost: inner\nA: 1\nA: /app/%0d%0aX:1\nId: "+record.ID()+"\n"+forwarded)
	})
}

func TestBodies(t *testing.T) {
	for _, size := range []int{1, maxCollected, maxCollected + 1, 300_000} {
		bothProtocols(t, fmt.Sprint(size, " bytes"), func(r *rig) {
			r.addServer(func(w http.ResponseWriter, q *http.Request) {
				body, _ := io.ReadAll(q.Body)
				_, _ = w.Write(body)
			})

			body := strings.Repeat("0123456789", size/10+1)[:size]
			for _, request := range []string{
				fmt.Sprintf("PUT / HTTP/1.1|Host: a|Content-Length: %d||%s", size, body),
				fmt.Sprintf("PUT / HTTP/1.1|Host: a|Transfer-Encoding: chunked||%x|%s|0||", size, body),
			} {
				r.check("the body came back", r.send(request).body == body, true)
				record := <-r.records
				r.check("bytes", []int64{record.BytesIn, record.BytesOut}, []int64{int64(size), int64(size)})
			}
		})
	}
}

func TestUploads(t *testing.T) {
	large := strings.Repeat("x", 100_000)
	bothProtocols(t, "a slow client holds no worker", func(r *rig) {
		r.addServer(func(w http.ResponseWriter, q *http.Request) {
			start := time.Now()
			n, _ := io.Copy(io.Discard, q.Body)
			fmt.Fprint(w, n, " in ", time.Since(start))
		})

		w := r.connect()
		w.send("POST / HTTP/1.1|Host: a|Content-Length: 60000||")

		for range 10 {
			time.Sleep(time.Second)
			w.send(large[:6000])
		}

		r.check("server", w.reply("POST").body, "60000 in 0s")
	})

	bothProtocols(t, "a body is not silence", func(r *rig) {
		r.addMirror()
		w := r.connect()
		w.send("POST / HTTP/1.1|Host: a|Content-Length: 100010||" + large)

		for range 10 {
			time.Sleep(50 * time.Second)
			w.send("x")
		}

		r.check("status", w.reply("POST").status, 200)
	})

	for _, row := range []struct {
		name, request string
		want          int
	}{
		{"silent in a small body", "Content-Length: 9||x", 408},
		{"silent in a large body", "Content-Length: 120000||" + large, 408},
		{"late bad chunk", "Transfer-Encoding: chunked||186a0|" + large + "|zz|", 400},
		{"length above the limit", "Content-Length: 150001|Expect: 100-continue||", 413},
		{"chunks above the limit", "Transfer-Encoding: chunked||30d40|" + large + large + "|0||", 413},
	} {
		bothProtocols(t, row.name, func(r *rig) {
			r.site.Guards.MaxBody = 150_000
			r.addServer(func(_ http.ResponseWriter, q *http.Request) {
				if _, err := io.Copy(io.Discard, q.Body); err == nil {
					r.Error("the server got a complete body")
				}
			})

			r.check("status", r.send("POST / HTTP/1.1|Host: a|"+row.request).status, row.want)
			r.check("recorded", (<-r.records).Status, row.want)
		})
	}

	inMemory(t, "100-continue", func(r *rig) {
		r.addMirror()
		w := r.connect()
		w.send("POST / HTTP/1.1|Host: a|Content-Length: 3|Expect: 100-continue||")
		r.check("interim", w.head(), "HTTP/1.1 100 Continue||")
		w.send("abc")
		r.check("request", w.reply("POST").body, "POST /\nHost: a\nContent-Length: 3\n"+forwarded+"abc")
	})

	inMemory(t, "the server dies while the client is silent", func(r *rig) {
		r.addRawServer(func(w *wire) {
			w.head()
			_, _ = w.in.Discard(len(large))
			time.Sleep(time.Second)
		})
		r.check("status", r.send("POST / HTTP/1.1|Host: a|Content-Length: 120000||"+large).status, 502)
	})

	bothProtocols(t, "early answer while the client is silent", func(r *rig) {
		r.addServer(func(w http.ResponseWriter, q *http.Request) {
			_, _ = io.CopyN(io.Discard, q.Body, int64(len(large)))
			w.WriteHeader(http.StatusForbidden)
			w.(http.Flusher).Flush()
			time.Sleep(time.Second)
			fmt.Fprint(w, "no")
		})

		start := time.Now()
		got := r.send("POST / HTTP/1.1|Host: a|Content-Length: 900000||" + large)
		r.check("response", fmt.Sprintln(got.status, got.body, got.err, time.Since(start)), "403 no <nil> 1s\n")
	})

	inMemory(t, "a refused client cannot stay by withholding its body", func(r *rig) {
		r.site.Guards.Deny = networks("0.0.0.0/0")
		w := r.connect()
		start := time.Now()
		w.send("POST / HTTP/1.1|Host: a|Content-Length: 9||")
		r.check("status", w.reply("POST").status, 403)
		r.check("answered after", time.Since(start), time.Duration(0))
		_, _ = io.Copy(io.Discard, w.in)
		r.check("closed within 3 s", time.Since(start) < 3*time.Second, true)
	})

	t.Run("early answer", func(t *testing.T) {
		r := newRig(t, true)
		r.addRawServer(func(w *wire) {
			w.head()
			w.send("HTTP/1.1 413 Too Large|Content-Length: 2|Connection: close||no")
		})

		request := "POST / HTTP/1.1|Host: a|Content-Length: 3000000||" + strings.Repeat(large, 30)
		for range 20 {
			got := r.send(request)
			r.check("response", fmt.Sprint(got.status, got.body, got.err), "413no<nil>")
		}
	})
}
