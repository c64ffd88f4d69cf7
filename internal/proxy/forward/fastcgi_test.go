package forward

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/http1"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A scriptRun is a request that a FastCGI server has read.
type scriptRun struct {
	*wire
	params map[string]string
	body   string
}

func (s *scriptRun) record(kind byte, content string) {
	_, _ = s.Write(append([]byte{1, kind, 0, 1, byte(len(content) >> 8), byte(len(content)), 0, 0}, content...))
}

func (s *scriptRun) finish(output string) {
	s.record(6, output)
	s.record(3, string(make([]byte, 8)))
}

func (s *scriptRun) read() {
	var streams [8]bytes.Buffer
	for h := make([]byte, 8); h[1] != 5 || h[4]|h[5] != 0; {
		if _, err := io.ReadFull(s.in, h); err != nil {
			return
		}
		_, _ = io.CopyN(&streams[h[1]], s.in, int64(binary.BigEndian.Uint16(h[4:])))
	}

	pairs := &streams[4]
	length := func() int {
		if pairs.Bytes()[0] < 128 {
			return int(pairs.Next(1)[0])
		}
		return int(binary.BigEndian.Uint32(pairs.Next(4)) &^ (1 << 31))
	}

	for s.body = streams[5].String(); pairs.Len() > 0; {
		name, value := length(), length()
		s.params[string(pairs.Next(name))] = string(pairs.Next(value))
	}
}

// addPHP adds a FastCGI server.
func (r *rig) addPHP(serve func(*scriptRun)) {
	r.pool.Protocol = model.FCGI
	r.site.Default.FastCGI = &model.FastCGI{Root: "/remote"}

	r.addRawServer(func(w *wire) {
		s := &scriptRun{wire: w, params: map[string]string{}}
		s.read()
		serve(s)
	})
}

// echoing answers with some parameters.
func echoing(names ...string) func(*scriptRun) {
	return func(s *scriptRun) {
		var values []string
		for _, name := range names {
			values = append(values, s.params[name])
		}
		s.finish("\n" + strings.Join(values, "|"))
	}
}

func TestParams(t *testing.T) {
	inMemory(t, "all", func(r *rig) {
		runs := make(chan *scriptRun, 2)
		r.addPHP(func(s *scriptRun) {
			runs <- s
			s.finish("Status: 201\nA: b\n\nmade")
		})

		r.site.Hosts = []string{"example.com", "*"}
		r.config.TrustedProxies = networks("203.0.113.7/32")
		r.site.Default.FastCGI.Params = []model.Param{
			{Name: "PHP_VALUE", Value: "a=1\nb={method}"}, {Name: "REDIRECT_STATUS", NotEmpty: true}, {Name: "EMPTY"}, {Name: "HTTP_B", Value: "own"},
		}

		body := strings.Repeat("x", 100_000)
		got := r.send("POST /a%20b.php/c?d=%20 HTTP/1.1|Host: b.example:8|Transfer-Encoding: chunked|Content-Type: a/b|Cookie: a=1|Cookie: b=2|" +
			"A: 1|A: 2|B: client|Proxy: p|X_Forwarded_Proto: x|X-Forwarded-Proto: https|Authorization: Basic dTpw||186a0|" + body + "|0||")
		r.check("response", fmt.Sprint(got.status, got.header["A"], got.header["Status"], got.body), "201 [b] []made")

		run := <-runs
		r.check("body", run.body == body, true)

		r.check("parameters", run.params, map[string]string{
			"SCRIPT_FILENAME": "/remote/a b.php", "SCRIPT_NAME": "/a b.php", "PATH_INFO": "/c", "QUERY_STRING": "d=%20", "REQUEST_METHOD": "POST",
			"REQUEST_URI": "/a%20b.php/c?d=%20", "DOCUMENT_URI": "/a b.php/c", "DOCUMENT_ROOT": "/remote", "CONTENT_TYPE": "a/b", "CONTENT_LENGTH": "100000",
			"SERVER_PROTOCOL": "HTTP/1.1", "REQUEST_SCHEME": "https", "HTTPS": "on", "GATEWAY_INTERFACE": "CGI/1.1", "SERVER_SOFTWARE": "drover",
			"REMOTE_ADDR": "203.0.113.7", "REMOTE_PORT": "4000", "REMOTE_USER": "u", "SERVER_ADDR": "198.51.100.2", "SERVER_PORT": "80",
			"SERVER_NAME": "example.com", "PHP_VALUE": "a=1\nb=POST", "EMPTY": "",
			"HTTP_HOST": "b.example:8", "HTTP_CONTENT_TYPE": "a/b", "HTTP_CONTENT_LENGTH": "100000", "HTTP_COOKIE": "a=1; b=2", "HTTP_A": "1, 2", "HTTP_B": "own",
			"HTTP_AUTHORIZATION": "Basic dTpw", "HTTP_X_FORWARDED_FOR": "203.0.113.7", "HTTP_X_FORWARDED_PROTO": "https", "HTTP_X_FORWARDED_HOST": "b.example:8",
		})

		r.site.Hosts = []string{"*"}
		r.load()
		r.get("/a.php")
		run = <-runs

		_, hasInfo := run.params["PATH_INFO"]
		r.check("of a GET", fmt.Sprint(run.params["SERVER_NAME"], run.params["CONTENT_LENGTH"], run.params["HTTPS"], hasInfo), "example.comfalse")
		r.check("a header that no record holds", r.get("/a.php", "A: "+body[:31_000], "A: "+body[:31_000]).status, 431)
	})
}

