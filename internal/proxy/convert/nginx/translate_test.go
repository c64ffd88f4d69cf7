package nginx

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/test/must"
)

// imported returns the result of a file on one line, and its refused lines.
func imported(t *testing.T, text string) (result, refused string) {
	t.Helper()

	r, err := Import("/nowhere/conf", text)
	must.NoError(t, err)
	result, err = r.Text()
	must.NoError(t, err)

	for _, l := range r.Lines {
		if l.Outcome == convert.Refused {
			refused += l.Keyword + ": " + l.Reason + "\n"
		}
	}

	return strings.Join(strings.Fields(result), " "), refused
}

func TestApplicationsImportWhole(t *testing.T) {
	files, err := filepath.Glob("../../../../test/convert/testdata/apps/*.conf")
	if err != nil || files == nil {
		t.Fatal("no files:", err)
	}

	for _, file := range files {
		text, err := os.ReadFile(file)
		must.NoError(t, err)
		if _, refused := imported(t, string(text)); refused != "" {
			t.Errorf("%s: %s", file, refused)
		}
	}
}

const zones = `map $request_method $r { GET $remote_addr; } limit_req_zone $r zone=r:1m rate=2r/s;
	map $request_method $w { GET ""; default $remote_addr; } limit_req_zone $w zone=w:1m rate=1r/s;
	map $request_method $p { PUT ""; default $remote_addr; } limit_req_zone $p zone=p:1m rate=1r/s;
	map $uri $u { /a $remote_addr; } limit_req_zone $u zone=u:1m rate=1r/s;
	limit_req_zone $remote_addr zone=all:1m rate=1r/s; limit_req_zone $host zone=host:1m rate=1r/s;`

func TestRefusals(t *testing.T) {
	for _, row := range []struct{ name, text, want string }{
		{"status page", "server { location / { stub_status; } }", "stub_status: "},
		{"HTTP/2 to a server", "server { location / { proxy_http_version 2; proxy_pass http://192.0.2.1; } }", "protocol http2"},
		{"unknown hash key", "upstream u { hash $pid; server 192.0.2.1; } server { location / { proxy_pass http://u; } }", "hash: "},
		{"hash in a stream", "stream { upstream u { hash $remote_port; server 192.0.2.1:1; } server { listen 1; proxy_pass u; } }", "hash: "},
		{"a name for each family", "server { listen 80; server_name a; } server { listen [::]:80; server_name a; }", "join the two"},
		{"a default for each family", "server { listen 80; server_name a; } server { listen [::]:80; }", "join the two"},
		{"a stream for one family", "http { server { } } stream { server { listen [::]:1; proxy_pass 192.0.2.1:1; } }", "both IPv4 and IPv6"},
		{"one block is recursive", "set_real_ip_from 192.0.2.0/24; real_ip_header X-Forwarded-For; server { real_ip_recursive on; } " +
			"server { server_name a; deny 192.0.2.1; }", "another block has real_ip_recursive"},
		{"map of a value before a rewrite", "map $v $m { /a 1; } server { set $v $uri; rewrite ^/a /b; if ($m) { return 403; } }", staleValue},
		{"an answer that is no header", "server { location /a { auth_request /b; auth_request_set $u $upstream_status; return 200 $u; } }", "$u"},
		{"limit by host", zones + "server { limit_req zone=host; }", "whose key"},
		{"limit by a path that moves", zones + "server { limit_req zone=u; location / { rewrite ^ /a break; } }", "whose key"},
		{"limit for all and for some", zones + "server { limit_req zone=all; limit_req zone=r; }", "count for two"},
		{"limits with other lines", zones + "server { limit_req zone=r; limit_req zone=p; }", "count for two"},
	} {
		if _, refused := imported(t, row.text); !strings.Contains(refused, row.want) {
			t.Errorf("%s: want %q in %q", row.name, row.want, refused)
		}
	}
}

