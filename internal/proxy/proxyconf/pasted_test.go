package proxyconf

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/test/must"
)

func TestPasted(t *testing.T) {
	for line, want := range map[string]string{
		`rewrite "/x/$1"`: `$1 stays as it is: write "{1}"`,
		`rewrite /x/\1`:   `\1 stays as it is: write "{1}"`,
		`path /a { redirect https://$host$request_uri }`: `$request_uri stays as it is: write "{original_uri}"`,
		`request_header A $http_x_real_ip`:               `write "{header.X-Real-Ip}"`,
		`request_header A $cookie_my_id`:                 `write "{cookie.my_id}"`,
		`request_header A %[src]`:                        `write "{client_ip}"`,
		`request_header A pa$word`:                       `the text after $ stays as it is`,
		`request_header A "\x24host"`:                    "",
		`request_header A "{header.user_agent}"`:         "write {header.User-Agent}",
		`path /a { status 200 text $1 }`:                 "",
		`auth_request /auth;`:                            "the ; at the end",
		`header A "b;"`:                                  "",

		`map a $uri { default 1 }`:                         `write "{clean_path}"`,
		`map a "{header.A}" { match ~*badbot 1 }`:          "not a regular expression",
		`map a "{header.User-Agent}" { regex ~*badbot 1 }`: `write "badbot", and add ignore_case`,
		`map a "{header.A}" { match BadBot 1; }`:           "the ; at the end",
		`map a "{header.A}" { regex (a) "{1}" }`:           "",

		`path /old/* { rewrite "/{1}" }`:                                           "{1} is always empty",
		`path_regex ^/(a) { rewrite "/{2}" }`:                                      "{2} is always empty",
		`path_regex ^/(a) { method GET { rewrite "/?a={1}" } }`:                    "",
		`rewrite "/{1}" | path_regex ^/(a) { header A b }`:                         "",
		`path_regex ^/(a) { reroute @b } | label b { header A "{1}" }`:             "",
		`path_regex ^/a\?b=1 { deny all }`:                                         "a path has no query",
		`cache { no_store "{response.x_no_cache}" }`:                               "write {response.X-No-Cache}",
		`when "{client_ip}" 192.0.2.0/24 { deny all }`:                             "match a network with source",
		`} | proxy { client_ip_header X-Real-IP`:                                   "no effect without trusted_proxies",
		`path /a { status 200 template "{path}" | header Content-Type text/html }`: "not escaped",
		`when_regex "{header.A}" (.*) { reroute @b } | label b { rewrite "/{1}" }`: "{1:raw} inserts",
		`cache { bypass "{response.A}" }`:                                          "only no_store can use it",

		`} | proxy { access_log - format json`:       `remove "format"`,
		`} | proxy { access_log - format "%h %s"`:    "the format has no variable",
		`} | proxy { access_log - format "{status}"`: "",

		`rewrite "/?team={header.A}"`:                                        "{header.A:raw} inserts it as 0.4.0 did",
		`rewrite "/?team={header.A:raw}&{query}"`:                            "",
		`try_files "/{header.A}" in /srv else /a`:                            "",
		`try_files /a in /srv else "/?q={path}"`:                             "{path:raw} inserts",
		`path /a { status 200 template '["{path}"]' type application/json }`: "{path:raw} inserts",
	} {
		_, findings, err := Parse("f", "drover { site * { status 204\n"+strings.ReplaceAll(line, "|", "\n")+"\n} }")
		if got := fmt.Sprint(findings); err != nil || !strings.Contains(got, want) || want == "" && len(findings) > 0 {
			t.Errorf("%s: got %s, want %q", line, got, want)
		}
	}
}

