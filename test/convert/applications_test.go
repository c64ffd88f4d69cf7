package convert

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/tier"
)

func TestApplications(t *testing.T) { compareApplications(t, 1, 1) }

func TestSlowApplications(t *testing.T) {
	tier.Slow(t)
	compareApplications(t, chosenSeed(), *seeds)
}

// compareApplications compares files with rewrites, local files, scripts, error pages and passwords.
func compareApplications(t *testing.T, first, count uint64) {
	root := newRoot(t)
	trials := map[string]trial{}
	for seed := first; seed < first+count; seed++ {
		r := rand.New(rand.NewPCG(seed, 3))
		trials[fmt.Sprint("nginx/", seed)] = trial{"nginx", strings.ReplaceAll(nginxApplication(r), "/WWW", root), randomTour(r, true)}
		trials[fmt.Sprint("haproxy/", seed)] = trial{"haproxy", strings.ReplaceAll(haproxyApplication(r), "/WWW", root), randomTour(r, false)}
		trials[fmt.Sprint("tcp/", seed)] = trial{"haproxy", haproxyTCP(r), hellos{"", "one.example", "ONE.example", "www.one.example", "two.example"}}
	}

	runTrials(t, trials)
}

// randomTour returns requests. Only nginx decodes a path before it matches it, as Drover does.
func randomTour(r *rand.Rand, decodes bool) (requests tour) {
	names := []string{"/", "/", "/x", "/x", "/x.css", "/x.php", "/x.php/more", "/index.php", "/missing", "/missing.php", "/moved"}
	if decodes {
		names = append(names, "", "/a%20b", "/%78", "/x%3Fy", "/x%25y", "/x+y", "/%C3%A4", "//x")
	}

	for range 60 {
		q := request{
			From: "127.0.0.2", Method: pick(r, "GET", "GET", "GET", "POST"), Host: "one.example",
			Header: pick(r, "", "X-B: 1", "X-B: 2", "X-B: 2", "Authorization: Basic YW5uOnNlY3JldA==", "Authorization: Basic YW5uOm90aGVy"),
			URI:    pick(r, "", "", "/a", "/a", "/b", "/b", "/old", "/inner") + pick(r, names...) + pick(r, "", "", "?q=1", "?q=a%26b&r"),
		}
		if !strings.HasPrefix(q.URI, "/") {
			q.URI = "/" + q.URI
		}
		if q.Method == "POST" {
			q.Body = 100
		}

		requests = append(requests, q)
	}

	return requests
}

const toServer = "proxy_pass http://127.0.0.1:9001;"

func nginxRewrite(r *rand.Rand, flags ...string) string {
	return fmt.Sprint("rewrite ", pick(r, `^/old/(.*)$ /a/$1`, `^/(a|old)/(.+)$ /b/$2?from=$1`, `^/b/(\w+)$ /x.php?name=$1?`, `\.css$ /inner/x`, `^/(?:a|b)(/.*) $1`),
		pick(r, flags...), ";")
}

func nginxErrorPage(r *rand.Rand) string {
	return "error_page " + pick(r, "404", "404", "403 404", "401 405") + pick(r, " /error.html", " =200 /error.html", " = /index.php", " = @back", " @back",
		" /inner/x", " https://other.example/", " =301 https://other.example/", " /missing.html") + ";"
}

func nginxGuards(r *rand.Rand, n int) string {
	return some(r, n, "auth_basic staff; auth_basic_user_file /WWW/users;", "auth_request /auth;", nginxErrorPage(r), nginxErrorPage(r),
		"add_header X-Out "+pick(r, "$kind", "$uri", "$arg_q", "$args")+";")
}

func nginxContent(r *rand.Rand) string {
	tryFiles := "try_files " + pick(r, "$uri", "$uri $uri/", "$uri $uri.html", "/b$uri $uri", "$uri/index.html $uri") +
		pick(r, " =404;", " /index.php?$args;", " /index.php$is_args$args;", " @back;", " /index.html;", " /index.php$uri;")
	return nginxGuards(r, 10) + some(r, 4, nginxRewrite(r, " last", " break", " redirect", " permanent", "")) +
		pick(r, "", "", tryFiles, tryFiles, tryFiles, toServer, toServer+" proxy_intercept_errors on;", toServer+" proxy_set_header X-A $kind;")
}

func nginxScript(r *rand.Rand) string {
	const split = `fastcgi_split_path_info ^(.+?\.php)(/.*)$; `
	return pick(r, "", "try_files $uri =404; ", split+"fastcgi_param PATH_INFO $fastcgi_path_info; ",
		split+"try_files $fastcgi_script_name =404; set $info $fastcgi_path_info; fastcgi_param PATH_INFO $info; fastcgi_index index.php; ") +
		some(r, 5, "fastcgi_intercept_errors on;", "fastcgi_param KIND $kind if_not_empty;") + "include /etc/nginx/fastcgi.conf; fastcgi_pass 127.0.0.1:9005;"
}

