package forward

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
)

// useSite gives the rig's site these lines. ROOT stands for a folder with a few files.
func (r *rig) useSite(lines string) {
	r.Helper()

	root := r.TempDir()
	for name, content := range map[string]string{
		"a.html": "page a", "a b.txt": "blank", "dir/index.html": "index", "secret.html": "secret", "404.html": "lost",
		"503.http": "HTTP/1.0 502 Bad Gateway\nX-Raw: 1\nConnection: close\nContent-Length: 1\n\nraw page\n",
	} {
		r.must(os.MkdirAll(filepath.Dir(root+"/"+name), 0o700))
		r.must(os.WriteFile(root+"/"+name, []byte(content), 0o600))
	}

	lines = strings.NewReplacer("ROOT", root, "; ", "\n").Replace(lines)
	c, _, err := proxyconf.Parse("site", "drover { pool web { real_server 192.0.2.1 80 }\nsite * {\n"+lines+"\n} }")
	r.must(err)
	*r.site = c.Sites[0]
}

// addEcho adds a server that answers with what it got. The headers X-Status and X-Accel say how,
// unless the path has "ok".
func (r *rig) addEcho() {
	r.addServer(func(w http.ResponseWriter, q *http.Request) {
		body, _ := io.ReadAll(q.Body)
		status := http.StatusOK
		if !strings.Contains(q.URL.Path, "ok") {
			_, _ = fmt.Sscan(q.Header.Get("X-Status"), &status)
			w.Header()["X-Accel-Redirect"] = q.Header["X-Accel"]
			w.Header().Set("Set-Cookie", "a=1")
			w.Header().Set("Www-Authenticate", "Basic")
		}

		w.Header().Set("Content-Type", "text/html")
		w.WriteHeader(status)
		fmt.Fprint(w, strings.TrimSpace(fmt.Sprint(q.Method, " ", q.RequestURI, " ", string(body), q.Header.Get("X-Var"))))
	})
}

