//go:build bench

package layer7

import (
	"bytes"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// A way is a program with its configuration. All proxies do the same work: they match the host, set X-Forwarded-For,
// -Proto and -Host, keep connections to the server open, and write no access log.
//
// In the command and the configuration, $DIR is the folder of files, $FILE the configuration, and $ADDRESS the proxy's.
type way struct {
	name     string
	command  []string
	config   string
	unpinned bool // it may use all CPUs
}

const (
	host          = "www.example.com"
	serverAddress = "192.0.2.200"
)

const nginxFrame = `daemon off; master_process off; pid $FILE.pid; error_log stderr;
events { worker_connections 16000; }
http {
	access_log off; keepalive_requests 100000000;
	client_body_temp_path $DIR; proxy_temp_path $DIR; fastcgi_temp_path $DIR; uwsgi_temp_path $DIR; scgi_temp_path $DIR;
	%s
}`

var nginxCommand = []string{"nginx", "-e", "stderr", "-c", "$FILE"}

// server is the web server behind all proxies.
var server = way{name: "server", command: nginxCommand, config: fmt.Sprintf(nginxFrame, `
	open_file_cache max=10; sendfile on; tcp_nopush on; default_type text/css;
	server { listen $ADDRESS:80; root $DIR/www; expires 1h; }`)}

var nginx = way{name: "nginx", command: nginxCommand, config: fmt.Sprintf(nginxFrame, `
	upstream web { server `+serverAddress+`:80; keepalive 64; keepalive_requests 100000000; }
	server {
		listen $ADDRESS:80; listen $ADDRESS:443 ssl http2; server_name `+host+`;
		ssl_certificate $DIR/site.pem; ssl_certificate_key $DIR/site.pem; ssl_protocols TLSv1.3;
		location / {
			proxy_pass http://web; proxy_http_version 1.1; proxy_buffers 4 32k; proxy_max_temp_file_size 0;
			proxy_set_header Connection ""; proxy_set_header Host $http_host;
			proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Proto $scheme;
			proxy_set_header X-Forwarded-Host $http_host;
		}
	}`)}

// nginxDefault has nginx's default buffers, which only matter for large responses.
var nginxDefault = way{name: "nginx, 4 kB", command: nginxCommand, config: strings.Replace(nginx.config, "proxy_buffers 4 32k;", "", 1)}

var haproxy = way{name: "HAProxy", command: []string{"haproxy", "-db", "-f", "$FILE"}, config: `global
	nbthread 1
	maxconn 8000
defaults
	mode http
	timeout connect 5s
	timeout client 75s
	timeout server 60s
frontend site
	bind $ADDRESS:80
	bind $ADDRESS:443 ssl crt $DIR/site.pem alpn h2,http/1.1
	http-request set-header X-Forwarded-For %[src]
	http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]
	http-request set-header X-Forwarded-Host %[req.hdr(host)]
	use_backend web if { req.hdr(host) -i ` + host + ` }
backend web
	http-reuse always
	server web ` + serverAddress + `:80
`}

var (
	droverCommand = []string{"$DROVER", "proxy", "-f", "$FILE", "--state", "$FILE.state"}

	drover      = way{name: "Drover", command: droverCommand, config: droverConfig(1)}
	droverSites = way{name: "Drover, 10,000", command: droverCommand, config: droverConfig(10_000)}
	droverFree  = way{name: "Drover", command: droverCommand, config: droverConfig(1), unpinned: true}
)

// droverConfig returns a file with so many sites. The measured one is the last.
func droverConfig(sites int) string {
	const rules = "listen $ADDRESS:80\npool web\npath /cached/* {\ncache\n}\n}\n"
	var b strings.Builder
	b.WriteString("drover {\npool web {\nreal_server " + serverAddress + " 80\n}\n")
	for i := 1; i < sites; i++ {
		fmt.Fprintf(&b, "site www%d.example.com {\n%s", i, rules)
	}
	b.WriteString("site " + host + " {\nlisten $ADDRESS:443 tls\ncertificate $DIR/site.pem\n" + rules + "}\n")
	return b.String()
}

// bare shows what net/http alone costs: its handler only writes a copy of the server's response. It has Drover's
// timeouts, and collects garbage as often.
var bare = way{name: "bare net/http", command: []string{"env", "GOGC=400", "$SELF", "bare", "$ADDRESS", "$DIR/site.pem"}}

func TestMain(m *testing.M) {
	if len(os.Args) != 4 || os.Args[1] != "bare" {
		os.Exit(m.Run())
	}
	body := bytes.Repeat([]byte("x"), plain.size)
	date := []string{time.Now().UTC().Format(http.TimeFormat)}
	header := http.Header{
		"Server": {"nginx"}, "Date": date, "Content-Type": {"text/css"}, "Content-Length": {fmt.Sprint(len(body))},
		"Last-Modified": date, "Etag": {`"6b2fa1c0-400"`}, "Expires": date, "Cache-Control": {"max-age=3600"}, "Accept-Ranges": {"bytes"},
	}
	handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		maps.Copy(w.Header(), header)
		_, _ = w.Write(body) // h2load counts the failures
	})
	newServer := func() *http.Server {
		return &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 75 * time.Second}
	}
	secure := must.Get(net.Listen("tcp", os.Args[2]+":443"))
	go func() { check(newServer().ServeTLS(secure, os.Args[3], os.Args[3])) }()
	check(newServer().Serve(must.Get(net.Listen("tcp", os.Args[2]+":80"))))
}
