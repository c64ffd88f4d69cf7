package forward

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestGuards(t *testing.T) {
	inMemory(t, "allow list and host", func(r *rig) {
		r.site.Hosts = []string{"example.com"}
		r.site.Rules = []model.Rule{{When: onPath("/wp-admin/*"), Guards: model.Guards{Allow: networks("192.0.2.0/24")}}}
		r.addServer(saying("ok"))

		for _, path := range []string{"/wp-admin/", "/x/../wp-admin/", "//wp-admin/", "/%77p-admin/", "http://example.com/wp-admin/"} {
			r.check(path, r.get(path, "X-Forwarded-For: 192.0.2.1").status, 403)
		}

		r.from = "192.0.2.1:1"
		r.check("allowed", r.send("GET /wp-admin/ HTTP/1.1|Host: EXAMPLE.com.:8080||").status, 200)
		r.check("other host", r.send("GET / HTTP/1.1|Host: example.net||").status, 404)
	})

	inMemory(t, "limit", func(r *rig) {
		r.site.Guards.Limit = &model.Limit{Requests: 6, Per: time.Minute, Burst: 2}
		r.addServer(saying("ok"))

		from := func(client string) string {
			r.from = client
			got := r.get("/")
			return fmt.Sprint(got.status, got.header["Retry-After"])
		}

		r.check("one /64", []string{from("[2001:db8::1]:1"), from("[2001:db8::2]:1"), from("[2001:db8::3]:1")}, []string{"200 []", "200 []", "429 [10]"})
		r.check("another /64", from("[2001:db8:0:1::1]:1"), "200 []")
		r.check("IPv4", []string{from("192.0.2.1:1"), from("192.0.2.1:2"), from("192.0.2.2:1")}, []string{"200 []", "200 []", "200 []"})
		r.load()
		time.Sleep(9 * time.Second)
		r.check("after a reload", from("[2001:db8::1]:1"), "429 [1]")
		time.Sleep(time.Second)
		r.check("after the wait", []string{from("[2001:db8::1]:1"), from("[2001:db8::1]:1")}, []string{"200 []", "429 [10]"})
	})

	inMemory(t, "max_client_requests", func(r *rig) {
		r.config.MaxClientRequests = 1
		r.config.TrustedProxies = networks("203.0.113.0/24")

		r.addServer(func(_ http.ResponseWriter, q *http.Request) {
			if q.URL.Path == "/slow" {
				time.Sleep(time.Second)
			}
		})

		through := func(client, path string) int {
			return r.send("GET " + path + " HTTP/1.1|Host: a|X-Forwarded-For: " + client + "||").status
		}
		r.check("alone", through("192.0.2.1", "/"), 200)
		slow := make(chan int)
		go func() { slow <- through("192.0.2.1", "/slow") }()
		synctest.Wait()
		r.load()
		r.check("its next two, after a reload", []int{through("192.0.2.1", "/"), through("192.0.2.1", "/")}, []int{429, 429})
		r.check("another client of the CDN", through("192.0.2.2", "/"), 200)
		r.check("the slow one", <-slow, 200)
		synctest.Wait()
		r.check("clients that are counted", len(r.handler.inFlight.counts), 0)
	})
}

func TestFloodOfAddressesFreesNoHeavyUser(t *testing.T) {
	l := newLimiter()
	limit := model.Limit{Requests: 5, Per: 24 * time.Hour}
	heavy := netip.MustParseAddr("192.0.2.1")
	for range 5 {
		l.take("", limit, heavy)
	}

	for n := range 2 * limiterSets * limiterWays {
		if l.take("", limit, netip.AddrFrom16([16]byte{0x20, 1, 0xd, 0xb8, 0, byte(n >> 16), byte(n >> 8), byte(n)})) > 0 {
			t.Fatalf("new client %d was refused", n)
		}
	}

	if l.take("", limit, heavy) == 0 {
		t.Error("the heavy user was forgotten")
	}
}