func TestScriptFailures(t *testing.T) {
	for name, row := range map[string]struct {
		serve func(*scriptRun)
		want  string
	}{
		"dies":               {func(*scriptRun) {}, "502 502 Bad Gateway\n<nil>"},
		"hangs":              {func(*scriptRun) { time.Sleep(time.Hour) }, "504 504 Gateway Timeout\n<nil>"},
		"no headers":         {func(s *scriptRun) { s.finish("text") }, "502 502 Bad Gateway\n<nil>"},
		"dies in its body":   {func(s *scriptRun) { s.record(6, "\npart") }, "200 partunexpected EOF"},
		"hangs in its body":  {func(s *scriptRun) { s.record(6, "\npart"); time.Sleep(time.Hour) }, "200 partunexpected EOF"},
		"less than it means": {func(s *scriptRun) { s.finish("Content-Length: 9\n\npart") }, "200 partunexpected EOF"},
	} {
		inMemory(t, name, func(r *rig) {
			r.addPHP(row.serve)
			got := r.get("/a.php")
			r.check("response", fmt.Sprint(got.status, " ", got.body, got.err), row.want)
		})
	}

	for name, first := range map[string]func(*scriptRun){"dies": func(*scriptRun) {}, "is busy": func(s *scriptRun) { s.finish("Status: 503\n\n") }} {
		inMemory(t, "one of two "+name, func(r *rig) {
			r.addPHP(first)
			r.addPHP(echoing("SCRIPT_NAME"))
			r.pool.RetryOn = []int{503}
			r.check("responses", r.get("/a.php").body+r.get("/b.php").body, "/a.php/b.php")
		})
	}

	inMemory(t, "the client leaves", func(r *rig) {
		closed := make(chan time.Time, 1)
		r.addPHP(func(s *scriptRun) {
			_, _ = s.in.ReadByte()
			closed <- time.Now()
		})

		client := r.connect()
		client.send("GET /a.php HTTP/1.1|Host: a||")
		synctest.Wait()
		client.Close()

		left := time.Now()
		r.check("the script ends soon", (<-closed).Sub(left), http1.WatchAfter)
	})
}

func TestStderrIsLoggedWithinABound(t *testing.T) {
	inMemory(t, "all", func(r *rig) {
		r.addPHP(func(s *scriptRun) {
			s.record(7, s.params["HTTP_A"]+"\n")
			s.finish("\n")
		})

		r.load()
		var log strings.Builder
		r.handler.options.Log = slog.New(slog.NewTextHandler(&log, nil))
		r.get("/quiet.php")

		for range 101 {
			r.get("/a.php", "A: a notice")
		}

		synctest.Wait()
		r.check("lines", strings.Count(log.String(), ` path=/a.php server=198.51.100.1:80 text="a notice"`+"\n"), 100)
	})
}

// folderWith returns a folder whose files have their names as content.
func (r *rig) folderWith(names ...string) string {
	root := r.TempDir()
	for _, name := range names {
		r.must(os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o700))
		r.must(os.WriteFile(filepath.Join(root, name), []byte(name), 0o600))
	}
	return root
}

// expectPages compares the statuses and bodies, or the Locations, that some request lines get.
func (r *rig) expectPages(want map[string]string) {
	r.Helper()

	for line, want := range want {
		got := r.send(line + " HTTP/1.1|Host: a||")
		if got.status >= 300 {
			got.body = fmt.Sprint(got.status, got.header.Get("Location"))
		}
		r.check(line, got.body, want)
	}
}

