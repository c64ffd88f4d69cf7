package proxy

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/slots"
	"github.com/drover-lvs/drover/test/engine"
	"github.com/drover-lvs/drover/test/must"
)

const http2 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00" // with empty settings

func streamID(id int) string { return string(binary.BigEndian.AppendUint32(nil, uint32(id))) }

// slowStream returns the HTTP/2 request GET http://a/slow.
func slowStream(id int) string {
	return "\x00\x00\x0c\x01\x05" + streamID(id) + "\x82\x86\x04\x05/slow\x01\x01a"
}

// A failingListener fails each Accept.
type failingListener struct {
	net.Listener
	err error
}

func (l failingListener) Accept() (net.Conn, error) { return nil, l.err }

// The bubble's clock is far in the past, so the status of other tests shows no shortage.
func TestAcceptRecordsLackOfFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for cause, want := range map[error]bool{syscall.EMFILE: true, syscall.ENFILE: true, net.ErrClosed: false} {
			time.Sleep(time.Second)

			l := clientListener{Listener: failingListener{err: cause}}
			_, err := l.acceptUnreserved()
			expect(t, "the error", err, cause)
			expect(t, fmt.Sprint("a shortage after ", cause), slots.LastShortage(slots.Files).Equal(time.Now()), want)
		}
	})
}

func TestFullProxyEvictsIdleConnections(t *testing.T) {
	t.Parallel() // it waits for the grace

	const stream = "\x00\x00\x06\x01\x05\x00\x00\x00\x01\x82\x86\x84\x01\x01a" // GET http://a/
	from := func(client string) string { return "PROXY TCP6 " + client + " 2001:db8::80 4000 80\r\n" }
	certificate := filepath.Join(t.TempDir(), "pem")
	server := addressOf(backend(t, "~"))

	writeCertificate(t, certificate, "a")
	var rows sync.WaitGroup
	defer rows.Wait()

	for _, row := range []struct{ name, listen, sent string }{
		{"silent", "", ""},
		{"after a response", "", plainGet},
		{"within a header", "", "GET / HTTP/1.1\r\nHo"},
		{"within the second header", "", plainGet + "GET / HTTP/1.1\r\nHo"},
		{"within a refused body", "", "CONNECT a:80 HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nx"},
		{"within a handshake", " tls", "\x16\x03\x01"},
		{"HTTP/2", "", http2},
		{"HTTP/2 after a response", "", http2 + stream},
		{"before a PROXY header", " accept_proxy all", ""},
		{"after a PROXY header", " accept_proxy all", from("2001:db8:2::1") + plainGet},
	} {
		if row.name == "within a refused body" && !engine.IsStandard() {
			continue // it has given up its slot
		}

		visitors, greedy := freePort(t), freePort(t)
		f := start(t, site(visitors+" accept_proxy all\nlisten "+greedy+row.listen+"\ncertificate "+certificate, server)+
			"proxy {\nmax_connections 4\nheader_timeout 10m\n}\n")
		oldest := must.Get(dial(visitors))
		expect(t, row.name, oldest.send(from("2001:db8:1::1")+plainGet), "~")

		for range 3 {
			c := must.Get(dial(greedy))
			t.Cleanup(func() { c.Close() })

			fmt.Fprint(c, row.sent)
			if strings.Contains(row.sent, plainGet) || strings.HasSuffix(row.sent, stream) {
				must.Get(c.in.ReadString('~')) // the response's body
			}
		}

		must.Eventually(t, "the proxy is full", func() bool { return f.Status().Connections.Open == 4 })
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
	pipelined := must.Get(dial(f.address))
	defer pipelined.Close()

	pipelined.send(plainGet + "GET /slow HTTP/1.1\r\nHost: a\r\n\r\n")
	<-arrived
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()

	stream := make(chan error)
	go func() {
		r, err := transport.RoundTrip(must.Get(http.NewRequest("GET", "http://"+f.address+"/slow", nil)))
		if err == nil {
			_, err = io.ReadAll(r.Body)
		}
		stream <- err
	}()

	<-arrived
	for range 3 {
		defer must.Get(dial(f.address)).Close()
	}

	expect(t, "a new visitor", once(f.address, plainGet), "a")
	close(finish)
	expect(t, "evicted", f.Status().Connections.Evicted, uint64(1))
	expect(t, "the pipelined request", pipelined.send(""), "a")
	expect(t, "the HTTP/2 request", <-stream, nil)
}

func TestOneClientsSlowRequestsShutNobodyOut(t *testing.T) {
	t.Parallel() // it waits for the grace

	const allowed, slots = 2, 4
	from := func(client string) string { return "PROXY TCP6 " + client + " 2001:db8::80 4000 80\r\n" }
	var rows sync.WaitGroup
	defer rows.Wait()

	for name, sent := range map[string]string{
		"uploads":    "POST /slow HTTP/1.1\r\nHost: a\r\nContent-Length: 99000\r\n\r\n" + strings.Repeat("x", 65<<10), // more than the proxy collects
		"downloads":  "GET /slow HTTP/1.1\r\nHost: a\r\n\r\n",
		"WebSockets": "GET /slow HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n",
		"streams":    http2 + slowStream(1) + slowStream(3) + slowStream(5),
	} {
		var slow atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/slow" {
				fmt.Fprint(w, "a")
				return
			}

			c, _, _ := http.NewResponseController(w).Hijack()
			defer c.Close()

			slow.Add(1)
			if r.Header["Upgrade"] != nil {
				fmt.Fprint(c, "HTTP/1.1 101 OK\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
			} else if r.Method == http.MethodGet {
				fmt.Fprint(c, "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nx")
			}

			<-t.Context().Done()
		}))
		t.Cleanup(server.Close)

		listen := freePort(t)
		f := start(t, site(listen+" accept_proxy all", addressOf(server))+
			fmt.Sprintf("proxy {\nheader_timeout 10m\nmax_connections %d\nmax_client_requests %d\n}\n", slots, allowed))

		for i := range slots {
			c := must.Get(dial(listen))
			t.Cleanup(func() { c.Close() })
			go fmt.Fprint(c, from(fmt.Sprint("2001:db8:1::", i))+sent)
		}

		open := slots
		if name == "uploads" && !engine.IsStandard() {
			open = allowed // the refused ones give up their slots
		}

		must.Eventually(t, name+" fill the proxy", func() bool { return slow.Load() == allowed && f.Status().Connections.Open == open })
		rows.Go(func() {
			expect(t, name+": a visitor", once(listen, from("2001:db8:2::1")+plainGet), "a")
			expect(t, name+": that client", once(listen, from("2001:db8:1::9")+plainGet), "429 <nil>")
			expect(t, name+" that the server got", slow.Load(), int32(allowed))
		})
	}
}

