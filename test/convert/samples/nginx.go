package samples

import "strings"

const (
	pass       = " location / { proxy_pass http://127.0.0.1:9001; }"
	nextServer = "} server { listen 8080; "
)

// Nginx returns the sample as a file for the http block. Its lines end a server.
func (s Sample) Nginx() string { return "server { listen 8080;" + pass + "\n" + s.Lines + "\n}\n" }

func inHTTP(lines string) string { return "} " + lines + " server { listen 8081;" }

// Nginx has the samples for nginx.
var Nginx = []Sample{
	{"quotes", `"location" '/a'{ 'deny' "all"; } if ($uri = "/b") { return 403; }`, Whole, "/a /b"},
	{"text after a quote", `deny "all"#;`, Invalid, "after the closing quote"},
	{"long word", "index " + strings.Repeat("x", 4096) + ";", Invalid, "at most 4095"},
	{"longest word", "index " + strings.Repeat("x", 4095) + ";", Whole, ""},
	{"long comment", strings.Repeat("#", 4096), Invalid, "a comment"},
	{"longest comment", strings.Repeat("#", 4095), Whole, ""},
	{"NUL", "index a\x00b;", Doubtful, "NUL"},
	{"upper case", "autoindex OFF; ssl_protocols tlsV1.2; set $Own 1; add_header A $OWN; if ( $URI = /a ) { return 403; }", Whole, "/a"},
	{"upper-case URL", "location /a { proxy_pass HTTP://APP; }" + inHTTP("upstream App { server 127.0.0.1:9001; }"), Whole, ""},
	{"no semicolon after allow", "allow 192.0.2.1\ndeny all;", Invalid, `conf:2: "allow": expected <network> and ;`},
	{"no semicolon after access_log off", "access_log off\ncombined;", Invalid, "expected off"},
	{"no semicolon after a log", "location /a { access_log log\ninternal; }", Invalid, "expected off"},
	{"no semicolon after resolver", "resolver 127.0.0.1\ndeny all;", Invalid, "expected ;"},
	{"no semicolon after include", "include a.inc\ndeny all;", Invalid, "expected <file>"},
	{"no semicolon before a block", "index a\nlocation /a { deny all; }", Invalid, "and ;"},
	{"no semicolon in a map", inHTTP("map $uri $m { /a 1\n/b 2; }"), Invalid, "a key, a value"},
	{"tables", inHTTP("map $host $m { hostnames; a 1; } geo $g { default 0; }") + "proxy_set_header A $m$g;", Whole, ""},
	{"map of a header", inHTTP("map $uri $http_a { default 1; }"), Refused, Paths},
	{"set of a header", "set $HTTP_a 1;", Refused, Paths},
	{"log formats", "access_log log combined;" + inHTTP("log_format a 1; log_format internal 1; access_log log internal;"), Whole, ""},
	{"no block", "location /a;", Invalid, "and {"},
	{"two paths", "location /a /b { deny all; }", Invalid, "<modifier>"},
	{"joined modifiers", "location =/a { deny all; } location ~*B { deny all; }", Whole, "/a /b"},
	{"joined ^~", "location ^~/a { deny all; }", Whole, "/a"},
	{"wrong block", "if ($uri = /a) { add_header A 1; return 403; }", Invalid, "can't stand"},
	{"right block", "location /a { if ($uri = /a) { add_header A 1; return 403; } }", Whole, "/a"},
	{"no parentheses", "if $uri = /a { return 403; }", Invalid, "parentheses"},
	{"bad value", "sendfile yes;", Invalid, "on|off"},
	{"unknown name of a family", "gzip_deny all;", Refused, Paths},
	{"setting twice", "auth_basic a; auth_basic off;", Invalid, "already"},
	{"root and alias", "location /a { root /a; alias /a; }", Invalid, "already"},
	{"location twice", "location ^~ / { deny all; }", Invalid, "already"},
	{"locations that may repeat", "location = / { deny all; } location ~ /a { deny all; } location ~ /a { }", Whole, "/ /a"},
	{"zone twice", inHTTP("limit_conn_zone $uri zone=a:1m; limit_req_zone $uri zone=a:2m rate=1r/s;"), Invalid, "already"},
	{"off twice", "proxy_redirect off; proxy_redirect off;", Invalid, "already"},
	{"listen twice", "listen *:8080;", Invalid, "already"},
	{"upstream twice", inHTTP("upstream a { server 127.0.0.1; } upstream A { server 127.0.0.1; }"), Invalid, "already"},
	{"empty upstream", inHTTP("upstream a { server 127.0.0.1 backup; }"), Invalid, "expected a server"},
	{"two defaults", "listen 8081 default; } server { listen 8081 default_server;", Invalid, "default server"},
	{"bad wildcard", nextServer + "server_name a*b;", Invalid, "expected names"},
	{"outside its parent", "location /a { location /b { } }", Invalid, "can't be inside"},
	{"inside an exact path", "location = /a { location ~ a { } }", Invalid, "can't be inside"},
	{"nested", "location /a { deny all; location /ab { } location ~ c { } }", Whole, "/a"},
	{"path in a regexp's URL", "location ~ a { return 403; proxy_pass http://127.0.0.1/; }", Invalid, "without a path"},
	{"hidden file", "include *.inc;", Whole, Paths},
	{"named hidden file", "include .*.inc; deny all;", Whole, ""},
	{"hidden folder and order", "include */rule;", Whole, Paths},
	{"negated set", "include [!b].inc;", Whole, Paths},
	{"class", "include [[:alpha:]].inc;", Refused, Paths},
	{"no match", "include *.none;", Whole, ""},
	{"no folder", "include none/*;", Refused, Paths},
	{"CR in a comment", "include comment;", Whole, Paths},
	{"unused lines", "location @x { set $v 1; deny all; allow ::1; if ($uri = /) { return 403; } proxy_pass http://$v; }", Whole, ""},
	{"unused network", "location @x { deny al; }", Refused, ""},
	{"unused directive", "location @x { denny all; }", Refused, ""},
	{"unused variable", "location @x { add_header A $none; }", Refused, ""},
	{"unused return", "location @x { return 301 $none; }", Refused, ""},
	{"unused if", "location @x { if (a) { } }", Refused, ""},
	{"unused regexp", "location x { location ~ ( { } }", Refused, ""},
	{"unused scheme", "location @x { proxy_pass htp://127.0.0.1; }", Refused, ""},
	{"unused port", "location @x { proxy_pass http://127.0.0.1:x; }", Refused, ""},
	{"method in lower case", "if ($request_method != get) { return 403; }", Whole, Paths},
	{"host in upper case", "if ($host != ONE.example) { return 403; }", Whole, Paths},
	{"method in any case", "if ($request_method !~* get) { return 403; }", Whole, ""},
	{"missing header", "if ($http_a ~ .*) { return 403; }", Whole, Paths},
	{"internal folder", "location /a/ { internal; proxy_pass http://127.0.0.1; } location /b/ { proxy_pass http://127.0.0.1; }", Whole, "/a"},
	{"closed folder", "location /a/ { include none; proxy_pass http://127.0.0.1; }", Refused, "/a"},
	{"final dot", "deny all;" + nextServer + "server_name one.example.;" + pass, Whole, Paths},
	{"regexp for all names", nextServer + `server_name ~^\w+; deny all;`, Refused, Paths},
	{"refused name", nextServer + "server_name $hostname; deny all;", Refused, Paths},
	{"refused listen", "} server { listen 127.0.0.1:8080; deny all;", Refused, Paths},
	{"refused listen on another port", "} server { listen 8081 proxy_protocol; listen 8080 quic; deny all;", Refused, ""},
}
