package convert_test

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/convert/haproxy"
	"github.com/drover-lvs/drover/internal/proxy/convert/nginx"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/test/must"
)

func read(kind, file, text string) (*convert.Result, error) {
	if kind == "nginx" {
		return nginx.Import(file, text)
	}

	return haproxy.Import(file, text, func(name string) (string, bool) {
		value, ok := map[string]string{"PORT": "81"}[name]
		return value, ok
	})
}

// around puts lines into a file that proxies everything. They begin in line 2.
func around(kind, lines string) string {
	if kind == "nginx" {
		return "server { listen 80; location / { proxy_pass http://192.0.2.1; }\n" + lines + "\n}"
	}
	return "listen web\n" + lines + "\nmode http\nbind :80\nserver s 192.0.2.1:80\n"
}

// outcome returns the refused lines of a file, and which of three paths its result forbids.
func outcome(t *testing.T, kind, file, text string) (refused []int, forbidden string) {
	t.Helper()

	result, err := read(kind, file, text)
	must.NoError(t, err)

	for _, l := range result.Lines {
		if l.Outcome == convert.Refused {
			refused = append(refused, l.Line)
		}
	}

	printed, err := result.Text()
	must.NoError(t, err)
	c, _, _ := proxyconf.Parse("printed", printed)
	table, err := route.Compile(c)
	must.NoError(t, err)

	for _, path := range []string{"/", "/admin/x", "/x.php"} {
		m := table.Lookup(&route.Request{
			Listener: "0.0.0.0:80", Scheme: "http", Method: "GET", Host: "example.com", Path: path, Client: netip.MustParseAddrPort("203.0.113.7:1"),
		})
		if m.Forbidden || m.Actions.Answer != nil && m.Actions.Answer.Status == 403 {
			forbidden += " " + path
		}
	}

	return slices.Compact(refused), strings.TrimSpace(forbidden)
}

func TestRefusedGuardsFailClosed(t *testing.T) {
	const all, pass = "/ /admin/x /x.php", " proxy_pass http://192.0.2.2; }"
	for _, row := range []struct{ name, kind, lines, forbidden string }{
		{"basic auth", "nginx", "location /admin/ { auth_basic on;" + pass, "/admin/x"},
		{"basic auth that a location switches off", "nginx", "auth_basic x; location /admin/ { auth_basic off;" + pass, "/ /x.php"},
		{"client certificates", "nginx", "ssl_verify_client on;", all},
		{"client certificates before a return", "nginx", "ssl_verify_client on; location /admin/ { return 200 secret; }", all},
		{"unknown directive", "nginx", "location /admin/ { access_by_lua_file x;" + pass, "/admin/x"},
		{"missing include", "nginx", "location /admin/ { include allowed.conf;" + pass, "/admin/x"},
		{"missing folder of includes", "nginx", "include rules/*.conf;", all},
		{"unknown condition", "nginx", "location /admin/ { if ($bad) { return 403; }" + pass, "/admin/x"},
		{"malformed network", "nginx", "location /admin/ { allow 10.0.0.0/33;" + pass, "/admin/x"},
		{"limit without a zone", "nginx", "location /admin/ { limit_req zone=z;" + pass, "/admin/x"},
		{"client's address from X-Real-IP", "nginx", "set_real_ip_from 192.0.2.9;", all},
		{"trust of another block", "nginx", "location /x { set_real_ip_from 192.0.2.9; real_ip_header X-Forwarded-For;" + pass +
			"\nlocation /admin/ { deny 192.0.2.7;" + pass, "/admin/x"},
		{"recursion of another block", "nginx", "set_real_ip_from 0.0.0.0/0; real_ip_header X-Forwarded-For; location /x { real_ip_recursive on;" + pass +
			"\nlocation /admin/ { deny 192.0.2.7;" + pass, "/admin/x"},
		{"name that nginx tries later", "nginx", "}\nserver { server_name example.*; return 204; } server { server_name example.com.*; return 404;", all},
		{"no guard", "nginx", "sub_filter a b;", ""},
		{"auth", "haproxy", "http-request auth if { path_beg /admin/ } !{ http_auth(users) }", "/admin/x"},
		{"unknown fetch", "haproxy", "http-request deny if { path_end .php } { sc_http_req_rate(0) gt 9 }", "/x.php"},
		{"unknown fetch in unless", "haproxy", "http-request deny unless { ssl_c_used }", all},
		{"missing list", "haproxy", "tcp-request connection reject if { src -f bad.lst }", all},
		{"unknown backend", "haproxy", "use_backend %[lua.x] if { path_beg /admin }", "/admin/x"},
		{"old deny", "haproxy", "reqideny ^User-Agent:.bad", all},
		{"unset variable", "haproxy", `http-request deny unless { src "$OFFICE" }`, all},
		{"changed before it is tested", "haproxy", "http-request set-header X-A 1\nhttp-request deny if { hdr(x-a) 1 }", all},
		{"balancer's address", "haproxy", "bind :80 accept-proxy\ntcp-request connection reject unless { src 203.0.113.7 }", all},
		{"copy of a path that changes", "haproxy", "http-request set-header X-A %[path]\nhttp-request set-path /a", ""},
		{"no guard", "haproxy", "balance rdp-cookie", ""},
	} {
		t.Run(row.kind+"/"+row.name, func(t *testing.T) {
			want := []int{2 + strings.Count(row.lines, "\n")} // the last line
			refused, forbidden := outcome(t, row.kind, "/nowhere/file", around(row.kind, row.lines))
			if diff := cmp.Diff(fmt.Sprint(want, row.forbidden), fmt.Sprint(refused, forbidden)); diff != "" {
				t.Errorf("refused lines and forbidden paths (-want +got):\n%s", diff)
			}
		})
	}
}