func TestRules(t *testing.T) {
	const (
		app     = `files ROOT; try_files "{path}" "{path}.html" "{path}/" else "/front?p={clean_path}"; path /front { pool web }; `
		regex   = `pool web; path_regex ignore_case "^/old(.*)" { rewrite "/new/{1}{query_suffix}" }; `
		accel   = `pool web; accel_redirect; label internal { files ROOT }; label next { pool web; rewrite /ok }; `
		mapping = `map tier "{query.t}" { match gold 1; match GOLD 2 ignore_case; regex "^v(\d+)" "v{1}"; match v1 never; network 192.0.2.0/24 net; default none }; ` +
			`status 200 template "{map.tier}"`
	)

	for _, c := range []struct {
		name, site, request, want string
		header                    string // NAME: VALUE that the response has
	}{
		{"a file is found", app, "GET /a.html", "200 page a", ""},
		{"a second name is found", app, "GET /a", "200 page a", ""},
		{"a name is decoded", app, "GET /a%20b.txt", "200 blank", ""},
		{"a folder is found", app, "GET /dir/", "200 index", ""},
		{"a folder lacks its slash", app, "GET /dir?q", "301 ", "Location: /dir/?q"},
		{"no name is found", app, "POST /a&b%20c%3F?x", "200 POST /front?p=/a%26b+c%3F body", ""},
		{"the default is 404", `files ROOT; try_files /none`, "GET /a.html", "404 404 Not Found", ""},
		{"a folder is no file", `files ROOT; try_files /dir else 410`, "GET /", "410 410 Gone", ""},
		{"a server gets the name", `pool web; try_files "{path}.html" in ROOT`, "GET /a?q", "200 GET /a.html?q", ""},
		{"a prefix is replaced first", `files ROOT; replace_prefix /x/ /; try_files "{path}.html"`, "GET /x/a", "200 page a", ""},
		{"the file's guard applies", app + `path /secret.html { deny all }`, "GET /secret", "403 403 Forbidden", ""},
		{"the target's guard applies", app + `path /fro* { deny all }`, "GET /none", "403 403 Forbidden", ""},
		{"a limit counts once", app + `limit 1/h`, "GET /none", "200 GET /front?p=/none", ""},
		{"a label comes first", `path * { reroute @app }; label app { pool web }`, "POST /a%2Fb?q", "200 POST /a%2Fb?q body", ""},
		{"a client has no label", `status 200 text none; label * { pool web }`, "GET /", "200 none", ""},
		{"a loop ends", `reroute "{path}x"; error_page 500 reroute /e`, "GET /", "500 500 Internal Server Error", ""},
		{"ten reroutes are allowed", `reroute "{path}x"; path /xxxxxxxxxx { pool web }`, "GET /", "200 GET /xxxxxxxxxx", ""},
		{"eleven are not", `reroute "{path}x"; path /xxxxxxxxxxx { pool web }`, "GET /", "500 500 Internal Server Error", ""},
		{"a reroute can't climb", `reroute "/dir/{query}"`, "GET /?%2e%2e/secret.html", "400 400 Bad Request", ""},

		{"a group is escaped again", regex, "GET /OLD%20%25%3F%0a?q", "200 GET /new/%20%25%3F%0A?q", ""},
		{"a group can't climb", regex, "GET /old../x", "400 400 Bad Request", ""},
		{"a raw group stays raw", `pool web; when_regex "{path}" "^/api(/.*)" { rewrite "{1}" }`, "GET /api/a%2Fb?q", "200 GET /a%2Fb", ""},
		{"a header can't end the line", `pool web; rewrite "/{header.X-A}"`, "GET /|X-A: a b#c", "200 GET /a%20b%23c", ""},
		{"the original URI stays", regex + `request_header X-Var "{original_uri} {uri} {protocol}"`, "GET /old?q", "200 GET /new/?q /old?q /new/?q HTTP/1.1", ""},
		{"a line break passes no guard", `pool web; path_regex "^/admin/.*x$" { deny all }`, "GET /admin/%0ax", "403 403 Forbidden", ""},
		{"a guard has all readings", `pool web; path_regex "^/admin" { deny all }`, "GET /x/..;/admin", "403 403 Forbidden", ""},
		{"so has one on the raw path", `pool web; when "{path}" /admin { deny all }`, "GET /%61dmin", "403 403 Forbidden", ""},
		{"an exclusive guard yields", `path /open* { pool web }; path * { deny all; exclusive }`, "GET /open", "200 GET /open", ""},
		{"but not to another reading", `path /open* { pool web }; path * { deny all; exclusive }`, "GET /open/..;/x", "403 403 Forbidden", ""},
		{"a value is tested", `status 404; when "{cookie.a}{user}" 1ann { pool web }`, "GET /|Cookie: a=1|Authorization: Basic YW5uOnB3", "200 GET /", ""},
		{"an empty value is absent", `status 204; when "{query.a}" { pool web }`, "GET /?a=", "204 ", ""},

		{"a map has a text", mapping, "GET /?T=gold", "200 1", ""},
		{"a map ignores case", mapping, "GET /?t=Gold", "200 2", ""},
		{"a map takes the first line", mapping, "GET /?t=v1", "200 v1", ""},
		{"a map has networks", mapping, "GET /?t=192.0.2.9", "200 net", ""},
		{"a map has a default", mapping, "GET /", "200 none", ""},
		{"HTML is escaped", `status 200 template "<b>{clean_path}" type text/html`, "GET /%3Ci%3E", "200 <b>/&lt;i&gt;", ""},
		{"no response", `close`, "GET /", "0 ", ""},
		{"a block inherits a rewrite for the server", `pool web; rewrite /ok for_server; path /a { header X-A "{path}" }`, "GET /a", "200 GET /ok", "X-A: /a"},
		{"a charset is added", `pool web; charset gbk`, "GET /", "200 GET /", "Content-Type: text/html; charset=gbk"},
		{"a response's header is a variable", `pool web; header X-A "{response.content-type} {server}"`, "GET /", "200 GET /", "X-A: text/html 198.51.100.1:80"},

		{"an error page is a file of the site", `files ROOT; error_page 404 405 reroute /404.html`, "GET /none|Range: bytes=0-0", "404 lost", "Cache-Control: "},
		{"it offers no ranges", `files ROOT; error_page 404 reroute /404.html`, "GET /none", "404 lost", "Accept-Ranges: "},
		{"an ordinary file does", `files ROOT`, "GET /a.html", "200 page a", "Accept-Ranges: bytes"},
		{
			"it forgets a rewrite for the server", `pool web; error_page 404 reroute /ok intercept; path /a { rewrite /b for_server }`,
			"GET /a|X-Status: 404", "404 GET /ok", "",
		},
		{"it is fetched by GET", `status 403; error_page 403 reroute /ok; path /ok { pool web }`, "POST /", "403 GET /ok", ""},
		{"a label keeps the body", `pool web; error_page 502 reroute @b as target intercept; label b { rewrite /ok }`, "POST /|X-Status: 502", "200 POST /ok body", "Set-Cookie: "},
		{"it gets another status", `files ROOT; error_page 404 reroute /a.html as 200`, "GET /none", "200 page a", ""},
		{"so does a file", `error_page 404 ROOT/a.html as 410`, "GET /", "410 page a", ""},
		{"a missing one is an error", `files ROOT; path /x { status 503 }; error_page 404 503 reroute /none`, "GET /x", "404 404 Not Found", "Retry-After: "},
		{"a server's error passes", `pool web; error_page 404 reroute /ok`, "GET /|X-Status: 404", "404 GET /", ""},
		{"the question for a password stays", `pool web; error_page 401 reroute /ok intercept`, "GET /|X-Status: 401", "401 GET /ok", "Www-Authenticate: Basic"},
		{"a fixed text is no error", `status 404 text mine; error_page 404 redirect /`, "GET /", "404 mine", ""},
		{"it redirects", `deny all; error_page 403 redirect "/login?to={clean_path}"`, "GET /a&b", "302 ", "Location: /login?to=/a%26b"},
		{"it is a whole response", `status 503; error_page 503 ROOT/503.http raw`, "GET /", "502 raw page", "X-Raw: 1"},
		{"a malformed request reaches no server", `error_page 400 reroute @app; label app { pool web }`, "GET /a#b", "400 400 Bad Request", ""},

		{"a server names a file", accel, "POST /|X-Accel: /a%20b.txt", "200 blank", "Content-Type: text/html"},
		{"its cookie stays", accel, "GET /|X-Accel: /a.html|Range: bytes=0-3", "206 page", "Set-Cookie: a=1"},
		{"a server names a label", accel, "POST /|X-Accel: @next", "200 POST /ok body", ""},
		{"a server names a bad path", accel, "GET /|X-Accel: /../a.html", "404 404 Not Found", ""},
		{"a server names its own label", `pool web; accel_redirect`, "GET /|X-Accel: @none", "500 500 Internal Server Error", ""},
		{
			"a later reroute is not the server's", `pool web; accel_redirect; path /x { reroute "/{query}" }`,
			"GET /|X-Accel: /x?%2e%2e/a", "400 400 Bad Request", "",
		},
		{
			"the file's block removes its cookie", `pool web; accel_redirect; label internal { files ROOT; remove_header Set-Cookie }`,
			"GET /|X-Accel: /a.html", "200 page a", "Set-Cookie: ",
		},
		{"only where that is allowed", `pool web`, "GET /|X-Accel: /a.html", "200 GET /", "X-Accel-Redirect: /a.html"},
	} {
		inMemory(t, c.name, func(r *rig) {
			r.addEcho()
			r.useSite(c.site)

			line, headers, _ := strings.Cut(c.request+"|Host: example.com", "|")
			body := "|"
			if strings.HasPrefix(line, "POST") {
				body = "Content-Length: 4||body"
			}

			got := r.send(line + " HTTP/1.1|" + headers + "|" + body)
			r.check("response", fmt.Sprint(got.status, " ", strings.TrimSpace(got.body)), c.want)
			if name, value, ok := strings.Cut(c.header, ": "); ok {
				r.check(name, got.header.Get(name), value)
			}

			record := <-r.records
			r.check("the record", fmt.Sprint(record.Request.Method, " ", record.Status), fmt.Sprint(strings.Fields(line)[0], " ", cmp.Or(got.status, statusClosed)))
		})
	}
}