func nginxApplication(r *rand.Rand) string {
	location := func(head, lines string) string { return "location " + head + " {" + oneLine(lines) + " }" }
	return pick(r, `map $uri $kind { default other; /a/x exact; ~^/b/(\w+) b-$1; ~*\.CSS$ style; }`, `map $http_x_b $kind { "" none; 2 two; }`, `map $arg_q $kind { default $request_method; 1 ""; }`) +
		"\nserver {\nlisten " + front + "; server_name one.example; root /WWW; proxy_set_header Host $host;\n" + nginxGuards(r, 8) +
		some(r, 2, "index "+pick(r, "index.php;", "index.php index.html;", "index.html /index.php;")) + some(r, 5, nginxRewrite(r, " last", " redirect", "")) +
		location("/", nginxContent(r)) + "\n" + some(r, 3,
		location(pick(r, "/a/", "^~ /a/"), nginxContent(r)), location("/b", nginxContent(r)), location("= /a/x", nginxContent(r)),
		location("/old/", pick(r, "alias /WWW/a/;", "proxy_pass http://127.0.0.1:9002/new/;")),
		location(`~ ^/(a|b)/(\w+)$`, pick(r, "return 302 /$2/$1;", "proxy_pass http://127.0.0.1:9002/$2/$1$is_args$args;", "try_files /$2 /$1/index.html =404;")),
		location(`~* ^/OLD/(?<rest>.*)\.css$`, "return 200 $rest;"), location("/inner/", "internal;")) +
		some(r, 1, location(pick(r, `~ \.php$`, `~ \.php(/|$)`, `~ [^/]\.php(/|$)`), nginxScript(r))) +
		location("@back", some(r, 3, "rewrite ^ /back$uri break;")+"proxy_pass http://127.0.0.1:9003;") + "\n" +
		location("= /auth", `internal; proxy_pass http://127.0.0.1:9004; proxy_pass_request_body off; proxy_set_header Content-Length "";`) + "\n}\n"
}

func haproxyApplication(r *rand.Rand) string {
	when := func() string {
		return pick(r, " if ", " if ", " unless ") + pick(r, `{ path_reg ^/(a|b)/[a-z]+$ }`, `{ path_reg -i \.(CSS|PHP)(/|$) }`, `{ hdr_reg(x-b) ^[2-9]\d*$ }`,
			`{ url_reg q=\d }`, `{ path_beg /b/ }`, `{ query -m reg ^q=a }`, "METH_POST")
	}

	rules := func(n int) string {
		return some(r, n, "http-request deny"+when(), "http-request auth realm staff"+pick(r, " unless { http_auth(staff) }", " if { path_beg /a/ } !{ http_auth(staff) }"),
			"http-request set-header X-A %[src]"+pick(r, "", when()),
			"http-request redirect location /new%[path]"+when(), "errorfile "+pick(r, "403", "503")+" /WWW/page.http")
	}

	rewrite := func() string { // the import refuses a rule that reads a changed path, so this one comes last
		return some(r, 2, "http-request "+pick(r, `replace-path ^/old/(.*) /a/\1`, `replace-path /(a|b)/(.*) /\2/\1`, `replace-path (.*) /b\1`, "set-path /a%[path]")+pick(r, "", when()))
	}
	return "userlist staff\nuser ann insecure-password secret\ndefaults\nmode http\nfrontend web\nbind " + front + "\n" + rules(4) +
		some(r, 2, "use_backend b2"+when(), "use_backend empty"+when()) + "default_backend b1\nbackend empty\n" +
		"backend b1\n" + rules(8) + rewrite() + "server s 127.0.0.1:9001\nbackend b2\n" + rules(8) + rewrite() + "server s 127.0.0.1:9002\n"
}

func haproxyTCP(r *rand.Rand) string {
	name := func() string {
		return pick(r, "req.ssl_sni", "req_ssl_sni") + pick(r, " -i one.example", " -i two.example www.one.example", " -i -m end .example", " -i -m end .one.example")
	}
	text := "defaults\n" + some(r, 2, "mode tcp") + "frontend web\nbind " + front + "\ntcp-request inspect-delay 1m\ntcp-request content accept if { req.ssl_hello_type 1 }\n" +
		"use_backend b1 if { " + name() + " }\n" + some(r, 2, "use_backend b2 if { "+name()+" }", "default_backend b3")
	for i := 1; i <= 3; i++ {
		text += fmt.Sprintf("backend b%d\nserver s 127.0.0.1:900%[1]d\n", i)
	}

	return text
}
