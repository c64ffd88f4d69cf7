package demo

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// proxyConfig is the keepalived.conf of the director and of both proxies.
const proxyConfig = `virtual_server 192.0.2.100 443 {
    protocol TCP
    lb_kind DR
    lb_algo rr
    delay_loop 1
    real_server 192.0.2.11 443 {
        TCP_CHECK {
        }
    }
    real_server 192.0.2.12 443 {
        TCP_CHECK {
        }
    }
}
drover {
    pool static {
        real_server 192.0.2.21 80
        real_server 192.0.2.22 80
    }
    pool php {
        protocol fastcgi
        persistence_cookie SRV
        real_server 192.0.2.31 9000
        real_server 192.0.2.32 9000
    }
    site www.example.test {
        certificate /srv/site.pem
        @rs1 header X-Proxy rs1
        @rs2 header X-Proxy rs2
        pool php
        fastcgi /srv/www
        path /images/* *.css *.js {
            pool static
        }
        path /admin/* {
            allow 203.0.113.0/24
        }
    }
}
`

// The nodes that run the proxies, and the node that runs all web servers, each at an address of its own.
var (
	proxyNodes = lab.Servers[:2]
	webNode    = lab.Servers[2]
	webServers = map[string]string{
		"static1": "192.0.2.21",
		"static2": "192.0.2.22",
		"php1":    "192.0.2.31",
		"php2":    "192.0.2.32",
	}
)

// The proxies run as the user nobody, with the one capability that their systemd unit has. proxyRun
// is the environment that says where their sockets are.
const (
	proxyUser = 65534
	bindPorts = 1 << unix.CAP_NET_BIND_SERVICE
	proxyRun  = "DROVER_RUN=" + disk
)

// staticFiles maps the paths of the static servers' files to their content.
var staticFiles = map[string]string{
	"/images/logo.svg": `<svg xmlns="http://www.w3.org/2000/svg"><circle cx="9" cy="9" r="9"/></svg>`,
	"/style.css":       "body { font-family: sans-serif }",
	"/app.js":          "document.title = 'Drover'",
}

// phpScript counts visits in a session, which is a file on one server.
const phpScript = `<?php
session_start();
$_SESSION['visits'] = ($_SESSION['visits'] ?? 0) + 1;
header('` + lab.ServerHeader + `: ' . getenv('NAME'));
echo "visit $_SESSION[visits] of $_SERVER[REMOTE_ADDR] by $_SERVER[REQUEST_SCHEME]\n";
`

// webNginx is the configuration of a static server, with placeholders for its name and address.
const webNginx = `daemon off; master_process off; user root; pid nginx.pid;
events {}
http {
  access_log off;
  client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
  server {
    listen {address}:80;
    root www;
    add_header ` + lab.ServerHeader + ` {name} always;
  }
}
`

// startAll starts the web servers, the proxies and the director, and waits until pages come through both proxies.
func (s *proxyStage) startAll(ctx context.Context) error {
	s.show(Waiting{Text: "starting nginx, PHP, the proxies and the director"})

	certificate, err := newCertificate()
	if err != nil {
		return err
	}

	s.roots = x509.NewCertPool()
	s.roots.AppendCertsFromPEM(certificate)

	for _, node := range lab.Servers { // their own small web servers have port 80
		if err := s.lab.StopServer(ctx, node); err != nil {
			return err
		}
	}

	for name, address := range webServers {
		if err := s.startWebServer(ctx, name, address); err != nil {
			return fmt.Errorf("start %s: %w", name, err)
		}
	}

	for _, node := range proxyNodes {
		if err := s.startProxy(ctx, node, certificate); err != nil {
			return fmt.Errorf("start the proxy on %s: %w", node, err)
		}
	}

	if err := errors.Join(s.write(lab.Director, "keepalived.conf", proxyConfig), s.daemon(lab.Director, "drover director -f /srv/keepalived.conf")); err != nil {
		return fmt.Errorf("start the director: %w", err)
	}

	seen := map[string]bool{}
	return until(ctx, func() error {
		p, err := s.newVisitor(lab.Client).get(ctx, "/index.php")
		if err == nil && p.status == http.StatusOK {
			seen[p.proxy] = true
		}

		if len(seen) < len(proxyNodes) {
			return errors.Join(fmt.Errorf("pages come through %d of the proxies; the last had status %d", len(seen), p.status), err)
		}

		_, err = s.shell(ctx, lab.Director, "drover status | grep -c ':443  *up ' | grep -x 2") // both checks have run
		return err
	})
}

