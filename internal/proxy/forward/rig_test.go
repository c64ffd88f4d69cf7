package forward

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
	"github.com/drover-lvs/drover/test/engine"
)

// A rig is a proxy with one site and one pool, and the pool's servers. Its network is in memory, where time is
// synctest's, or on the loopback interface.
type rig struct {
	testing.TB
	config  model.Config
	site    *model.Site
	pool    *model.Pool
	from    string // the address of the next client in memory
	handler *Handler
	pools   *upstream.Set
	records chan Record

	sockets   bool
	front     net.Listener
	listeners map[netip.AddrPort]net.Listener
}

func newRig(t testing.TB, sockets bool) *rig {
	r := &rig{
		TB: t, sockets: sockets, from: "203.0.113.7:4000", pools: upstream.New(upstream.Options{}),
		records: make(chan Record, 2000), listeners: map[netip.AddrPort]net.Listener{},
	}

	r.config.Sites = []model.Site{{Hosts: []string{"*"}, Listen: []model.Listener{{Address: ":80"}}, Default: model.Actions{Pool: "web"}}}
	r.config.Pools = []model.Pool{{Name: "web", Scheduler: model.RoundRobin, Quorum: 1, Retries: 1}}
	r.config.Buffers = model.Buffers{Disk: 8 << 20, Folder: os.TempDir()} // an endless server would fill the default
	r.site = &r.config.Sites[0]
	r.pool = &r.config.Pools[0]

	return r
}

// inMemory runs a subtest with a rig in a synctest bubble.
func inMemory(t *testing.T, name string, test func(*rig)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			t.Cleanup(func() { time.Sleep(2 * time.Hour) }) // until every server's sleep has ended
			test(newRig(t, false))
		})
	})
}

func (r *rig) listen() net.Listener {
	var l net.Listener = &memoryListener{
		addr:  net.TCPAddrFromAddrPort(netip.MustParseAddrPort(fmt.Sprintf("198.51.100.%d:80", len(r.listeners)+1))),
		conns: make(chan net.Conn), closed: make(chan struct{}),
	}

	if r.sockets {
		var err error
		l, err = net.Listen("tcp", "127.0.0.1:0")
		r.must(err)
	}

	r.listeners[l.Addr().(*net.TCPAddr).AddrPort()] = l
	r.Cleanup(func() { l.Close() })

	return l
}

// addListener adds a server to the pool.
func (r *rig) addListener() net.Listener {
	l := r.listen()
	addr := l.Addr().(*net.TCPAddr).AddrPort()
	r.pool.Servers = append(r.pool.Servers, model.Server{Host: addr.Addr().String(), Port: addr.Port(), Weight: 1})
	return l
}

// connKey lets a server tell its connections apart.
type connKey struct{}

func flush(w http.ResponseWriter) { w.(http.Flusher).Flush() }

func (r *rig) serveHTTP(l net.Listener, h http.Handler) {
	server := &http.Server{Handler: h, Protocols: new(http.Protocols)}
	server.ConnContext = func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) }
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	go func() { _ = server.Serve(l) }()
	r.Cleanup(func() { server.Close() })
}

func (r *rig) addServer(h http.HandlerFunc) { r.serveHTTP(r.addListener(), h) }

// addRawServer adds a server that runs serve for each connection, and then closes it.
func (r *rig) addRawServer(serve func(*wire)) {
	l := r.addListener()
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}

			go func() {
				defer conn.Close()
				serve(newWire(conn))
			}()
		}
	}()
}

// addMirror adds a server that answers with the request line, the sorted headers and the body that it got.
func (r *rig) addMirror() {
	r.addServer(func(w http.ResponseWriter, q *http.Request) {
		body, err := io.ReadAll(q.Body)
		if err != nil {
			return
		}

		var text strings.Builder
		fmt.Fprintf(&text, "%s %s\nHost: %s\n", q.Method, q.RequestURI, q.Host)
		_ = q.Header.Write(&text)
		text.Write(body)
		_ = q.Trailer.Write(&text)
		fmt.Fprint(w, strings.ReplaceAll(text.String(), "\r", ""))
	})
}

// load starts the proxy, or reloads it.
func (r *rig) load() {
	r.Helper()

	if r.handler == nil {
		options := Options{Pools: r.pools, Observe: func(record *Record) {
			if len(r.records) < cap(r.records)/2 { // so that it never waits
				r.records <- lasting(record)
			}
		}}

		if !r.sockets {
			http2 := r.pool.Protocol == model.HTTP2
			options.Dial = func(_ context.Context, to netip.AddrPort) (net.Conn, error) {
				conn, err := r.listeners[to].(*memoryListener).dial("198.51.100.200:5000")
				if err == nil && http2 {
					conn = withSendBuffer(conn)
				}
				return conn, err
			}
		}

		r.handler = New(options)
		r.front = r.listen()
		engine.Serve(r, r.front, r.handler, r.site.Listen[0].Address)
		r.Cleanup(r.handler.Close)
	}

	config, err := r.handler.Prepare(&r.config)
	r.must(err)
	r.pools.Set(r.config.Pools)
	r.handler.Set(config)
}

