package forward

import (
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// addCountingServer turns the cache on, and adds a server whose body is the number of the request.
func (r *rig) addCountingServer(vary string) {
	r.config.CacheSize = 1 << 20
	r.site.Default.Cache = &model.Cache{TTL: time.Hour}

	n := 0
	r.addServer(func(w http.ResponseWriter, _ *http.Request) {
		n++
		w.Header().Set("Vary", vary)
		fmt.Fprint(w, n)
	})
}

func TestCache(t *testing.T) {
	inMemory(t, "guards apply to hits", func(r *rig) {
		r.addCountingServer("")
		r.site.Guards.Allow = []netip.Prefix{netip.MustParsePrefix("203.0.113.0/24")}
		r.check("bodies", r.get("/").body+r.get("/").body, "11")
		r.from = "192.0.2.1:4000"
		r.check("status", r.get("/").status, 403)
	})

	inMemory(t, "no_store knows the server", func(r *rig) {
		r.addCountingServer("")
		r.site.Default.Cache.NoStore = []model.Template{"{server}"}
		r.check("bodies", r.get("/").body+r.get("/").body, "12")
	})

	inMemory(t, "the persistence cookie and header edits are not stored", func(r *rig) {
		r.addCountingServer("")
		r.pool.Cookie = "SRV"
		r.site.Default.ResponseHeaders = []model.HeaderEdit{{Op: model.Add, Name: "X-You", Value: "{client_ip}"}}
		r.check("cookies", len(r.get("/").header["Set-Cookie"]), 1)
		r.from = "192.0.2.1:4000"

		hit := r.get("/", "Cookie: SRV=other")
		r.check("hit", fmt.Sprint(hit.body, hit.header["Set-Cookie"], hit.header["X-You"]), "1[] [192.0.2.1]")
	})

	inMemory(t, "the server's view of the request counts", func(r *rig) {
		r.addCountingServer("X-Forwarded-For")
		r.site.Default.RequestHeaders = []model.HeaderEdit{{Op: model.Set, Name: "X-Name", Value: "{header.From}"}, {Op: model.Remove, Name: "Cookie"}}
		r.check("bodies", r.get("/", "From: a", "Cookie: a=b").body+r.get("/", "From: b").body+r.get("/", "From: a").body, "121")
		r.from = "192.0.2.1:4000"
		r.check("body", r.get("/", "From: a").body, "3")
	})

	inMemory(t, "a canary has its own entries, and any rule invalidates", func(r *rig) {
		r.addCountingServer("")
		r.site.Rules = []model.Rule{
			{When: []model.Condition{{On: model.Header, Name: "Beta"}}},
			{When: []model.Condition{{On: model.Method, Patterns: []string{"POST"}}}, Actions: model.Actions{Cache: &model.Cache{Off: true}}},
		}

		r.check("bodies", r.get("/", "Beta: 1").body+r.get("/").body, "12")
		r.load()
		r.check("after a reload", r.get("/", "Beta: 1").body+r.get("/").body, "12")
		r.send("POST / HTTP/1.1|Host: example.com|Content-Length: 0||")
		r.check("after a POST", r.get("/").body, "4")
	})

	inMemory(t, "a cut body is not stored", func(r *rig) {
		r.config.CacheSize = 1 << 20
		r.site.Default.Cache = &model.Cache{TTL: time.Hour}

		r.addRawServer(func(w *wire) {
			w.head()
			w.send("HTTP/1.1 200 OK|Transfer-Encoding: chunked||2|he|")
		})

		r.check("cut", r.get("/").err != nil, true)
		r.check("usage", r.handler.Cache().Usage().Bytes, int64(0))
	})
}

// BenchmarkCacheHit is BenchmarkProxy for 1,000 bytes from the cache.
func BenchmarkCacheHit(b *testing.B) {
	r := newRig(b, true)
	r.config.CacheSize = 1 << 20
	r.site.Default.Cache = &model.Cache{}

	r.addServer(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", "public, max-age=3600")
		w.Header().Set("Etag", `"1"`)
		fmt.Fprint(w, strings.Repeat("x", 1000))
	})

	request := []byte(strings.ReplaceAll("GET /a/b.html?c=d HTTP/1.1|Host: example.com|User-Agent: Mozilla/5.0|Accept: text/html|"+
		"Accept-Language: en|Accept-Encoding: gzip, br|Referer: https://example.com/|Cookie: a=b|Connection: keep-alive||", "|", "\r\n"))
	w := r.connect()
	b.ReportAllocs()

	for b.Loop() {
		_, _ = w.Write(request)
		w.skipHead()
		if _, err := w.in.Discard(1000); err != nil {
			b.Fatal(err)
		}
	}
}