// A guard in another program's syntax gets a warning with the right spelling, and holds all the same.
func TestPastedGuards(t *testing.T) {
	for _, row := range []struct{ condition, path, warning string }{
		{`path_regex ^admin/`, "/admin/x", `write "^/admin/"`},
		{`path_regex ^(admin|staff)/`, "/staff/x", `write "^/(admin|staff)/"`},
		{`path_regex ~^/admin/`, "/admin/x", `write "^/admin/"`},
		{`path_regex ~*^/admin/`, "/ADMIN/x", "add ignore_case"},
		{`path_regex ~* ^/admin/`, "/ADMIN/x", `write "ignore_case"`},
		{`path_regex ~ ^/admin/`, "/admin/x", "remove it"},
		{`path_regex -i ^/admin/`, "/ADMIN/x", `write "ignore_case"`},
		{`path_regex ^/data/ [NC]`, "/DATA/x", `write "ignore_case"`},
		{`path_regex NOT ^/public/`, "/admin/x", `write "not"`},
		{`path_regex ^/admin/, ^/staff/`, "/admin/x", `write "^/admin/"`},
		{`path_regex ^/my%20files/`, "/my%20files/x", `write "^/my files/"`},
		{`path_regex (?i)^admin/`, "/admin/x", `write "(?i)^/admin/"`},
		{`path_regex /^\/admin/i`, "/ADMIN/x", "the outer slashes"},
		{`path_regex \.sql$;`, "/a.sql", "its last character"},
		{`when "{method}" "!=" POST`, "/", `write "not"`},
		{`when_regex "{method}" ^(get|put)$`, "/", "methods come in capitals"},
		{`when "{host}" Example.com`, "/", "host names in lower case"},
		{`when "${uri}" /admin/*`, "/admin/x", "the $ before a brace"},
		{`path_regex ~$`, "/backup~", ""},
		{`when "{method}" GET|POST`, "/", "only blanks between"},
		{`when "{method}" get`, "/", "methods come in capitals"},
		{`when "{method}" = GET`, "/", "remove it"},
		{`when "{path}" admin/*`, "/admin/x", "write /admin/*"},
		{`when "{header.User-Agent}" ~*badbot`, "/", "not a regular expression"},
		{`when_regex "{header.user_agent}" Bot`, "/", "write {header.User-Agent}"},
		{`when_regex "{cookie.key}" ~^secret`, "/", "a value of {cookie.key}: the ~ is part of the expression]"},
	} {
		t.Run(row.condition, func(t *testing.T) {
			c, findings, err := Parse("f", "drover { site * { status 204\n"+row.condition+" { deny all }\n} }")
			must.NoError(t, err)

			if got := fmt.Sprint(findings); !strings.Contains(got, row.warning) || row.warning == "" && len(findings) > 0 {
				t.Errorf("got %s, want %q", got, row.warning)
			}

			r := must.Get(route.ParseURL("example.com" + row.path))
			r.Listener = ":80"
			r.Client = netip.MustParseAddrPort("192.0.2.1:1")
			r.Header.Add("User-Agent", "BadBot")
			r.Header.Add("Cookie", "key=secret")

			if !must.Get(route.Compile(c)).Lookup(&r).Forbidden {
				t.Errorf("%s is open", row.path)
			}
		})
	}
}

// These expressions look for a tilde or a semicolon, so they get no second meaning. No quoted condition gets one.
func TestSignsThatAreMeant(t *testing.T) {
	for _, expression := range []string{`\s|;`, `~|\.bak$`, `\.php\d*;`, `/\w+;`, `~[a-z]+`, `~/`, `~root`, `^http`, `a,`} {
		c := model.Condition{On: model.Path, Regex: true, Patterns: []string{expression}}
		if meant, _ := route.Doubts(c); !slices.Equal(meant.Patterns, c.Patterns) {
			t.Errorf("%s also guards %q", expression, meant.Patterns)
		}
	}

	for _, c := range []model.Condition{
		{On: model.Path, Regex: true, Patterns: []string{"NOT", "^admin/", "~*a", "a%20b", "a$;"}},
		{On: model.Value, Name: "{path}", Patterns: []string{"admin", "~*a"}},
	} {
		if _, reasons := route.Doubts(route.QuoteCondition(c)); reasons != nil {
			t.Errorf("%q: got %q, want no doubt", c.Patterns, reasons)
		}
	}
}
