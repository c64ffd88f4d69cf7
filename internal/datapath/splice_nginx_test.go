package datapath

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

// startNginx runs nginx on the server. On those ports it expects the PROXY protocol, and answers
// with the header's addresses.
func (s *site) startNginx(t *testing.T, ports []uint16) {
	t.Helper()
	need.Programs(t, "nginx")

	var listen strings.Builder
	for _, port := range ports {
		fmt.Fprintf(&listen, "listen [::]:%d ipv6only=off deferred proxy_protocol;\n", port)
	}

	folder := t.TempDir()
	must.NoError(t, os.WriteFile(filepath.Join(folder, "nginx.conf"), []byte(`daemon off; master_process off; user root; pid nginx.pid;
		events { worker_connections 1024; }
		http {
			access_log off; large_client_header_buffers 2 64k;
			client_body_temp_path a; proxy_temp_path b; fastcgi_temp_path c; uwsgi_temp_path d; scgi_temp_path e;
			server {
				`+listen.String()+`
				return 200 "$proxy_protocol_addr $proxy_protocol_port $proxy_protocol_server_addr $proxy_protocol_server_port $request_length";
			}
		}`), 0o644))

	nginx := exec.Command("nginx", "-p", folder, "-c", "nginx.conf", "-e", "stderr")
	nginx.Stderr = t.Output()
	s.server(func() { must.NoError(t, nginx.Start()) })
	t.Cleanup(func() {
		must.NoError(t, nginx.Process.Kill())
		_ = nginx.Wait() // it was killed
	})

	must.Eventually(t, "nginx listens", func() bool { // it writes the file after it has bound its ports
		_, err := os.Stat(filepath.Join(folder, "nginx.pid"))
		return err == nil
	})
}

// askNginx sends a request of many full segments at once, and returns an error unless nginx knows the client.
func (s *site) askNginx(vip netip.AddrPort) error {
	c, err := s.dial(vip, waitTimeout)
	if err != nil {
		return err
	}
	defer c.Close()

	request := "GET / HTTP/1.0\r\nCookie: " + strings.Repeat("x", 30_000) + "\r\n\r\n"
	if _, err := io.WriteString(c, request); err != nil {
		return err
	}

	client := c.LocalAddr().(*net.TCPAddr).AddrPort()
	want := fmt.Sprintf("\r\n\r\n%v %d %v %d %d", client.Addr(), client.Port(), vip.Addr(), vip.Port(), len(request))
	if got, err := io.ReadAll(c); err != nil || !strings.HasSuffix(string(got), want) {
		return fmt.Errorf("got %q, want %q at its end: %v", got, want, err)
	}

	return nil
}

// TestSlowProxyHeaderAtNginx: nginx reads the client's address, also if the header is lost once or three times.
func TestSlowProxyHeaderAtNginx(t *testing.T) {
	tier.Slow(t)

	eachHook(t, func(t *testing.T, s *site) {
		var ports []uint16
		var rules []string
		clients := map[string]func() error{}
		for _, p := range splicePools {
			for _, flags := range []lvs.ServiceFlags{lvs.ProxyProtocol, anyMode} {
				for _, lost := range []int{0, 1, 3} {
					vip := s.addPool(p, flags)
					ports = append(ports, vip.Port())
					if lost > 0 { // the header's signature, after a TCP header with timestamps
						rules = append(rules, fmt.Sprintf("tcp dport %d @th,256,32 0x0d0a0d0a numgen inc mod 1000 < %d counter drop",
							vip.Port(), lost))
					}

					clients[fmt.Sprintf("%s, flags %x, %d lost", p.name, flags, lost)] = func() error { return s.askNginx(vip) }
				}
			}
		}

		s.startNginx(t, ports)
		s.server(func() { filter(t, rules) })
		s.together(t, clients)

		s.server(func() {
			if rules := shell(t, "nft list ruleset"); strings.Count(rules, "packets 1 ")+strings.Count(rules, "packets 3 ") != 4*len(splicePools) {
				t.Errorf("not all headers were lost:\n%s", rules)
			}
		})
	})
}