func TestRateLimits(t *testing.T) {
	const zone = "limit_req_zone $binary_remote_addr zone=z:1m rate=5r/m; "
	const own = "location /admin/ { limit_req zone=z burst=2 nodelay; proxy_pass http://192.0.2.2; }"
	result, err := nginx.Import("/nowhere/file", zone+around("nginx", own))
	must.NoError(t, err)
	if text, err := result.Text(); !result.Whole() || !strings.Contains(text, "limit 5/min burst 3") {
		t.Errorf("want a whole result with the limit, got (error: %v)\n%s", err, text)
	}
}

func TestIncludes(t *testing.T) {
	folder := t.TempDir()
	for name, text := range map[string]string{"office.conf": "allow 192.0.2.0/24; deny all;", "loop.conf": "include loop.conf;"} {
		must.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600))
	}

	text := around("nginx", "include mime.types; location /admin/ { include off*.conf; include proxy_params; proxy_pass http://192.0.2.2; }")
	refused, forbidden := outcome(t, "nginx", folder+"/sites-enabled/site", text)
	if refused != nil || forbidden != "/admin/x" {
		t.Errorf("refused lines %v and forbade %q, want none and /admin/x", refused, forbidden)
	}

	_, err := nginx.Import(folder+"/nginx.conf", "include loop.conf;")
	if err == nil || !strings.Contains(err.Error(), "nested more than") {
		t.Errorf("a file that includes itself: %v", err)
	}
}

func TestOldWordsAndChecks(t *testing.T) {
	result, err := read("haproxy", "/nowhere/file", `listen web :$PORT
mode http
contimeout 3000
reqadd X-Env:\ old
reqrep ^([^\ :]*)\ /app/(.*) \1\ /\2
cookie SRV insert indirect
option httpchk GET /up HTTP/1.1\r\nHost:\ www.example.com
server a 192.0.2.1 check inter 5s fall 2 cookie a weight 3
`)
	if err != nil || !result.Whole() {
		t.Fatal(err, result)
	}

	text, err := result.Text()
	for _, want := range []string{
		"listen 0.0.0.0:81", "connect_timeout 3s", "add_request_header X-Env old", "replace_prefix /app/ /", "persistence_cookie SRV",
		"real_server 192.0.2.1 81", "weight 3", "path /up", "status_code 200-399", "virtualhost www.example.com", "delay_loop 5",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q (error: %v) in\n%s", want, err, text)
		}
	}
}

