package convert

import "testing"

// TestLikeTheSource compares guards, limits and checks whose details a site may depend on.
func TestLikeTheSource(t *testing.T) {
	withHeaders := func(headers ...string) (requests tour) {
		for _, header := range headers {
			requests = append(requests, request{From: "127.0.0.2", Method: "GET", Host: "one.example", URI: "/", Header: withCRLF(header)})
		}
		return requests
	}

	const servers = "server 127.0.0.1:9001;\n"
	nginx := func(http, server string, p play) trial { return trial{"nginx", http + nginxWith(servers, server), p} }
	haproxy := func(lines string, p play) trial {
		return trial{"haproxy", haproxyWith(lines + "\nserver s 127.0.0.1:9001\n"), p}
	}
	recovers := func(server string) trial {
		const avoidedForLong = "server 127.0.0.1:9001 fail_timeout=1h;\nserver 127.0.0.1:9002 fail_timeout=1h;\n"
		return trial{"nginx", nginxWith(avoidedForLong, server), recovery{"503"}}
	}
	check := func(lines string) trial {
		return trial{"haproxy", haproxyWith(lines + "\nserver s 127.0.0.1:9001 check inter 100ms\n"), checkup{[]string{""}}}
	}

	cookies := withHeaders("", "Cookie: a=bad", "Cookie: A=bad", "Cookie: b=1, a=bad", "Cookie: a=bad,1", "Cookie: a=1,bad",
		`Cookie: a="bad"`, `Cookie: a="1,bad"`, "Cookie: a=1|Cookie: a=BAD", "Cookie: ba=bad", `Cookie: a="1"; b=bad`)
	const behindProxies = "set_real_ip_from 127.0.0.0/24; real_ip_header X-Forwarded-For; allow 192.0.2.7; deny all;"
	forwarded := withHeaders("X-Forwarded-For: 192.0.2.7", "X-Forwarded-For: 192.0.2.7, 127.0.0.3", "X-Forwarded-For: 192.0.2.7, 192.0.2.8")
	repeated := withHeaders("", "X-B: 1", "X-B: 2|X-B: 1", "X-B: 1|X-B: 2", "X-B: 1, 2", "X_B: 1")

	runTrials(t, map[string]trial{
		"nginx's cookie":                  nginx("", "if ($cookie_a = bad) { return 403; }", cookies),
		"HAProxy's cookie":                haproxy("http-request deny if { cook(a) bad }", cookies),
		"part of a cookie":                haproxy("http-request deny if { cook_sub(a) -i bad }", cookies),
		"needed header":                   nginx("", "if ($http_x_b != 1) { return 403; }", repeated),
		"header in a map":                 nginx("map $http_x_b $bad { 1 1; }", "underscores_in_headers on; if ($bad) { return 403; }", repeated),
		"last value":                      haproxy("http-request set-header X-A %[req.hdr(x-b)] if { req.hdr(x-b) -m found }", repeated),
		"one line for the server":         nginx("", "proxy_set_header X-B $http_x_b;", repeated),
		"fixed value":                     nginx("", "set $bad 1; if ($bad) { return 403; }", withHeaders("")),
		"expression that matches nothing": nginx("", "location ~ ^(ab|)$ { deny all; }", withHeaders("")),
		"one limit for a request": nginx("limit_req_zone $remote_addr zone=a:1m rate=1r/m; limit_req_zone $remote_addr zone=b:1m rate=1r/m;",
			"limit_req zone=a; location = / { limit_req zone=b burst=9 nodelay; root /none; try_files /x /x; }", repeated),
		"raw value": nginx("", "rewrite ^ /?team=$http_x_b;", withHeaders("X-B: R&D")),
		"final dot": nginx("map $http_x_b $bad { hostnames; .a.example 1; }", "if ($bad) { return 403; }",
			withHeaders("X-B: a.example.", "X-B: b.a.example.", "X-B: a.example", "X-B: b.example.")),
		"Cloudflare": nginx("", "set_real_ip_from 127.0.0.2; real_ip_header CF-Connecting-IP; allow 192.0.2.7; deny all;",
			withHeaders("CF-Connecting-IP: 192.0.2.7", "X-Forwarded-For: 192.0.2.7", "CF-Connecting-IP: 192.0.2.8|X-Forwarded-For: 192.0.2.7")),
		"last forwarded address":  nginx("", behindProxies, forwarded),
		"first untrusted address": nginx("", behindProxies+" real_ip_recursive on;", forwarded),
		"delayed requests": nginx("limit_req_zone $remote_addr zone=z:1m rate=10r/s;", "limit_req zone=z burst=2;", withHeaders(
			"X-B: 1", "X-B: 2", "X-B: 3", "X-B: 4", "X-B: 5", "X-B: 6")),

		"login page in a variable": nginx("", `location = /auth { return 401; }
			location = / { auth_request /auth; error_page 401 =302 $http_x_b; proxy_pass http://app; }`, withHeaders("X-B: https://login/")),
		"answer in a named location": nginx("", `location @login { return 302 https://login/$why; }
			location = / { auth_request /auth; auth_request_set $why $upstream_http_x_secret; error_page 401 = @login; proxy_pass http://app; }`,
			withHeaders("", "X-B: 2")),

		"keepalive_timeout 0": nginx("", "keepalive_timeout 0;", series{Method: "GET"}),
		"httpclose":           haproxy("option httpclose", series{Method: "GET"}),

		"http-reuse never":         haproxy("http-reuse never", series{Method: "GET"}),
		"retry on the same server": haproxy("retry-on 503 empty-response\nserver t 127.0.0.1:9002", exchange{Method: "GET", Answers: []string{"503", "close"}}),
		"retry in rounds":          haproxy("retry-on 503\noption redispatch\nserver t 127.0.0.1:9002", exchange{Method: "GET", Answers: []string{"503", "503", "503"}}),
		"many retries":             {"nginx", nginxWith(servers+"server 127.0.0.1:9002 backup;\n", "proxy_next_upstream http_404;"), outage{"GET", []string{"404", "", ""}}},
		"path of proxy_pass":       nginx("", "location = / { proxy_pass http://app/$scheme?a; proxy_set_header X-A $uri$args; }", withHeaders("")),
		"password before deny": {
			"haproxy", "userlist staff\nuser ann insecure-password secret\n" + haproxyWith("http-request auth unless { http_auth(staff) }\nhttp-request deny\n"),
			withHeaders("", "Authorization: "+logins["Authorization"]["ann"]),
		},

		"status with one try":    recovers("proxy_next_upstream http_503; proxy_next_upstream_tries 1;"),
		"status with no retries": recovers("proxy_next_upstream http_503 off;"),

		"default check": check("option httpchk /health"),
		"check of a slow body": {
			"haproxy", haproxyWith("option httpchk GET /health\nserver s 127.0.0.1:9001 check inter " + brief.String() + "\n"),
			checkup{[]string{"stall in the body"}},
		},
		"HEAD check":         check("option httpchk HEAD /health"),
		"check with headers": check("option httpchk\nhttp-check send meth POST uri /health ver HTTP/1.1 hdr Host a hdr Accept text/plain"),
	})
}