func TestRedirects(t *testing.T) {
	for _, row := range []struct{ to, target, want string }{
		{"https://{host}{uri}", "/a%20b?x=1;y", "https://example.com/a%20b?x=1;y"},
		{"{path}/", "//example.net", "/example.net/"},
		{"{path}/", `/\example.net`, "/example.net/"},
		{"/{query}", "/?/example.net", "/example.net"},
		{"/{header.To}", "/", "/a%09%5Cb"},
		{"/new{uri}", "/%0d%0aSet-Cookie:a=b", "/new/%0d%0aSet-Cookie:a=b"},
		{"//cdn.example.com{uri}", "/a", "//cdn.example.com/a"},
	} {
		inMemory(t, row.to, func(r *rig) {
			r.site.Default = model.Actions{Redirect: &model.Redirect{To: model.Template(row.to), Status: 308}}
			got := r.get(row.target, "To: a\t\\b")
			r.check("response", fmt.Sprint(got.status, got.header["Location"]), "308 ["+row.want+"]")
		})
	}

	inMemory(t, "canonical, behind a proxy that ends TLS", func(r *rig) {
		r.site.Canonical = "https://example.com"
		r.config.TrustedProxies = networks("203.0.113.7/32")
		r.addServer(saying("ok"))
		r.check("Location", r.get("/a?b").header.Get("Location"), "https://example.com/a?b")
		r.check("no loop", r.get("/a?b", "X-Forwarded-Proto: https").body, "ok")
	})
}

func TestAnswersAndErrorPages(t *testing.T) {
	inMemory(t, "all", func(r *rig) {
		r.site.Default.ErrorPages = []model.ErrorPage{
			{Statuses: []int{403, 404}, File: r.file("own.html", "own")},
			{Statuses: []int{500}, File: r.file("any.html", "any"), Intercept: true},
		}

		r.site.Rules = []model.Rule{
			{When: onPath("/text"), Actions: model.Actions{Answer: &model.Answer{Status: 200, Text: "{}", ContentType: "application/json"}}},
			{When: onPath("/file"), Actions: model.Actions{Answer: &model.Answer{Status: 503, File: r.file("soon.html", "soon")}}},
			{When: onPath("/empty"), Actions: model.Actions{Answer: &model.Answer{Status: 204}}},
			{When: onPath("/denied"), Guards: model.Guards{Deny: networks("0.0.0.0/0")}},
		}

		r.addServer(func(w http.ResponseWriter, q *http.Request) {
			http.Error(w, "server", map[string]int{"/404": 404, "/500": 500}[q.URL.Path])
		})

		for path, want := range map[string]string{
			"/text": "200 application/json {}", "/file": "503 text/html soon", "/empty": "204  ",
			"/denied": "403 text/html own", "/404": "404 text/plain server\n", "/500": "500 text/html any",
		} {
			got := r.get(path)
			r.must(got.err)
			r.check(path, fmt.Sprint(got.status, " ", strings.TrimSuffix(got.header.Get("Content-Type"), "; charset=utf-8"), " ", got.body), want)
		}
	})
}

func TestPrepareRefusesBadFiles(t *testing.T) {
	r := newRig(t, false)
	folder := t.TempDir()
	text := r.file("ca.pem", "text")
	for want, pool := range map[string]model.Pool{
		"pool web: read page: open " + folder + "/x: no such file or directory":         {SorryPage: folder + "/x"},
		"pool web: read page: " + folder + ": expected a regular file of at most 4 MiB": {SorryPage: folder},
		"pool web: " + text + ": expected certificates in PEM format":                   {TLS: &model.ServerTLS{CAFile: text}},
	} {
		*r.pool = pool
		r.pool.Name = "web"
		r.pool.At.File = "f"
		r.pool.At.Line = 7
		_, err := New(Options{}).Prepare(&r.config)
		r.check("error", fmt.Sprint(err), "f:7: "+want)
	}
}

func TestPagesKeepTheirEncoding(t *testing.T) {
	inMemory(t, "all", func(r *rig) {
		gbk := r.file("gbk.html", "<meta charset=gbk>\xc4\xe3")
		r.site.Default = model.Actions{Files: &model.Files{Root: filepath.Dir(gbk)}}

		r.site.Rules = []model.Rule{
			{When: onPath("/gbk"), Actions: model.Actions{Answer: &model.Answer{File: gbk}}},
			{When: onPath("/utf8"), Actions: model.Actions{Answer: &model.Answer{File: r.file("utf8.html", "你")}}},
		}

		for path, want := range map[string]string{"/gbk.html": "text/html", "/gbk": "text/html", "/utf8": "text/html; charset=utf-8"} {
			r.check(path, r.get(path).header.Get("Content-Type"), want)
		}
	})
}