func TestMeaningThatIsEasyToLose(t *testing.T) {
	const check = "option httpchk\nserver t 192.0.2.2:80 check port 443 check-ssl"
	const stats = "maxconn 500\ntimeout client 40s\nmode http\nbind :81\nserver s 192.0.2.1:80\nlisten stats\nmode http\nbind :82\nstats enable\n" +
		"maxconn 2\ntimeout client 1s\nlisten more\nmaxconn 100"
	for _, row := range []struct{ kind, lines, want, not string }{
		{"nginx", `root /www; location /a/ { } location /a/api { return 404; } location ~ /\. { deny all; }`, "files /www", ""},
		{"nginx", "large_client_header_buffers 2 64k;", "max_header 128K", ""},
		{
			"nginx", "}\nupstream api.example { server 192.0.2.2:443; }\nserver { listen 81; proxy_ssl_server_name on; location / { proxy_pass https://api.example; }",
			"name api.example", "",
		},
		{"nginx", "root /www; error_page 502 /e.html; location = /e.html { internal; }", "error_page 502 reroute /e.html", ""},
		{"nginx", "set_real_ip_from 192.0.2.9; real_ip_header X-Forwarded-For; deny 192.0.2.7;", "deny 192.0.2.7", "deny all"},
		{"haproxy", "http-request set-header X-A %[src]\nhttp-request set-header X-B %[hdr(x-a)]", `X-B "{client_ip}"`, "{header."},
		{"haproxy", "http-request del-header X-A\nhttp-request set-header X-B %[hdr(x-a)]", "remove_request_header X-B", "{header."},
		{"haproxy", "http-after-response set-header X-A 1\nredirect location /new", "header X-A 1", ""},
		{"haproxy", check, "SSL_GET", ""},
		{"haproxy", "default-server disabled\ndefault-server enabled", "real_server", "weight 0"},
		{"haproxy", stats, "max_connections 600", "idle_timeout 1s"},
	} {
		result, err := read(row.kind, "/nowhere/file", around(row.kind, row.lines))
		must.NoError(t, err)

		text, err := result.Text()
		if !result.Whole() || !strings.Contains(text, row.want) || row.not != "" && strings.Contains(text, row.not) {
			t.Errorf("%s\nwant a whole result with %q and without %q, got (whole: %v, error: %v)\n%s",
				row.lines, row.want, row.not, result.Whole(), err, text)
		}
	}
}

func TestVerifiedName(t *testing.T) {
	for options, want := range map[string]string{"ca-file /ca": "*", "ca-file /ca verifyhost a.example": "a.example", "verify none": ""} {
		result := must.Get(read("haproxy", "/nowhere/file", around("haproxy", "default-server ssl "+options)))
		if got := result.Config.Pools[0].TLS.Name; got != want || !result.Whole() {
			t.Errorf("%s: got the name %q and whole %t, want %q", options, got, result.Whole(), want)
		}
	}
}

func FuzzImport(f *testing.F) {
	for _, kind := range []string{"nginx", "haproxy"} {
		text, err := os.ReadFile("../../../test/convert/testdata/" + kind + ".conf")
		if err != nil {
			f.Fatal(err)
		}
		f.Add(kind == "nginx", string(text))
	}

	readsFiles := regexp.MustCompile(`include|-f|crt|errorfile`)
	f.Fuzz(func(t *testing.T, isNginx bool, text string) {
		kind := "haproxy"
		if isNginx {
			kind = "nginx"
		}
		if readsFiles.MatchString(strings.NewReplacer(`"`, "", `'`, "").Replace(text)) {
			return
		}

		result, err := read(kind, "/nowhere/file", text)
		if err != nil {
			return
		}

		for _, l := range result.Lines {
			if l.Outcome == "" || l.Outcome != convert.Translated && l.Reason == "" {
				t.Errorf("no outcome or no reason: %+v", *l)
			}
		}

		if _, err := result.Text(); err == nil {
			haproxy.Export(result.Config)
		}
	})
}

// FuzzGlobs checks that globs match at least what their expression matches, and no more if they are exact.
func FuzzGlobs(f *testing.F) {
	for _, expression := range []string{`\.(jpe?g|css)$`, `^/(a|b/|)$`, `/\.`, `^/a/[^/]x.+`, `^/\d+$`, `(?i)^/a`, `a^b`, `\*.*`, `\01`, `g\x02`} {
		for _, path := range []string{"/x.jpg", "/b/", "/.git", "/a/bxy", "/12", "/A", "/*"} {
			f.Add(expression, path)
		}
	}

	f.Fuzz(func(t *testing.T, expression, path string) {
		re, err := regexp.Compile(expression)
		if err != nil || !strings.HasPrefix(path, "/") || strings.ContainsFunc(path+expression, func(c rune) bool { return c < ' ' || c > '~' }) {
			return
		}

		globs, exact := convert.Globs(expression)
		condition, possible := convert.Path(false, globs...)

		got := possible && convert.MatchesPath([]model.Condition{condition}, path)
		want := re.MatchString(path)
		if got != want && (exact || want) {
			t.Errorf("%q on %q: %v, but the globs %q (exact: %v) say %v", expression, path, want, globs, exact, got)
		}
	})
}
