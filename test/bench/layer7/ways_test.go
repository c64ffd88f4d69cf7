//go:build bench

package layer7

import (
	"fmt"
	"strings"
)

// A way is a program with its configuration. All proxies do the same work: they match the host, set X-Forwarded-For,
// -Proto and -Host, keep connections to the server open, and write no access log, unless the row says otherwise.
//
// In the command and the configuration, $DIR is the folder of files, $FILE the configuration, and $ADDRESS the proxy's.
type way struct {
	name     string
	command  []string
	config   string
	unpinned bool   // it may use all CPUs
	socket   string // the Unix socket that it listens on, instead of port 80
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

	drover         = way{name: "Drover", command: droverCommand, config: droverConfig(1)}
	droverSites    = way{name: "Drover, 10,000", command: droverCommand, config: droverConfig(10_000)}
	droverFree     = way{name: "Drover", command: droverCommand, config: droverConfig(1), unpinned: true}
	droverStandard = way{name: "Drover, standard", command: droverCommand, config: droverWith("http_engine standard").config}
)

// with returns the way with a part of its configuration replaced.
func (w way) with(part, replacement string) way {
	if !strings.Contains(w.config, part) {
		panic(w.name + " has no " + part)
	}
	w.config = strings.Replace(w.config, part, replacement, 1)
	return w
}

// droverWith returns Drover with a setting of the process.
func droverWith(setting string) way {
	return drover.with("drover {\n", "drover {\nproxy {\n"+setting+"\n}\n")
}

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
