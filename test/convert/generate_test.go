package convert

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

func pick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

// some returns each line with a chance of one in n.
func some(r *rand.Rand, n int, lines ...string) (text string) {
	for _, i := range r.Perm(len(lines)) {
		if r.IntN(n) == 0 {
			text += lines[i] + "\n"
		}
	}
	return text
}

func randomRequests(r *rand.Rand, n int) (requests []request) {
	for range n {
		q := request{
			From: pick(r, "127.0.0.2", "127.0.0.3", "127.0.1.1"), Method: pick(r, "GET", "GET", "GET", "POST", "OPTIONS"),
			Host:   pick(r, "one.example", "one.example", "two.example", "ONE.example", "one.example:8080", "www.one.example", "other.example"),
			Header: pick(r, "", "", "X-A: 1", "X-B: 2", "X-B: 1, 2", "Cookie: beta=1"),
			URI: pick(r, "", "", "/a", "/a", "/b", "/a/b", "/b/a", "/ab", "/A", "/monitor", "/files") +
				pick(r, "", "/", "/", "/x", "/x.css", "/X.CSS", "/x.php", "/missing", "/moved", "/a%20b") + pick(r, "", "", "?q=1"),
		}
		if !strings.HasPrefix(q.URI, "/") {
			q.URI = "/" + q.URI
		}
		if q.Method == "POST" {
			q.Body = pick(r, 0, 1500, 3000)
		}

		requests = append(requests, q)
	}

	return requests
}

func nginxSettings(r *rand.Rand) string {
	return some(r, 7, "allow 127.0.0.2;", "deny 127.0.0.0/24;", "allow 127.0.0.0/24; deny all;", "deny 127.0.0.3;",
		"client_max_body_size "+pick(r, "1k;", "2k;", "0;"), "proxy_set_header Host "+pick(r, "$host;", "$http_host;"),
		"proxy_set_header X-A "+pick(r, `"";`, "$scheme-$request_method;", "$http_x_b;"), "proxy_set_header X-Real-IP $remote_addr;",
		"add_header X-Out "+pick(r, "1;", "$host;"), "add_header X-Always 1 always;", "proxy_hide_header X-Secret;")
}

func nginxLocation(r *rand.Rand, head, inner string) string {
	pass := fmt.Sprint("proxy_pass http://127.0.0.1:", 9001+r.IntN(4))
	if !strings.HasPrefix(head, "~") && strings.HasSuffix(head, "/") {
		pass += pick(r, "", "", "/", "/new/")
	}
	action := pick(r, pass, pass, pass, pass, "return 200 fixed", "return 301 https://$host$request_uri", "if ($request_method = OPTIONS) { return 204; } "+pass)
	return fmt.Sprintf("location %s {\n%s%s;\n%s}", head, nginxSettings(r), action, inner)
}

func randomNginx(r *rand.Rand) string {
	text := nginxSettings(r)
	marked := r.IntN(4)
	for i, names := range []string{"one.example", "two.example *.one.example", "www.* one.example"}[:1+r.IntN(3)] {
		listen := front
		if i == marked {
			listen += " default_server"
		}

		nested := some(r, 3, nginxLocation(r, `~ \.php$`, ""), nginxLocation(r, "= /a/x", ""))
		text += fmt.Sprintf("server {\nlisten %s;\nserver_name %s;\n%s%s\n%s}\n", listen, names, nginxSettings(r), nginxLocation(r, pick(r, "/", "^~ /"), ""),
			some(r, 3, nginxLocation(r, "/a", ""), nginxLocation(r, pick(r, "/a/", "^~ /a/"), nested), nginxLocation(r, pick(r, "/a/b/", "^~ /a/b"), ""),
				nginxLocation(r, pick(r, "/b/", "^~ /b/"), ""), nginxLocation(r, "/b/a", ""), nginxLocation(r, "= /", ""), nginxLocation(r, "= /b/x", ""),
				nginxLocation(r, `~* \.(css|js)$`, ""), nginxLocation(r, `~ ^/(a|b)/x`, "")))
	}

	return text
}

func haproxyCondition(r *rand.Rand) string {
	text := pick(r, "if", "if", "if", "unless")
	for i := range 1 + r.IntN(3) {
		if i > 0 {
			text += pick(r, "", "", " or", " ||")
		}
		text += pick(r, " ", " ", " !", " ! ") + pick(r, "static", "inside", "one", "METH_POST", "{ path_beg /a }", "{ path_beg /b/ }", "{ path /a/x }",
			"{ hdr(x-b) 2 }", "{ cook(beta) 1 }", "{ hdr_beg(host) -i www. two. }", "{ hdr_dom(host) one.example }", "{ ssl_fc }", "{ path_dir b }")
	}

	return text
}

func randomHAProxy(r *rand.Rand) string {
	const acls = "acl static path_end -i .css .js\nacl static path_reg ^/(ab|b)/x$\nacl inside src 127.0.0.0/24\nacl one hdr(host) -i one.example\n"
	rules := func(n int) string {
		return acls + some(r, n, "http-request deny "+haproxyCondition(r), "http-request allow "+haproxyCondition(r),
			"http-request set-header X-A %[src] "+haproxyCondition(r), "http-request add-header X-A more", "http-request del-header X-A",
			"redirect scheme https code 301 "+haproxyCondition(r), "http-request redirect prefix /new drop-query "+haproxyCondition(r),
			"http-request return status 200 content-type text/plain string fixed "+haproxyCondition(r),
			"http-response set-header X-Out "+pick(r, "1", "2"), "http-response del-header X-Secret", "http-request set-header X-Real-IP %ci")
	}

	text := "defaults\nmode http\nretries 0\ntimeout client 3600s\ntimeout server 3600s\ntimeout connect 3600s\nfrontend web\nbind " + front + "\n" + rules(4)
	text += some(r, 2, "use_backend b1 "+haproxyCondition(r), "use_backend b2 "+haproxyCondition(r), "default_backend b3")
	for i := 1; i <= 3; i++ {
		text += fmt.Sprintf("backend b%d\n%sserver s 127.0.0.1:900%[1]d\n", i, rules(10))
	}

	return text
}