func TestLimitsShareAZone(t *testing.T) {
	inMemory(t, "", func(r *rig) {
		r.useSite(`status 204; path /a { limit 1/h zone z }; path /b { limit 1/h zone z }; path /c { limit 1/h }`)
		r.check("statuses", []int{r.get("/a").status, r.get("/b").status, r.get("/c").status}, []int{204, 429, 204})
	})
}

func TestLimitAfterAReroute(t *testing.T) {
	for option, want := range map[string][]int{"": {204, 429, 429}, "once": {204, 204, 204}} {
		inMemory(t, option, func(r *rig) {
			r.useSite(`path /a { limit 9/s; reroute /b }; path /b { status 204; limit 1/h ` + option + ` }`)
			r.check("statuses", []int{r.get("/a").status, r.get("/a").status, r.get("/b").status}, want)
			r.check("the status without a reroute", r.get("/b").status, 429)
		})
	}
}

func TestMalformedRawPage(t *testing.T) {
	for text, want := range map[string]string{
		"<html>":                       `line 1: "<html>": expected a status line, such as HTTP/1.1 503 Service Unavailable`,
		"HTTP/1.1 100 X":               `line 1: "HTTP/1.1 100 X": expected a status line, such as HTTP/1.1 503 Service Unavailable`,
		"HTTP/1.1 503 X\nA: b\n<html>": `line 3: "<html>": expected a header, or an empty line before the body`,
		"HTTP/1.1 503 X\rbad\r":        `line 2: "bad": expected a header, or an empty line before the body`,
		"\ufeffHTTP/1.1 200 X\r\n\r\n": "<nil>",
	} {
		if _, err := parseResponse(text); fmt.Sprint(err) != want {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

func TestCookiesOfAnAnswerStayApart(t *testing.T) {
	inMemory(t, "", func(r *rig) {
		r.addServer(func(w http.ResponseWriter, _ *http.Request) { w.Header()["Set-Cookie"] = []string{"a=1", "b=2"} })
		r.useSite(`auth_request /auth; status 204; label internal { pool web }; add_header Set-Cookie "{auth.Set-Cookie}"; header X-A "<{auth.Set-Cookie}>"`)
		h := r.get("/").header
		r.check("headers", fmt.Sprint(h["Set-Cookie"], h["X-A"]), "[a=1 b=2] [<a=1>]")
	})
}
