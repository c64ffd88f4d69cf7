package nginx

import (
	"strings"
	"testing"
)

// In each row, nginx can bring $v to the second location. An import that lost the value would store a private page, or
// open a guard.
func TestCarriedVariablesAreRefused(t *testing.T) {
	const (
		pass     = "proxy_pass http://192.0.2.1;"
		byCookie = "if ($cookie_a) { set $v 1; }"
		byPath   = "if ($uri ~ ^/a) { set $v 1; }"
		byOwn    = "if ($own) { set $v 1; }"
	)

	for _, row := range []struct{ name, first, second string }{
		{"index", "location /a { set $v 1; index index.php; }", byCookie},
		{"error page", "location /a { set $v 1; error_page 404 /b; }", byCookie},
		{"X-Accel-Redirect", "location /a { set $v 1; " + pass + " }", byCookie},
		{"two redirects", "location /a { set $v 1; try_files $uri /c; } location /c { try_files $uri /b; }", byCookie},
		{"rewrite in a named location", "set $v 0; location /a { set $v 1; try_files $uri @c; } location @c { rewrite ^ /b; }", ""},
		{"default only in an if", byCookie + " location /a { set $v 1; try_files $uri /b; }", ""},
		{"the server's script runs again", byPath + " location /a { try_files $uri /b; }", ""},
		{"the same if for another path", "set $v 0; location /a { " + byPath + " rewrite ^ /b; }", byPath},
		{"the location's script runs again", "", "if ($args) { set $v 1; } error_page 404 /b;"},
		{"the same if for another value", "location /a { set $own 1; " + byOwn + pass + " }", "set $own 0;" + byOwn},
	} {
		t.Run(row.name, func(t *testing.T) {
			got, refused := imported(t, "server { root /w; "+row.first+" location /b { "+row.second+" proxy_cache c; proxy_no_cache $v; "+pass+" } }")
			if !strings.Contains(refused, "proxy_no_cache: $v may keep a value") || strings.Contains(got, "cache") {
				t.Errorf("want a refused line and no cache in\n%s\n%s", got, refused)
			}
		})
	}
}

func TestCarriedVariableClosesTheServerScript(t *testing.T) {
	got, refused := imported(t, "server { root /w; if ($cookie_a) { set $v 1; } if ($v) { return 403; } location /a { set $v 1; try_files $uri /b; } }")
	if !strings.Contains(refused, "if: $v may keep a value") || !strings.Contains(got, "deny all") {
		t.Errorf("want a refused line and deny all in\n%s\n%s", got, refused)
	}
}