func TestPHPInAFolder(t *testing.T) {
	site := func(r *rig) string {
		r.addPHP(echoing("REQUEST_METHOD", "SCRIPT_NAME", "PATH_INFO", "QUERY_STRING", "REQUEST_URI"))
		r.site.Rules = []model.Rule{{When: onPath("/staff/index.php"), Guards: model.Guards{Deny: networks("0.0.0.0/0")}}}
		return r.folderWith("index.php", "a.css", "admin/index.php", "staff/index.php", "uploads/a.jpg", "a.php.bak")
	}

	want := map[string]string{
		"GET /":            "GET|/index.php|||/",
		"POST /admin/?a":   "POST|/admin/index.php||a|/admin/?a",
		"POST /a/post?b":   "POST|/index.php||b|/a/post?b",
		"PUT /index.php/x": "PUT|/index.php|/x||/index.php/x",

		"GET /a.css": "a.css", "POST /a.css": "405", "GET /admin?a": "301/admin/?a", "GET /a.php.bak": "404",
		"GET /staff/": "403", "GET /staff/index.php/x": "403",
	}

	inMemory(t, "the short form", func(r *rig) {
		r.site.Default = model.Actions{Files: &model.Files{Root: site(r), PHP: "web", Fallback: "/index.php"}}
		r.expectPages(want)
	})

	inMemory(t, "as in nginx", func(r *rig) {
		r.site.Default = model.Actions{
			Files:    &model.Files{Root: site(r), Index: []string{"index.php"}, RerouteIndex: true},
			TryFiles: &model.TryFiles{Names: []model.Template{"{path}", "{path}/"}, Else: &model.Target{URI: "/index.php?{query}"}},
		}

		r.site.Rules = append([]model.Rule{{When: []model.Condition{{On: model.Path, Patterns: []string{"*.php", "*.php/*"}}}, Actions: model.Actions{
			Pool: "web", TryFiles: &model.TryFiles{Names: []model.Template{"{script_name}"}},
		}}}, r.site.Rules...)
		r.expectPages(want)
		r.expectPages(map[string]string{"GET /uploads/": "403", "GET /uploads/a.jpg/x.php": "404"})
	})

	inMemory(t, "all goes to the pool", func(r *rig) {
		root := site(r)
		r.site.Default.FastCGI.Root = root
		r.expectPages(map[string]string{"GET /uploads/a.jpg": "403", "GET /uploads/a.jpg/x.php": "404"})
		r.site.Default.FastCGI.Index = "index.php"
		r.load()
		r.expectPages(map[string]string{"GET /staff/": "403"})
	})

	inMemory(t, "a rule only looks for the script", func(r *rig) {
		root := site(r)
		r.site.Rules = []model.Rule{{When: onPath("*"), Actions: model.Actions{
			FastCGI: &model.FastCGI{Root: root}, TryFiles: &model.TryFiles{Names: []model.Template{"{script_name}"}}, Answer: &model.Answer{Text: "found"},
		}}}
		r.expectPages(map[string]string{"GET /index.php/x": "found", "GET /b.php/x": "404"})
	})

	inMemory(t, "DOCUMENT_URI", func(r *rig) {
		r.addPHP(echoing("DOCUMENT_URI"))
		r.site.Default = model.Actions{Files: &model.Files{Root: r.folderWith("index.php", "a.php"), PHP: "web"}}
		r.site.Rules = []model.Rule{{When: onPath("/a*"), Actions: model.Actions{Pool: "web", TryFiles: &model.TryFiles{Names: []model.Template{"{script_name}"}}}}}
		r.expectPages(map[string]string{"GET /": "/index.php", "GET /a.php/x": "/a.php"})
	})

	inMemory(t, "the real root", func(r *rig) {
		r.addPHP(echoing("A"))
		root := r.folderWith("1/a.php")
		r.must(os.Symlink("1", root+"/current"))
		r.site.Default.FastCGI = &model.FastCGI{Root: root + "/current", Params: []model.Param{{Name: "A", Value: "{real_root}"}}}
		r.expectPages(map[string]string{"GET /a.php": root + "/1"})
	})

	inMemory(t, "cached pages of one script", func(r *rig) {
		root := site(r)
		r.config.CacheSize = 1 << 20
		r.site.Default = model.Actions{Files: &model.Files{Root: root, PHP: "web", Fallback: "/index.php"}, Cache: &model.Cache{TTL: time.Hour}}
		r.site.Rules = []model.Rule{{When: onPath("/r/*"), Actions: model.Actions{Reroute: &model.Target{URI: "/index.php"}}}}
		r.expectPages(map[string]string{
			"GET /a": "GET|/index.php|||/a", "GET /b": "GET|/index.php|||/b", "GET /r/a": "GET|/index.php|||/r/a", "GET /r/b": "GET|/index.php|||/r/b",
		})
	})
}

func TestFoldersWithoutIndex(t *testing.T) {
	inMemory(t, "no_index", func(r *rig) {
		r.site.Default = model.Actions{Files: &model.Files{Root: r.folderWith("a/x", "to/a/index.html"), NoIndex: "/to{uri}"}}
		r.expectPages(map[string]string{"GET /a/": "to/a/index.html", "GET /a": "301/a/", "POST /a/": "405"})
	})

	inMemory(t, "listing", func(r *rig) {
		r.site.Default = model.Actions{Files: &model.Files{Root: r.folderWith("<a>/b:<#>", "<a>/a/x", "<a>/.env", "<a>/x.php"), Listing: true}}
		const head = "<!DOCTYPE html>\n<title>Index of /&lt;a&gt;/</title>\n<h1>Index of /&lt;a&gt;/</h1>\n<pre><a href=\"../\">../</a>\n" +
			"<a href=\"./a/\">a/</a>\n<a href=\"./b:%3C%23%3E\">b:&lt;#&gt;</a>\n"
		r.expectPages(map[string]string{"GET /%3Ca%3E/": head + "<a href=\"./x.php\">x.php</a>\n</pre>\n"})
		r.pool.Protocol = model.FCGI
		r.site.Default.Files.PHP = "web"
		r.load()
		r.expectPages(map[string]string{"GET /%3Ca%3E/": head + "</pre>\n"})
	})
}