func TestTranslations(t *testing.T) {
	const pass, two = " proxy_pass http://192.0.2.1; ", "upstream u { server 192.0.2.1 max_fails=2; server 192.0.2.2; } "
	const byOrigin = "if ($http_origin) { set $v 1; } add_header V $v;"
	in := func(lines string) string { return "server { root /w; location /a { " + lines + " } }" }
	for _, row := range []struct{ name, text, want string }{
		{"buffering", in(pass), "buffer_requests"},
		{"no reuse", in(pass), "reuse off"},
		{"long connect", in("proxy_connect_timeout 7200;" + pass), "connect_timeout 4294s"},
		{"passive health", two + in("proxy_pass http://u;"), "passive_check"},
		{"status against a server", two + in("proxy_next_upstream http_503; proxy_pass http://u;"), "status 503"},
		{"forwarding header", in("proxy_set_header X-Forwarded-Proto $http_x_forwarded_proto;" + pass), "{header.x-forwarded-proto:first}"},
		{"rewrite with a query", in("rewrite ^/a/(.+) /b?c=$1 last;"), `reroute "/b?c={1}{map.and_args}" @rewrite`},
		{"location after the server's rewrite", "server { rewrite ^ /a last; location /a {" + pass + "} }", "path /a* { pool"},
		{"two rewrites", in("rewrite ^/ab /ac; rewrite ^/ac /d;"), "label rewrite-1 { path /ac* { reroute"},
		{"set in an if", in(`set $v 0; if ($arg_a = 1) { set $v 2; } return 200 $v;`), `map v "{query.a}" { match 1 2 default 0 }`},
		{"geo", "geo $g { 192.0.2.0/24 a; 192.0.2.0/25 b; }" + in("return 200 $g;"), "192.0.2.0/25 b"},
		{"server from a map", "map $host $m { a 192.0.2.1; default 192.0.2.2; }" + in("proxy_pass http://$m;"), `when "{map.m}" 192.0.2.2`},
		{"alias with a group", `server { location ~ ^/a/(.+) { alias /w/b/$1; } }`, `rewrite "/{1}{query_suffix}"`},
		{"path as the last index", in("index a /b;"), `no_index "/b{query_suffix}"`},
		{"newline before a location's $", `server { location ~ ^/a$ { return 401; } }`, `path_regex "\\n" { deny all`},
		{"newline before an if's $", in(`if ($uri ~ b$) { return 401; }`), `path_regex "\\n" { deny all`},
		{"denied internal location", in("internal; deny all;" + pass), "pool 192.0.2.1"},
		{
			"denied location with its own pages", "server { root /w; error_page 403 = /i; location /b { error_page 404 /a; deny all; } }",
			"path /b* { status 403 } path /* { error_page 403",
		},
		{"nginx 1.29", "upstream u { server 192.0.2.1; keepalive 0; } server { http2 on; location / { proxy_pass http://u; } }", "reuse off"},
		{"IPv6 alone", "server { listen [::]:81; root /w; }", `when "{local_ip} {local_port}" "*.* 81" { deny all`},
		{"IPv4 beside a default for both", "server { listen 81; listen [::]:81; } server { listen 81; server_name a; root /w; }", `"*:* 81" { deny all`},
		{"both families in one line", "server { listen [::]:81 ipv6only=off; root /w; }", "listen 81 max_body 1M files"},
		{"last address of a list", "server { set_real_ip_from 192.0.2.0/24; real_ip_header X-Forwarded-For; }", "client_ip_header X-Forwarded-For"},
		{"relative root", "server { root w; }", "/usr/share/nginx/w"},
		{"empty_gif", in("empty_gif;"), `L\x01\x00;" type image/gif`},
		{"empty_gif refuses POST", in("empty_gif;"), "method not GET HEAD { path /a* { status 405"},
		{"hash of a parameter", "upstream u { hash $host$arg_a; server 192.0.2.1; }" + in("proxy_pass http://u;"), `hash_on template "{host}{query.a}"`},
		{"hash of a map", zones + "upstream u { hash $r; server 192.0.2.1; }" + in("fastcgi_pass u;"), `map r "{method}"`},
		{"limit for some", zones + in("limit_req zone=r;"), `when "{map.r}" { path /a* { limit 2/s burst 1 zone r`},
		{"limits that exclude each other", zones + in("limit_req zone=r; limit_req zone=w;"), `when "{map.w}" { path /a* { limit 1/s burst 1 zone w`},
		{"limit_except", in("limit_except GET { deny all; }" + pass), "method not GET HEAD { deny all"},
		{"satisfy any", in("satisfy any; allow 192.0.2.7; deny all; auth_basic a; auth_basic_user_file /u;"), "source 192.0.2.7"},
		{"answer of auth_request", in("auth_request /b; auth_request_set $u $upstream_http_u; proxy_set_header U $u;" + pass), "{auth.u}"},
		{"cache", in("proxy_cache c; proxy_cache_valid 1m; proxy_no_cache $arg_a;" + pass), `lifetime 1min 200 301 302 no_store "{query.a}"`},
		{
			"cache after a rewrite", "server { set $v $arg_a; rewrite ^/b /a; location / { proxy_cache c; proxy_no_cache $v;" + pass + "} }",
			`no_store "{query.a}" "{map.rewritten}"`,
		},
		{
			"map for the cache after a rewrite",
			"map $v $m { 1 1; } server { set $v $arg_a; rewrite ^/b /a; location / { proxy_cache c; proxy_no_cache $m;" + pass + "} }",
			`no_store "{map.m}" "{map.rewritten}"`,
		},
		{"map of the path after a rewrite", "map $uri $m { /c 1; } server { rewrite ^/b /a; location / { if ($m) { return 204; } } }", "status 204"},
		{"variable that is set again", "server { location /a { set $v 1; try_files $uri @b; } location @b { set $v 2; return 200 $v; } }", "text 2"},
		{"default in the server", "server { set $v 0; location /a { set $v 1;" + pass + "} location /b { return 200 $v; } }", "text 0"},
		{"the same if in two locations", "server { location /a { " + byOrigin + pass + "} location /b { " + byOrigin + pass + "} }", "add_header V"},
		{"variables of one script", `server { if ($uri ~ a) { set $v a; } if ($args) { set $v "${v}b"; } if ($v = ab) { return 204; } }`, "status 204"},
		{"default beside a test of the path", in("set $v 0; if ($uri ~ b) { set $v 1; } add_header V $v;" + pass), "add_header V"},
		{"its own variable after a rewrite", in("if ($cookie_a) { set $v 1; } if ($args) { set $v 2; } if ($v) { return 204; }"), "status 204"},
		{
			"the same if beside other lines",
			"server { location /a { set $a 1; " + byOrigin + pass + "} location /b { " + byOrigin + pass + "} }", "add_header V",
		},
		{
			"the same answer twice", in("auth_request /b; auth_request_set $u $upstream_http_u; auth_request_set $u $upstream_http_u; add_header U $u;"),
			"{auth.u}",
		},
		{"header that turns away", in(`if ($http_x_a ~* bad) { return 403; }`), "when_header ignore_case x-a *bad*"},
		{"header with an underscore", "underscores_in_headers on;" + in("return 200 $http_x_a;"), `default "{header.x_a:first}"`},
		{"header without an underscore", in("return 200 $http_x_a;"), `template "{header.x-a:first}"`},
		{"header of one word", "underscores_in_headers on;" + in("return 200 $http_a;"), `template "{header.a:first}"`},
		{"no retry budget", two + in("proxy_pass http://u;"), "retry_budget off"},
		{"error page for all answers", in("proxy_intercept_errors on; error_page 404 /b;" + pass), "intercept always"},
		{"no keep-alive", in("keepalive_timeout 0;" + pass), "client_keepalive off"},
		{"Cloudflare", "server { set_real_ip_from 192.0.2.0/24; real_ip_header CF-Connecting-IP; }", "client_ip_header CF-Connecting-IP"},
		{"no delay", zones + in("limit_req zone=r burst=5 nodelay;"), "burst 6 zone r once"},
		{"delay", zones + in("limit_req zone=r burst=5 delay=2;"), "burst 3 queue 3"},
		{
			"limit_conn of a server", "limit_conn_zone $remote_addr zone=c:1m; limit_conn c 1; server { limit_conn c 9; }",
			"max_client_requests 9 zone c",
		},
		{"inherited limit_conn", "limit_conn_zone $remote_addr zone=c:1m; limit_conn c 1; server { }", "max_client_requests 1 zone c"},
		{"longest timeout", "client_header_timeout 5m; server { client_header_timeout 1s; }", "header_timeout 5min"},
		{"expires from a map", "map $uri $e { /a 1m; }" + in("expires $e;"), "max-age=60"},
		{"log format", "log_format f '$status $pid'; access_log /dev/stdout f;" + in(""), `access_log - format "{status} -"`},
		{
			"stream", "stream { map $ssl_preread_server_name $m { a.example 192.0.2.1:1; default 192.0.2.2:1; } " +
				"server { listen 443; listen 444; ssl_preread on; proxy_pass $m; } }", "host a.example { pool 192.0.2.1-1",
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got, refused := imported(t, row.text); refused != "" || !strings.Contains(got, row.want) {
				t.Errorf("want %s in\n%s\n%s", row.want, got, refused)
			}
		})
	}
}