// write creates a file on a node's disk, and its folders.
func (s *proxyStage) write(node, name, content string) error {
	return errors.Join(os.MkdirAll(filepath.Dir(s.path(node, name)), 0o755), os.WriteFile(s.path(node, name), []byte(content), 0o644))
}

func (s *proxyStage) startWebServer(ctx context.Context, name, address string) error {
	folder := filepath.Join(disk, name)
	port := 80
	command := "nginx -p " + folder + " -c nginx.conf -e stderr"

	files := map[string]string{name + "/nginx.conf": strings.NewReplacer("{name}", name, "{address}", address).Replace(webNginx)}
	for path, content := range staticFiles {
		files[name+"/www"+path] = content
	}

	if strings.HasPrefix(name, "php") {
		port = 9000
		command = fmt.Sprintf("env NAME=%s PHP_FCGI_MAX_REQUESTS=0 php-cgi -n -b %s:9000 -d session.save_path=%s",
			name, address, folder)
		files = map[string]string{"www/index.php": phpScript, "www/admin/index.php": phpScript}
	}

	err := os.MkdirAll(s.path(webNode, name), 0o755)
	for path, content := range files {
		err = errors.Join(err, s.write(webNode, path, content))
	}

	_, noAddress := s.shell(ctx, webNode, "ip address add "+address+"/24 dev eth0")
	s.processes[name] = s.daemonCommand(command)
	if err := errors.Join(err, noAddress, s.start(webNode, s.processes[name])); err != nil {
		return err
	}

	return until(ctx, func() error {
		_, err := s.shell(ctx, webNode, fmt.Sprintf(": </dev/tcp/%s/%d", address, port))
		return err
	})
}

func (s *proxyStage) startProxy(ctx context.Context, node string, certificate []byte) error {
	err := errors.Join(s.write(node, "keepalived.conf", proxyConfig), s.write(node, "site.pem", string(certificate)),
		os.Link(s.lab.Config.Program, s.path(node, "drover")), os.Chmod(s.path(node, "drover"), 0o755))
	for _, name := range []string{"", "keepalived.conf", "site.pem"} {
		err = errors.Join(err, os.Chown(s.path(node, name), proxyUser, proxyUser))
	}

	cmd := s.daemonCommand("/srv/drover proxy -f /srv/keepalived.conf --name main --stop-timeout 0 -i " + node)
	cmd.Env = []string{proxyRun}
	cmd.Dir = "/"
	cmd.SysProcAttr.Credential = &syscall.Credential{Uid: proxyUser, Gid: proxyUser}
	cmd.SysProcAttr.AmbientCaps = []uintptr{unix.CAP_NET_BIND_SERVICE}
	s.processes[node] = cmd

	if err := errors.Join(err, s.start(node, cmd)); err != nil {
		return err
	}

	return until(ctx, func() error {
		_, err := s.shell(ctx, node, proxyRun+" drover proxy status")
		return err
	})
}

var statusFields = lazy.Compile(`(?s)\nUid:\t\d+\t(\d+).*\nCapPrm:\t(\w+)`)

// privileges returns the effective user and the permitted capabilities of a process, or else what went wrong.
func privileges(pid int) string {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	found := statusFields.FindSubmatch(status)
	if found == nil {
		return fmt.Sprint("unknown: ", err)
	}
	return fmt.Sprintf("user %s, capabilities %s", found[1], found[2])
}
