package proxy

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

func TestFullProxyEvictsIdleConnections(t *testing.T) {
	t.Parallel() // it waits for the grace
	const http2 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00"
	const stream = "\x00\x00\x06\x01\x05\x00\x00\x00\x01\x82\x86\x84\x01\x01a" // GET http://a/
	from := func(client string) string { return "PROXY TCP6 " + client + " 2001:db8::80 4000 80\r\n" }
	certificate, server := filepath.Join(t.TempDir(), "pem"), addressOf(backend(t, "~"))
	writeCertificate(t, certificate, "a")
	var rows sync.WaitGroup
	defer rows.Wait()
	for _, row := range []struct{ name, listen, sent string }{
		{"silent", "", ""},
		{"after a response", "", plainGet},
		{"within a header", "", "GET / HTTP/1.1\r\nHo"},
		{"within the second header", "", plainGet + "GET / HTTP/1.1\r\nHo"},
		{"within a handshake", " tls", "\x16\x03\x01"},
		{"HTTP/2", "", http2},
		{"HTTP/2 after a response", "", http2 + stream},
		{"before a PROXY header", " accept_proxy all", ""},
		{"after a PROXY header", " accept_proxy all", from("2001:db8:2::1") + plainGet},
	} {
		visitors, greedy := freePort(t), freePort(t)
		f := start(t, site(visitors+" accept_proxy all\nlisten "+greedy+row.listen+"\ncertificate "+certificate, server)+
			"proxy {\nmax_connections 4\nheader_timeout 10m\n}\n")
		oldest := must(dial(visitors))
		expect(t, row.name, oldest.send(from("2001:db8:1::1")+plainGet), "~")
		for range 3 {
			c := must(dial(greedy))
			t.Cleanup(func() { c.Close() })
			fmt.Fprint(c, row.sent)
			if strings.Contains(row.sent, plainGet) || strings.HasSuffix(row.sent, stream) {
				must(c.in.ReadString('~')) // the response's body
			}
		}
		eventually(t, "the proxy is full", func() bool { return f.Status().Connections.Open == 4 })
		rows.Go(func() {
			defer oldest.Close()
			expect(t, row.name+": a new visitor", once(visitors, from("2001:db8:3::1")+plainGet), "~")
			expect(t, row.name+": the oldest visitor", oldest.send(plainGet), "~")
		})
	}
}

func TestFullProxyKeepsBusyConnections(t *testing.T) {
	t.Parallel()
	arrived, finish := make(chan bool), make(chan bool)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/slow" {
			arrived <- true
			<-finish
		}
		fmt.Fprint(w, "a")
	}))
	defer server.Close()
	f := start(t, site(freePort(t), addressOf(server))+"proxy {\nmax_connections 5\nheader_timeout 10m\n}\n")
	pipelined := must(dial(f.address))
	defer pipelined.Close()
	pipelined.send(plainGet + "GET /slow HTTP/1.1\r\nHost: a\r\n\r\n")
	<-arrived
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	stream := make(chan error)
	go func() {
		r, err := transport.RoundTrip(must(http.NewRequest("GET", "http://"+f.address+"/slow", nil)))
		if err == nil {
			_, err = io.ReadAll(r.Body)
		}
		stream <- err
	}()
	<-arrived
	for range 3 {
		defer must(dial(f.address)).Close()
	}
	expect(t, "a new visitor", once(f.address, plainGet), "a")
	close(finish)
	expect(t, "evicted", f.Status().Connections.Evicted, uint64(1))
	expect(t, "the pipelined request", pipelined.send(""), "a")
	expect(t, "the HTTP/2 request", <-stream, nil)
}
