package haproxy

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestTranslations(t *testing.T) {
	const (
		s     = "\nserver s 192.0.2.1:80 "
		tcp   = "mode tcp\n"
		users = "\nuserlist u\ngroup g users b\nuser a insecure-password p\nuser b insecure-password q"
		moved = "http-response replace-header Location a b"
		named = "http-response set-header A %s"
		twin  = "\nserver t 192.0.2.1:80 backup "
		table = "stick-table type ip size 1k store http_req_rate(1s),conn_rate(1m)\n"

		drains = "option httpchk\nhttp-check disable-on-404"
		twice  = "option tcp-check\ntcp-check send %s\ntcp-check expect string +\ntcp-check send QUIT"
	)

	folder := t.TempDir()
	must.NoError(t, os.WriteFile(folder+"/page", []byte("HTTP/1.0 200 OK\r\n\r\n"), 0o600))
	must.NoError(t, syscall.Mkfifo(folder+"/fifo", 0o600))

	// want has parts of the result, between bars. A ! marks one that must be absent, and REFUSED
	// stands for a refused line.
	for _, row := range []struct{ name, lines, want string }{
		{"usual retries", s, "request_retries 3|retry_when connect\n|!retry_methods|!retry_budget|!retry_server"},
		{"retry-on with redispatch", "retry-on empty-response\noption redispatch" + s, "retry_budget off|retry_server any"},
		{"connections of one client", "http-reuse never" + s, "per_client"},
		{"retry-on", "retry-on response-timeout 503" + s, "retry_when timeout\n|retry_on 503|retry_methods all|retry_budget off|retry_server same"},
		{"a server twice", s + "\nserver t 192.0.2.1:80 weight 2", "weight 3"},
		{"no retries", "retry-on none" + s, "retry_when never|!retry_methods"},
		{"each side", "timeout client 15min\ntimeout server 2s" + s, " timeout 2s|client_write_timeout 15min|!client_read_timeout|tunnel_timeout 2s"},
		{"tunnel", "timeout server 2s\ntimeout tunnel 1d" + s, "tunnel_timeout 1d|client_write_timeout 1min"},
		{"long connect", "timeout connect 7200s" + s, "connect_timeout 4294s"},
		{"close", "option http-server-close" + s, "reuse off"},
		{"keep-alive again", "option httpclose\noption http-keep-alive" + s + "max-reuse 4", "max_requests 5"},
		{"buffer", "option http-buffer-request" + s, "buffer_requests"},
		{"observe", s + "check observe layer7 error-limit 5", "failures 5|time 4s|status 500 502 503 504"},
		{"socket", "bind /run/a.sock mode 666\nserver s unix@/run/b.sock", "listen unix:/run/a.sock|real_server unix:/run/b.sock"},
		{"private socket", "bind /run/a.sock mode 600" + s, "REFUSED|!unix:"},
		{"socket by the umask", "bind /run/a.sock" + s, "REFUSED|!unix:"},
		{"IPv6 alone", "bind :::81 v6only" + s, `when "{local_ip} {local_port}" "*.* 81"|deny all`},
		{"IPv6 beside IPv4", "bind :::80 v6only" + s, "!deny"},
		{"IPv6 alone in mode tcp", tcp + "bind :::81 v6only" + s, "REFUSED|!81"},
		{"IPv6 alone behind a balancer", "bind :::81 v6only accept-proxy" + s, "REFUSED|!81"},
		{"malformed requests", "option accept-invalid-http-request" + s, "REFUSED|!deny"},
		{"no malformed requests", "no option accept-invalid-http-request" + s, "!deny"},
		{"drain by 404", drains + s + "check", "HTTP_GET"},
		{"drain by 404 with a cookie", drains + "\ncookie a insert" + s + "check cookie s", "REFUSED|HTTP_GET"},
		{"drain by 404 with a table", drains + "\nstick on src" + s + "check", "REFUSED|HTTP_GET"},
		{"dialog with Redis", fmt.Sprintf(twice, `PING\r\n`) + s + "check", "QUIT"},
		{"dialog with another server", fmt.Sprintf(twice, "HELLO") + s + "check", "REFUSED|!QUIT"},
		{"ports", "bind :81-82\nserver s 192.0.2.1", "192.0.2.1 80|192.0.2.1 81|192.0.2.1 82"},
		{"template", "server-template s 5 app.example:80 weight 2", "real_server app.example 80|weight 2"},
		{"statuses", "option httpchk\nhttp-check expect ! rstatus ^5" + s + "check", "status_code 100-499\n"},
		{"tcp", tcp + "http-request deny\noption pgsql-check user a" + s + "check", "mode tcp|SIMPLE_CHECK|!deny"},
		{"dialog", tcp + "option tcp-check\ntcp-check send PING\ntcp-check expect string PONG" + s + "check", "request PING|receive PONG"},
		{"name", tcp + "tcp-request content reject if { req.ssl_sni -m end .bad }" + s, "host *.bad|deny all"},
		{"hello without a name", tcp + "tcp-request content reject if { req.ssl_hello_type 1 }" + s, "REFUSED|deny all|!host"},
		{"path in mode tcp", tcp + "tcp-request content reject if { path /a }" + s, "REFUSED|deny all"},
		{"HTTP behind mode tcp", tcp + "http-request deny if { path /a }\ndefault_backend b\nbackend b" + s, "!mode tcp|deny all"},
		{"page", "errorfile 503 page" + s, "error_page 502 503 " + folder + "/page raw"},
		{"missing page", "errorfile 503 none" + s, "REFUSED|!error_page"},
		{"errorloc", "errorloc303 500 /oops" + s, "error_page 500 redirect /oops as 303"},
		{"expression", `http-request deny if { path_reg ^/\d+$ }` + s, "path_regex|deny all"},
		{"repeated anchor", "http-request deny if { path_reg ^/a$* }" + s, "REFUSED|deny all"},
		{"the same signs in a text", "http-request deny if { path_sub $* }" + s, "deny all"},
		{"parameter", "http-request deny if { urlp(a) b }" + s, "query a=b "},
		{"count", "http-request deny if { req.hdr_cnt(a) eq 0 }" + s, "when_header not a"},
		{"rewrite", `http-request replace-path /a(.)b /\1` + s, `regex /a(.)b "/{1}"|rewrite "{map.path1}{query_suffix}"`},
		{"path in a response", "http-response set-header A b if { path /a }" + s, "!header A"},
		{"Location", `http-response replace-header Location ^http://in/(.*) /o/\1` + s, "replace_location http://in/ /o/"},
		{"other response header", `http-response replace-header A (.*) b\1` + s, "REFUSED|!header A"},
		{"Location anywhere", `http-response replace-header Location http://in/(.*) /\1` + s, `regex http://in/(.*) "/{1}"|header Location "{map.text1}"`},
		{"Location in two backends", "use_backend a if METH_GET\ndefault_backend b\nbackend a\n" + moved + s + "\nbackend b\n" + moved + s, "{response.Location}"},
		{"Location in a frontend and its backend", moved + "\ndefault_backend b\nbackend b\n" + moved + s, "REFUSED|!header Location"},
		{"server's name", named + s + "\nserver t [2001:db8::1]:80\nserver u app.example:81", `{server}|192.0.2.1:80 s|::1]:80" t|*:81 u|header A "{map.text1}"`},
		{"names on one port", named + s + "\nserver t app.example:80", "REFUSED|!header A"},
		{"two names of a server", named + s + "\nserver t 192.0.2.1:80", "REFUSED|!header A"},
		{"names of a template", named + "\nserver-template s 2 app.example:80", "REFUSED|!header A"},
		{"name in a frontend", named + s + "\nuse_backend b if METH_GET\nbackend b" + s, "REFUSED|!header A"},
		{"name and a cache", named + "\nhttp-request cache-use c\nhttp-response cache-store c" + s + "\ncache c\ntotal-max-size 9", "REFUSED|!header A"},
		{"name in own answers", "http-after-response set-header A %[srv_name]" + s, "REFUSED|!header A"},
		{"its own backup", s + "check maxconn 5" + twin + "check", "max_conn 5|!backup"},
		{"backup with another check", s + "check" + twin + "check port 81", "REFUSED"},
		{"backup of a drained server", s + "weight 0" + twin, "REFUSED"},
		{"backup of an observed server", s + "check observe layer4" + twin + "check observe layer4", "REFUSED"},
		{"status by path", "http-request deny deny_status 404 unless { path_beg /pub/ }" + s, "%2e|deny all"},
		{"status after allow", "http-request allow if { path_beg /pub/ }\nhttp-request return status 403" + s, "%2e|deny all"},
		{"redirect of other paths", "redirect location /in unless { path_beg /in }" + s, "%2e|deny all"},
		{"status by method", "http-request return status 405 if METH_PUT" + s, "!%2e"},
		{"answer by path", "http-request return status 200 if { path /ok }" + s, "!%2e"},
		{"repeated slashes", "http-request deny if { path_sub // }" + s, `"{path}" *//*|deny all`},
		{"dot segment", "http-request deny if { path_end /.. }" + s, `"{path}" */..|deny all`},
		{"hidden files", "http-request deny if { path_beg /. }" + s, "path /.*|deny all"},
		{"cookie", "http-request deny if { cook(bad) -m found }" + s, "{header.Cookie}|[;,]|*=.|deny all"},
		{"FIFO as a page", "errorfile 503 fifo" + s, "REFUSED|!error_page"},
		{"variable", "http-request set-var(txn.o) hdr(origin)\nhttp-response set-header A %[var(txn.o)]" + s, `header A "{header.origin:last}"`},
		{"uncertain variable", "http-request set-var(txn.p) path if METH_GET\nhttp-request deny if { var(txn.p) /a }" + s, "REFUSED|deny all|!when"},
		{"password", "http-request auth realm R unless { http_auth_group(u) g }" + s + users, "basic_auth R|user b |!user a "},
		{"password that allows", "http-request allow if { http_auth(u) }\nhttp-request auth" + s + users, "REFUSED|deny all"},
		{"rate", table + "http-request track-sc0 src\nhttp-request deny if { sc_http_req_rate(0) gt 9 }" + s, "limit 9/s|!deny"},
		{"rate of a header", table + "http-request track-sc0 hdr(a)\nhttp-request deny if { sc_http_req_rate(0) gt 9 }" + s, "REFUSED|deny all"},
		{"connections", tcp + table + "tcp-request connection track-sc1 src\ntcp-request connection reject if { sc1_conn_rate ge 9 }" + s, "limit 8/min"},
		{"set-src", "http-request set-src hdr(x-forwarded-for) if { src 192.0.2.9 }" + s, "trusted_proxies 192.0.2.9"},
		{"set-src and a guard", "http-request deny unless { src 192.0.2.9 }\nhttp-request set-src hdr(x-forwarded-for)" + s, "REFUSED|!trusted"},
		{"cache", "http-request cache-use c\nhttp-response cache-store c" + s + "\ncache c\ntotal-max-size 99", "cache_size 99M|no_store \"{header.Authorization}\""},
		{"FastCGI", "use-fcgi-app f" + s + "proto fcgi\nfcgi-app f\ndocroot /www\nindex i.php", "protocol fastcgi|fastcgi /www|index i.php"},
		{"dialog with a greeting", "option tcp-check\ntcp-check expect string 220\ntcp-check send QUIT" + s + "check", "REFUSED"},
		{"two methods", "option httpchk\nhttp-check connect\nhttp-check send meth GET\nhttp-check connect" + s + "check", "REFUSED|check_request GET"},
		{"two equal checks", "option httpchk\nhttp-check connect\nhttp-check connect port 81" + s + "check", "connect_port 81"},
		{"header of a check", "option httpchk\nhttp-check send hdr A b hdr Host c" + s + "check", `check_request OPTIONS "A: b"|virtualhost c`},
		{"header in the option", `option httpchk GET / HTTP/1.0\r\nA:\ b` + "\nhttp-check expect status 200" + s + "check", `check_request GET "A: b"`},
		{"WebSocket check", "option httpchk\nhttp-check send hdr Upgrade websocket" + s + "check", "REFUSED"},
		{"upload without a server's timeout", "timeout client 5m" + s, "client_read_timeout 5min"},
		{"idle within the client's timeout", "timeout client 5m\ntimeout http-keep-alive 1h" + s, "idle_timeout 5min"},
		{"idle before the client's timeout", "timeout client 5m\ntimeout http-keep-alive 7s" + s, "idle_timeout 7s"},
		{"header timeout", "timeout client 5m" + s, "header_timeout 5min"},
		{"log", "log stdout local0\nlog-format %ci:%ST:%tsc" + s, "{client_ip}:{status}:-"},
	} {
		t.Run(row.name, func(t *testing.T) {
			result, err := Import(folder+"/conf", "defaults\nmode http\nlisten web\nbind :80\n"+row.lines+"\n", lookup)
			must.NoError(t, err)
			text, err := result.Text()
			must.NoError(t, err)
			text += fmt.Sprintln(map[bool]string{false: "REFUSED"}[result.Whole()])
			if !strings.Contains(row.want, "REFUSED") {
				row.want += "|!REFUSED"
			}

			for part := range strings.SplitSeq(row.want, "|") {
				if word, not := strings.CutPrefix(part, "!"); strings.Contains(text, word) == not {
					t.Errorf("want %q of\n%s", part, text)
				}
			}
		})
	}
}
