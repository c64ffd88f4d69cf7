package proxy

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/traffic"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/selfsigned"
)

// serveTCP runs a server, and returns it as a line of a pool.
func serveTCP(t *testing.T, serve func(net.Conn)) string {
	l := must.Get(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { l.Close() })

	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() {
				defer c.Close()
				serve(c)
			}()
		}
	}()

	return realServer(l.Addr().String())
}

func realServer(address string) string {
	return "real_server " + strings.Replace(address, ":", " ", 1) + "\n"
}

// greeter speaks first, echoes, and speaks once more after the client's half-close.
func greeter(name string) func(net.Conn) {
	return func(c net.Conn) {
		fmt.Fprintln(c, name)
		_, _ = io.Copy(c, c)
		fmt.Fprint(c, "bye")
	}
}

func behindTLS(pem string, serve func(net.Conn)) func(net.Conn) {
	config := &tls.Config{Certificates: []tls.Certificate{must.Get(tls.LoadX509KeyPair(pem, pem))}, NextProtos: []string{"imap"}}
	return func(c net.Conn) {
		secure := tls.Server(c, config)
		defer secure.Close()
		serve(secure)
	}
}

// pemFile returns a file with a certificate and its key.
func pemFile(t *testing.T, name string) string {
	certificate, key := selfsigned.PEM(&x509.Certificate{DNSNames: []string{name}, NotAfter: time.Now().Add(90 * 24 * time.Hour)})
	file := t.TempDir() + "/pem"
	must.NoError(t, os.WriteFile(file, append(certificate, key...), 0o600))
	return file
}

// block returns a block of a file. Semicolons separate its lines.
func block(head, lines string) string {
	return head + " {\n" + strings.ReplaceAll(lines, ";", "\n") + "\n}\n"
}

func tcpSite(names, lines string) string { return block("site "+names, "mode tcp;"+lines) }

// talk sends a text, closes its half, and returns all that comes.
func talk(c net.Conn, text string) string {
	defer c.Close()

	fmt.Fprint(c, text)
	if c, ok := c.(*conn); ok {
		_ = c.Conn.(interface{ CloseWrite() error }).CloseWrite()
		all, _ := io.ReadAll(c.in)
		return string(all)
	}

	_ = c.(*tls.Conn).CloseWrite()
	all, _ := io.ReadAll(c)
	return string(all)
}

func (c *conn) line() string {
	text, _ := c.in.ReadString('\n')
	return text
}

func (f *fixture) dial() *conn {
	c := must.Get(dial(f.address))
	f.t.Cleanup(func() { c.Close() })
	return c
}

func askFor(name string, c net.Conn) *tls.Conn {
	return tls.Client(c, &tls.Config{ServerName: name, InsecureSkipVerify: true, NextProtos: []string{"imap", "http/1.1"}})
}

func (f *fixture) awaitOpen(n int) {
	f.t.Helper()
	must.Eventually(f.t, fmt.Sprint(n, " connections are open"), func() bool { return f.Status().Connections.Open == n })
}

