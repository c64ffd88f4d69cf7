package proxyconf

import (
	"strings"
	"testing"
)

func TestPoolRefusals(t *testing.T) {
	for lines, want := range map[string]string{
		"real_server unix:run/a":                                                `"unix:run/a": expected unix:/PATH`,
		"real_server /run/a":                                                    "expected unix:/PATH",
		"real_server unix:/a 80":                                                "expected unix:/PATH",
		`sorry_server "unix:/a\n"`:                                              "expected unix:/PATH",
		"real_server unix:/" + strings.Repeat("a", 107):                         "at most 107 bytes",
		"real_server unix:/" + strings.Repeat("a", 106):                         "",
		"real_server unix:80":                                                   "",
		"real_server unix:/a;;real_server unix://a":                             "already defined",
		"real_server unix:/a {;;PING_CHECK {;;};;}":                             "expected connect_ip and connect_port",
		"real_server unix:/a {;;PING_CHECK { connect_ip 192.0.2.1 };;}":         "",
		"real_server unix:/a {;;TCP_CHECK { connect_port 80 };;}":               "expected connect_ip and connect_port",
		"real_server unix:/a {;;TCP_CHECK { connect_ip 192.0.2.1 };;}":          "expected connect_ip and connect_port",
		"tls;;real_server unix:/a":                                              "expected a name in tls",
		"tls;;sorry_server unix:/a":                                             "expected a name in tls",
		"tls { name a.example };;real_server unix:/a":                           "",
		"tls { insecure };;real_server unix:/a":                                 "",
		"protocol fastcgi;;real_server a 9 {;;HTTP_GET {;;url { path / };;};;}": "the server speaks FastCGI",
		"};;pool php {;;protocol fastcgi;;real_server a 9 {;;HTTP_GET {;;connect_port 80;;url { path / };;};;}": "",
		"protocol http2;;reuse { max_requests 5 }":                                                              "does not work with protocol http2",
		"reuse":                    "expected off, or a block",
		"reuse 5s":                 "expected off, or a block",
		"reuse off { max_idle 1 }": "expected off, or a block",
		"real_server a 9 { check_request GET Accept }":   "expected a method, and optionally headers",
		`real_server a 9 { check_request GET "A b: c" }`: "expected a method, and optionally headers",
		"retry_when conect":                              "did you mean connect?",
		"retry_when never timeout":                       "expected never alone",
		"retry_methods PUT":                              "expected one of idempotent all",
		"passive_check off":                              "passive_check: expected",
		"passive_check { time 25h }":                     "expected at most 1d",
		"passive_check { status 200 }":                   "expected a status from 400",
	} {
		_, _, err := Parse("f", inPool(lines))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", lines, err, want)
		}
	}
}