func TestDoubtfulLinesClose(t *testing.T) {
	for name, lines := range map[string]string{
		"TLS 1.3 alone":              "ssl_protocols TLSv1.3;",
		"repeated slashes":           "merge_slashes off;",
		"repeated anchor":            "location ~ ^?/a { }",
		"lookbehind":                 "location ~ ^/a(?<!b) { }",
		"value before a rewrite":     "set $v $uri; rewrite ^/a /b; location / { if ($v = /a) { return 403; } }",
		"value for a label":          "set $v 0; location /a { set $v 1; try_files $uri @b; } location @b { if ($v) { return 403; } }",
		"value for a rewrite":        "set $v 0; location /a { set $v 1; rewrite ^ /b; } location /b { if ($v) { return 403; } }",
		"value for a path":           "location /a { set $v 1; try_files $uri /b; } location /b { if ($args) { set $v 1; } if ($v) { return 403; } }",
		"value for a download":       "set $v 0; location /a { set $v 1; proxy_pass http://a; } location @b { if ($v) { return 403; } }",
		"two headers for clients":    "real_ip_header X-Forwarded-For; location /a { real_ip_header CF-Connecting-IP; }",
		"answer to another question": "location /a { auth_request /b; auth_request_set $v $upstream_http_v; } location @b { auth_request /c; return 200 $v; }",
		"variable from a file":       "if (-f /w/a) { set $v 1; }",
		"host from the client":       "location / { proxy_pass http://$host; }",
	} {
		got, refused := imported(t, "server { root /w; "+lines+" }")
		if refused == "" || !strings.Contains(got, "deny all") {
			t.Errorf("%s: want a refused line and deny all in\n%s", name, got)
		}
	}
}