func TestTCP(t *testing.T) {
	pem := pemFile(t, "a.example")
	a := serveTCP(t, greeter("a"))
	dead := realServer(freePort(t))
	const header = "PROXY TCP4 192.0.2.7 192.0.2.1 7 1\r\n"
	for name, c := range map[string]struct{ pool, site, send, want, logged string }{
		"a half-close":           {a, "pool p", "ping", "a\npingbye", `200,"bytes_in":4,"bytes_out":9`},
		"a dead server first":    {dead + dead + a, "pool p", "", "a\nbye", "200"},
		"only a dead server":     {dead, "pool p", "", "", "502"},
		"no server":              {strings.TrimSpace(a) + " { weight 0 }", "pool p", "", "", "503"},
		"no pool":                {a, "", "", "", "404"},
		"denied":                 {a, "pool p;deny 127.0.0.1", "", "", "403"},
		"a pool by source":       {a, "source 127.0.0.1 { pool p }", "", "a\nbye", "200"},
		"TLS to the server":      {serveTCP(t, behindTLS(pem, greeter("s"))) + "tls { insecure }", "pool p", "ping", "s\npingbye", "200"},
		"PROXY on both sides":    {a + "send_proxy 1", "accept_proxy all;pool p;allow 192.0.2.7", header + "ping", "a\n" + header + "pingbye", "200"},
		"a missing PROXY header": {a, "accept_proxy all;pool p", "no header at all\r\n", "", ""},
		"no TLS where it ends":   {a, "tls;pool p;certificate " + pem, "no TLS at all", "", "400"},
		"not TLS, and few bytes": {a, "pool p;host a.example { deny all }", "x", "a\nxbye", "200"},
		"half of a ClientHello":  {a, "pool p;host a.example { deny all }", "\x16\x03\x01\x01\x00\x01", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			log := t.TempDir() + "/log"
			if !strings.HasPrefix(c.site, "accept_proxy") && !strings.HasPrefix(c.site, "tls") {
				c.site = ";" + c.site
			}

			c.pool = strings.Replace(c.pool, dead, realServer(freePort(t)), 1)
			f := start(t, block("proxy", "access_log "+log+" json")+block("pool p", c.pool)+tcpSite("*", "listen 127.0.0.1:0 "+c.site))
			expect(t, "answer", talk(f.dial(), c.send), c.want)
			f.awaitOpen(0)
			if c.logged != "" {
				must.Eventually(t, "the connection is counted", func() bool { return must.Get(f.getSites(t.Context(), traffic.Query{})).Requests == 1 })
			}

			f.stop()
			got := string(must.Get(os.ReadFile(log)))
			if (got == "") != (c.logged == "") || got != "" && !strings.Contains(got, `"status":`+c.logged) {
				t.Errorf("the log has %q, want the status %s", got, c.logged)
			}
		})
	}
}

func TestTCPByName(t *testing.T) {
	pem := pemFile(t, "server.example")
	listen := "listen " + freePort(t)
	f := start(t, block("pool a", serveTCP(t, behindTLS(pem, greeter("a"))))+block("pool b", serveTCP(t, greeter("b")))+
		block("pool rest", serveTCP(t, behindTLS(pem, greeter("rest"))))+block("pool web", realServer(addressOf(backend(t, "w"))))+
		tcpSite("*.pass.example", listen+";pool a;host no.pass.example { deny all }")+
		tcpSite("end.example", listen+" tls;pool b;certificate "+pemFile(t, "end.example"))+
		block("site example.com", listen+" tls;pool web;certificate "+pemFile(t, "example.com"))+
		tcpSite("*", listen+";pool rest"))

	expect(t, "protocol", f.Status().Listeners[0].Protocol, "tcp+https")

	for name, want := range map[string]string{
		"X.Pass.example": "server.example a\npingbye", "no.pass.example": "", "end.example": "end.example b\npingbye",
		"other.example": "server.example rest\npingbye", "": "server.example rest\npingbye",
	} {
		c := askFor(name, f.dial().Conn)
		got := ""
		if c.Handshake() == nil {
			got = c.ConnectionState().PeerCertificates[0].DNSNames[0] + " " + talk(c, "ping")
		}
		expect(t, name, got, want)
	}

	authority := tls.Client(f.dial().Conn, &tls.Config{ServerName: "end.example", InsecureSkipVerify: true, NextProtos: []string{"acme-tls/1"}})
	expect(t, "an authority gets only a challenge's certificate", authority.Handshake() != nil, true)
	secure := askFor("example.com", f.dial().Conn)
	web := &conn{Conn: secure, in: bufio.NewReader(secure)}
	expect(t, "HTTPS", web.send(plainGet), "w")
	expect(t, "a request for a TCP site", web.send("GET / HTTP/1.1\r\nHost: end.example\r\n\r\n"), "404 <nil>")
	f.awaitOpen(1)
}

func TestTCPSilence(t *testing.T) {
	listen := "listen " + freePort(t)
	pool := block("pool p", serveTCP(t, greeter("a")))
	f := start(t, block("proxy", "header_timeout 1h")+pool+tcpSite("db *", listen+";pool p"))
	expect(t, "the only site awaits nothing", f.dial().line(), "a\n")
	f.reload(block("proxy", "header_timeout 20ms") + pool + tcpSite("*", listen+";pool p;tunnel_timeout 200ms") + tcpSite("a.example", listen))
	expect(t, "* takes a silent client, until tunnel_timeout", string(must.Get(io.ReadAll(f.dial())))[:2], "a\n")
}