func TestEndlessRequestsKeepNoSlot(t *testing.T) {
	t.Parallel() // it waits for the grace

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/slow" {
			<-r.Context().Done()
		}
		fmt.Fprint(w, "a")
	}))
	t.Cleanup(server.Close)

	var rows sync.WaitGroup
	defer rows.Wait()

	for name, next := range map[string]func(n int) string{
		"refused upgrades": func(int) string {
			return "GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n"
		},
		"cancelled streams": func(n int) string {
			switch id := n | 1; {
			case n == 0:
				return http2 + slowStream(id)
			case n%2 == 0:
				return slowStream(id)
			default:
				return "\x00\x00\x04\x03\x00" + streamID(id) + "\x00\x00\x00\x08" // RST_STREAM
			}
		},
	} {
		f := start(t, site(freePort(t), addressOf(server))+"proxy {\nmax_connections 1\nheader_timeout 10m\n}\n")
		greedy := must.Get(dial(f.address))
		t.Cleanup(func() { greedy.Close() })

		go func() { _, _ = io.Copy(io.Discard, greedy.in) }()
		go func() {
			for n, err := 0, error(nil); err == nil; n++ {
				_, err = fmt.Fprint(greedy, next(n))
				time.Sleep(300 * time.Millisecond) // within the grace, but long enough for the proxy to notice a cancellation
			}
		}()

		must.Eventually(t, "the proxy is full", func() bool { return f.Status().Connections.Open == 1 })
		rows.Go(func() { expect(t, name+": a visitor", once(f.address, plainGet), "a") })
	}
}

func TestRequestRenewsTheGrace(t *testing.T) {
	t.Parallel() // it waits for the grace

	f := start(t, site(freePort(t), addressOf(backend(t, "a")))+"proxy {\nmax_connections 2\nheader_timeout 10m\n}\n")
	older := must.Get(dial(f.address))
	newer := must.Get(dial(f.address))
	defer older.Close()
	defer newer.Close()

	must.Eventually(t, "the proxy is full", func() bool { return f.Status().Connections.Open == 2 })
	expect(t, "a refused upgrade", older.send("GET / HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\n\r\n"), "a")
	expect(t, "a visitor", once(f.address, plainGet), "a")
	expect(t, "the older connection", older.send(plainGet), "a")
}