func TestLookahead(t *testing.T) {
	for _, row := range []struct{ expression, matching, others string }{
		{`/\.(?!well-known).*`, "/.git /.well /. /.well-known/.git", "/a /.well-known/a"},
		{`^/(?!index|remote)`, "/ /a/index", "/index.php /remote"},
		{`^/((?!api).*)$`, "/a", "/api/a"},
		{`\.php(?=/|$)`, "/a.php /a.php/b", "/a.phps"},
	} {
		p, err := readPattern(row.expression, false)
		must.NoError(t, err)

		for path := range strings.FieldsSeq(row.matching + " " + row.others) {
			got := regexp.MustCompile(p.text).MatchString(path) &&
				(p.except == "" || !regexp.MustCompile(p.except).MatchString(path))
			if want := strings.Contains(" "+row.matching+" ", " "+path+" "); got != want {
				t.Errorf("%s on %s: got %v", row.expression, path, got)
			}
		}
	}
}

func TestWhatImportsLeaveOut(t *testing.T) {
	for _, row := range []struct{ name, text, unwanted string }{
		{"a rule for a server with both families", "server { listen 81; listen [::]:81; root /w; }", "{local_ip}"},
		{"a refusal for other names in each family", "server { listen 81; server_name a; } server { listen [::]:81; server_name b; }", "join the two"},
		{"locations after the server's return", "server { return 204; location /a { proxy_pass http://192.0.2.1; } }", "pool"},
		{
			"a status against a server, without a retry",
			"upstream u { server 192.0.2.1; server 192.0.2.2; } " +
				"server { proxy_next_upstream http_503; proxy_next_upstream_tries 1; location / { proxy_pass http://u; } }",
			"status 503",
		},
	} {
		if got, refused := imported(t, row.text); strings.Contains(got+refused, row.unwanted) {
			t.Errorf("%s:\n%s\n%s", row.name, got, refused)
		}
	}
}
