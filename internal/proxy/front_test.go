package proxy

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/engine"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/selfsigned"
	"github.com/drover-lvs/drover/test/tier"
)

// writeCertificate writes a certificate and its key to one file.
func writeCertificate(t *testing.T, path, name string) {
	certificate, key := selfsigned.PEM(&x509.Certificate{DNSNames: []string{name}})
	must.NoError(t, os.WriteFile(path, append(certificate, key...), 0o600))
}

func TestProtocolsAndCertificates(t *testing.T) {
	secure := freePort(t)
	plain := freePort(t)

	folder := t.TempDir()
	blocks := site(plain, addressOf(backend(t, "a")))
	for _, name := range []string{"one.example", "two.example"} {
		writeCertificate(t, filepath.Join(folder, name), name)
		blocks += fmt.Sprintf("site %s {\nlisten %s tls\ncertificate %s/%[1]s\npool web\n}\n", name, secure, folder)
	}

	f := start(t, blocks)
	get := func(url, name string, enable func(*http.Protocols, bool)) string {
		transport := &http.Transport{Protocols: new(http.Protocols), TLSClientConfig: &tls.Config{ServerName: name, InsecureSkipVerify: true}}
		defer transport.CloseIdleConnections()

		enable(transport.Protocols, true)
		request := must.Get(http.NewRequest("GET", url, nil))
		request.Host = name

		r := must.Get(transport.RoundTrip(request))
		defer r.Body.Close()

		got := r.Proto + " " + string(must.Get(io.ReadAll(r.Body)))
		if r.TLS != nil {
			got += " " + r.TLS.PeerCertificates[0].DNSNames[0]
		}

		return got
	}

	expect(t, "h2c", get("http://"+plain, "x", (*http.Protocols).SetUnencryptedHTTP2), "HTTP/2.0 a")
	expect(t, "TLS", get("https://"+secure, "one.example", (*http.Protocols).SetHTTP1), "HTTP/1.1 a one.example")
	expect(t, "h2", get("https://"+secure, "two.example", (*http.Protocols).SetHTTP2), "HTTP/2.0 a two.example")
	writeCertificate(t, filepath.Join(folder, "two.example"), "renewed")
	f.reload(blocks)
	expect(t, "after a reload", get("https://"+secure, "two.example", (*http.Protocols).SetHTTP2), "HTTP/2.0 a renewed")
}

func TestReloadChangesTheEngine(t *testing.T) {
	blocks := site(freePort(t), addressOf(backend(t, "a")))
	f := start(t, blocks+"proxy {\nhttp_engine standard\n}\n")
	keepsAfterChunks := func() bool { // which net/http can't
		c := must.Get(dial(f.address))
		defer c.Close()
		return c.send("POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n") == "a" && !c.closes
	}

	expect(t, "standard", keepsAfterChunks(), false)
	l := startLoad(t, f.address)
	l.await(50)
	f.reload(blocks)
	l.await(50)
	expect(t, "own", keepsAfterChunks(), !engine.IsStandard())
}

func TestProxyProtocol(t *testing.T) {
	const header, request = "PROXY TCP4 203.0.113.7 192.0.2.1 4000 80\r\n", "GET /client HTTP/1.1\r\nHost: x\r\n\r\n"
	listen := freePort(t)
	a := addressOf(backend(t, "a"))
	f := start(t, site(listen+" accept_proxy 127.0.0.0/8", a))
	silent := must.Get(dial(listen)) // must not hold up the others
	defer silent.Close()

	expect(t, "with a header", once(listen, header+request), "203.0.113.7")
	if got := once(listen, request); got == "127.0.0.1" {
		t.Error("a sender was served without a header")
	}

	f.reload(site(listen+" accept_proxy 192.0.2.0/24", a))
	expect(t, "another peer", once(listen, request), "127.0.0.1")
	expect(t, "another peer with a header", once(listen, header+request), "400 <nil>")
}

func TestLimits(t *testing.T) {
	listen := freePort(t)
	a := addressOf(backend(t, "a"))
	f := start(t, site(listen, a)+"proxy {\nmax_connections 1\nmax_header 8K\n}\n")

	expect(t, "a long header", once(listen, "GET / HTTP/1.1\r\nHost: x\r\nX: "+strings.Repeat("x", 13<<10)+"\r\n\r\n"), "431 <nil>")
	first := must.Get(dial(listen))
	expect(t, "the first client", first.send("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nExpect: 100-continue\r\n\r\n"), "100 <nil>")

	second := make(chan string)
	began := time.Now()
	go func() { second <- once(listen, plainGet) }()
	must.Eventually(t, "the second client waits", func() bool { return f.Status().Connections.LastFull.After(began) })
	expect(t, "verdict", f.codes(), "critical proxy_connections_full")
	expect(t, "the busy client", first.send("x"), "a")
	must.Eventually(t, "the first client has to yield", func() bool { return first.closes || first.send(plainGet) != "a" })
	first.Close()
	expect(t, "the second client", <-second, "a")

	f.reload(site(listen, a) + "proxy {\nheader_timeout 0.05\n}\n")
	got := once(listen, "GET / HTTP/1.1\r\n")
	if !strings.HasSuffix(got, "EOF") && !strings.HasPrefix(got, "40") {
		t.Errorf("an unfinished header: %s", got)
	}
}

func TestAddressThatIsNotLocal(t *testing.T) {
	f := start(t, site("203.0.113.199:8080", addressOf(backend(t, "a"))))
	expect(t, "verdict", f.codes(), "notice proxy_address_absent")
}

func TestSlowClientsStayUnderMemoryCap(t *testing.T) {
	tier.Slow(t)

	const clients, limit = 5000, 256 << 10 // kB
	f := start(t, site(freePort(t), addressOf(backend(t, "a")))+"proxy {\nheader_timeout 10m\n}\n")
	pid := f.upgrade() // so that it has a process to itself

	<-f.ended
	for range clients {
		c := must.Get(dial(f.address))
		defer c.Close()
		fmt.Fprint(c, "GET / HTTP/1.1\r\nHost: x\r\nCookie: "+strings.Repeat("x", 8<<10))
	}

	must.Eventually(t, "all are accepted", func() bool { return must.Get(f.api.Status(t.Context())).Connections.Open == clients })
	expect(t, "a further client", once(f.address, plainGet), "a")
	_, line, _ := strings.Cut(string(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)))), "VmHWM:")
	var peak int
	must.Get(fmt.Sscan(line, &peak))
	t.Logf("%d kB at most", peak)
	if peak > limit {
		t.Errorf("that is above %d kB", limit)
	}
}