func TestFileTypeIsNeverGuessed(t *testing.T) {
	for _, row := range []struct{ name, defaultType, want string }{
		{"4f2a", "", "application/octet-stream"},
		{"note.upload", "text/plain", "text/plain"},
		{"a.CSS", "text/plain", "text/css"},
		{"a.txt", "", plainText},
	} {
		inMemory(t, row.name, func(r *rig) {
			r.site.Default = model.Actions{Files: &model.Files{Root: filepath.Dir(r.file(row.name, "<html>")), DefaultType: row.defaultType}}
			r.check("type", r.get("/"+row.name).header.Get("Content-Type"), row.want)
		})
	}
}

func TestIndexFileKeepsItsGuards(t *testing.T) {
	inMemory(t, "all", func(r *rig) {
		root := filepath.Dir(r.file("index.html", "staff"))
		r.must(os.WriteFile(root+"/a.gz", nil, 0o600))
		r.site.Default = model.Actions{Files: &model.Files{Root: root}, Cache: &model.Cache{TTL: time.Hour}, Compress: new(true)}
		r.site.Rules = []model.Rule{{
			When: onPath("/index.html"), Guards: model.Guards{Allow: networks("192.0.2.0/24"), Limit: &model.Limit{Requests: 2, Per: time.Hour}},
		}}
		r.from = "192.0.2.1:1"
		r.check("staff", []int{r.get("/index.html").status, r.get("/").status, r.get("/").status}, []int{200, 200, 429})
		r.from = "203.0.113.1:1"
		r.check("a visitor", []int{r.get("/").status, r.get("/", "If-None-Match: *").status}, []int{403, 403})
		r.check("a compressed twin", r.get("/a", "Accept-Encoding: gzip").status, 404)
		r.must(os.RemoveAll(root))
		r.check("without the root", r.get("/").status, 500)
	})
}

func TestFiles(t *testing.T) {
	inMemory(t, "all", func(r *rig) {
		root := r.TempDir()
		for _, name := range []string{"index.html", "a.css", "docs/index.html", "bare/x", ".git/config", ".env", ".well-known/a"} {
			r.must(os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o700))
			r.must(os.WriteFile(filepath.Join(root, name), []byte(name), 0o600))
		}

		r.must(os.Symlink(r.file("secret", "secret"), filepath.Join(root, "out")))
		r.must(syscall.Mkfifo(filepath.Join(root, "fifo"), 0o600))
		r.site.Default = model.Actions{Files: &model.Files{Root: root}}
		r.site.Rules = []model.Rule{{When: onPath("/app/*"), Actions: model.Actions{
			Files: &model.Files{Root: root, Fallback: "/index.html"}, ReplacePrefix: &model.Prefix{From: "/app/", To: "/"},
		}}}

		const missing = "404 Not Found\n"
		for path, want := range map[string]string{
			"/": "index.html", "/a.css": "a.css", "/docs/": "docs/index.html", "/docs?q": "/docs/?q", "//docs": "/docs/", "/../a.css": "a.css",
			"/.well-known/a": ".well-known/a", "/app/a.css": "a.css", "/app/route": "index.html",
			"/bare/": missing, "/.git/config": missing, "/%2eenv": missing, "/app/.env": missing, "/out": missing, "/fifo": missing, "/a.css/": missing,
		} {
			got := r.get(path)
			r.check(path, got.body+got.header.Get("Location"), want)
		}

		r.check("range", r.get("/a.css", "Range: bytes=2-").body, "css")
		r.check("unchanged", r.get("/a.css", "If-None-Match: "+r.get("/a.css").header.Get("Etag")).status, 304)
		r.check("POST", r.send(post).status, 405)
	})
}

func TestFileThatShrinksIsCutOff(t *testing.T) {
	inMemory(t, "with gzip", func(r *rig) {
		noise := make([]byte, 2<<20)
		rand.Read(noise)
		name := r.file("a.txt", string(noise))
		r.site.Default = model.Actions{Files: &model.Files{Root: filepath.Dir(name)}, Compress: new(true)}

		w := r.connect()
		w.send("GET /a.txt HTTP/1.1|Host: a|Accept-Encoding: gzip||")
		synctest.Wait()
		r.must(os.Truncate(name, 1<<20))
		r.check("the client's error", fmt.Sprint(w.reply("GET").err), "unexpected EOF")
		r.check("the record's error", fmt.Sprint((<-r.records).Err), errShortFile.Error())
	})
}