func TestTCPLimits(t *testing.T) {
	a := strings.TrimSpace(serveTCP(t, greeter("a")))
	for name, c := range map[string]struct{ proxy, pool, site string }{
		"limit":               {"", a, "limit 1/h"},
		"max_client_requests": {"max_client_requests 1", a, ""},
		"max_conn":            {"", a + " { max_conn 1 };queue 0", ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := start(t, block("proxy", c.proxy)+block("pool p", c.pool)+tcpSite("*", "listen 127.0.0.1:0;pool p;"+c.site))
			expect(t, "first", f.dial().line(), "a\n")
			expect(t, "second", f.dial().line(), "")
		})
	}
}

func TestTCPQueueAndHash(t *testing.T) {
	limited := func(name string) string { return strings.TrimSpace(serveTCP(t, greeter(name))) + " { max_conn 1 };" }
	pools := block("pool one", limited("a")+"queue_timeout 1min") + block("pool two", serveTCP(t, greeter("a"))+serveTCP(t, greeter("b"))+"lb_algo hash")
	listen := "listen " + freePort(t)
	f := start(t, pools+tcpSite("*", listen+";pool one"))
	first := f.dial()
	first.line()

	second := f.dial()
	f.awaitOpen(2)
	first.Close()
	expect(t, "after the wait", second.line(), "a\n")
	f.reload(pools + tcpSite("*", listen+";pool two"))
	expect(t, "the same source", f.dial().line(), f.dial().line())
}

func TestTCPOverChanges(t *testing.T) {
	address := freePort(t)
	web := site(address, addressOf(backend(t, "w")))
	plain := block("pool p", serveTCP(t, greeter("a"))) + tcpSite("*", "pool p;listen "+address)
	f := start(t, web)
	old := f.dial()
	expect(t, "HTTP", old.send(plainGet), "w")
	f.reload(plain)
	expect(t, "an old HTTP connection", old.send(plainGet), "404 <nil>")

	held := f.dial()
	expect(t, "TCP", held.line(), "a\n")
	f.reload(web)
	expect(t, "HTTP again", once(address, plainGet), "w")
	f.write(plain)
	f.upgrade()
	expect(t, "the successor", talk(f.dial(), "1"), "a\n1bye")

	large := strings.Repeat("0123456789", 5000)
	expect(t, "the held connection", talk(held, large) == large+"bye", true)
	<-f.ended
}

func TestStopEndsTCP(t *testing.T) {
	listen := "listen " + freePort(t)
	f := start(t, block("proxy", "header_timeout 1h")+block("pool p", serveTCP(t, greeter("a")))+tcpSite("*", listen+";pool p")+tcpSite("a.example", listen))
	joined, silent := f.dial(), f.dial()
	fmt.Fprintln(joined)
	joined.line()
	f.awaitOpen(2)
	f.stop()
	must.Get(io.ReadAll(joined))
	must.Get(io.ReadAll(silent))
}

func TestHelloDuringUpgrade(t *testing.T) {
	listen := "listen " + freePort(t)
	f := start(t, block("proxy", "header_timeout 1min")+tcpSite("a.example", listen)+
		block("site *", listen+" tls;status 200 text w;certificate "+pemFile(t, "example.com")))
	secure := askFor("example.com", f.dial().Conn)

	f.awaitOpen(1)
	f.upgrade()
	expect(t, "answer", (&conn{Conn: secure, in: bufio.NewReader(secure)}).send(plainGet), "w")
	<-f.ended
}

func TestTCPEviction(t *testing.T) {
	t.Parallel() // a victim must be idle for a second

	listen := "listen " + freePort(t)
	f := start(t, block("proxy", "header_timeout 1h;max_connections 2")+block("pool p", serveTCP(t, greeter("a")))+
		tcpSite("*", listen+";pool p")+tcpSite("a.example", listen))
	joined := f.dial()
	fmt.Fprint(joined, "1")
	joined.line()

	silent := f.dial()
	expect(t, "a third client", talk(f.dial(), "3"), "a\n3bye")
	expect(t, "the silent one", silent.line(), "")
	expect(t, "the joined one", talk(joined, "2"), "12bye")
}