// lasting returns a copy of a record that outlives its request.
func lasting(record *Record) Record {
	r := *record
	q := record.Request
	r.Path = strings.Clone(r.Path)
	r.Request = &message.Request{Method: strings.Clone(q.Method), Target: strings.Clone(q.Target)}
	return r
}

// connect opens a client's connection to the proxy.
func (r *rig) connect() *wire {
	r.Helper()

	if r.handler == nil {
		r.load()
	}

	conn, err := r.dial(context.Background(), "", "")
	r.must(err)
	r.Cleanup(func() { conn.Close() })

	return newWire(conn)
}

func (r *rig) dial(context.Context, string, string) (net.Conn, error) {
	if r.sockets {
		return net.Dial("tcp", r.front.Addr().String())
	}
	return r.front.(*memoryListener).dial(r.from)
}

// http2Client returns a client that speaks HTTP/2 to the proxy.
func (r *rig) http2Client() *http.Client {
	r.load()
	transport := &http.Transport{DialContext: r.dial, Protocols: new(http.Protocols), DisableCompression: true}
	transport.Protocols.SetUnencryptedHTTP2(true)
	r.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

// send sends a raw request on a new connection. In the text, | stands for CRLF.
func (r *rig) send(request string) reply {
	r.Helper()
	w := r.connect()
	defer w.Close()
	go w.send(request)
	method, _, _ := strings.Cut(request, " ")
	return w.reply(method)
}

// get sends a GET with more header lines.
func (r *rig) get(target string, headers ...string) reply {
	r.Helper()
	return r.send("GET " + target + " HTTP/1.1|" + strings.Join(append(headers, "Host: example.com"), "|") + "||")
}

func (r *rig) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *rig) check(what string, got, want any) {
	r.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		r.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// file writes a file with this name in a new folder.
func (r *rig) file(name, content string) string {
	path := filepath.Join(r.TempDir(), name)
	r.must(os.WriteFile(path, []byte(content), 0o600))
	return path
}

// A wire is a connection on which a test speaks HTTP by hand.
type wire struct {
	net.Conn
	in *bufio.Reader
}

func newWire(conn net.Conn) *wire { return &wire{conn, bufio.NewReader(conn)} }

func (w *wire) send(text string) { _, _ = io.WriteString(w, strings.ReplaceAll(text, "|", "\r\n")) }

// head reads up to an empty line. It returns "" if the connection ends first.
func (w *wire) head() (text string) {
	for !strings.HasSuffix(text, "||") {
		line, err := w.in.ReadString('\n')
		if err != nil {
			return ""
		}
		text += strings.ReplaceAll(line, "\r\n", "|")
	}

	return text
}

type reply struct {
	status          int // 0 if there was no response
	header, trailer http.Header
	body            string
	err             error
}

func (w *wire) reply(method string) reply {
	response, err := http.ReadResponse(w.in, &http.Request{Method: method})
	if err != nil {
		return reply{err: err}
	}
	body, err := io.ReadAll(response.Body)
	return reply{response.StatusCode, response.Header, response.Trailer, string(body), err}
}

type memoryListener struct {
	addr   net.Addr
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (l *memoryListener) Addr() net.Addr { return l.addr }

func (l *memoryListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *memoryListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// dial joins two pipes with a copy, which buffers as sockets do.
func (l *memoryListener) dial(from string) (net.Conn, error) {
	client, a := net.Pipe()
	b, server := net.Pipe()
	select {
	case l.conns <- memoryConn{server, l.addr, net.TCPAddrFromAddrPort(netip.MustParseAddrPort(from))}:
	case <-l.closed:
		return nil, syscall.ECONNREFUSED
	}

	for _, ends := range [][2]net.Conn{{a, b}, {b, a}} {
		go func() {
			if _, err := io.Copy(ends[0], ends[1]); err == nil {
				ends[0].Close()
			}
		}()
	}

	return client, nil
}

type memoryConn struct {
	net.Conn
	local, remote net.Addr
}

func (c memoryConn) LocalAddr() net.Addr  { return c.local }
func (c memoryConn) RemoteAddr() net.Addr { return c.remote }
