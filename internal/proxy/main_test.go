package proxy

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/test/engine"
	"github.com/drover-lvs/drover/test/must"
)

// TestMain makes the test binary a proxy if its arguments are "proxy FOLDER". That is the successor in upgrades. With
// "separate FOLDER", it drops root.
func TestMain(m *testing.M) {
	privsep.Main(testHelper)
	if len(os.Args) != 3 || os.Args[1] != "proxy" && os.Args[1] != "separate" {
		os.Exit(m.Run())
	}

	ctx, stop := signal.NotifyContext(context.Background(), unix.SIGTERM)
	defer stop()

	o := optionsIn(os.Args[2])
	o.LimitMemory = func(bytes int64) { debug.SetMemoryLimit(bytes) }

	var err error
	o.Predecessor, err = Inherit()
	if err == nil {
		if os.Args[1] == "separate" {
			o.Command[1] = "separate"
			o.Log = slog.Default()
			defer must.Get(Separate(&o, testHelper, o.File, privsep.Nobody))()
		}

		var p *Proxy
		p, err = Start(o)
		if err == nil {
			p.Run(ctx)
		}
	}
}

func optionsIn(folder string) Options {
	return Options{
		Name: "test", File: filepath.Join(folder, "conf"), Socket: filepath.Join(folder, "sock"), State: folder, Log: slog.New(slog.DiscardHandler),
		Command: []string{os.Args[0], "proxy", folder}, DrainTimeout: time.Minute, StopTimeout: time.Minute,
		Load: func() (*model.Config, error) {
			c, _, err := proxyconf.Load(filepath.Join(folder, "conf"), syntax.Options{})
			if err == nil && engine.IsStandard() {
				c.StandardEngine = true
			}
			return c, err
		},
	}
}

// A fixture is a proxy in this process.
type fixture struct {
	*Proxy
	t       *testing.T
	folder  string
	api     *Client
	address string // of its first listener
	stop    func()
	ended   chan struct{}
}

// site returns the blocks of a site that sends all to the servers. More lines for the site begin with a newline.
func site(listen string, servers ...string) string {
	text := "pool web {\n"
	for _, s := range servers {
		text += "real_server " + strings.Replace(s, ":", " ", 1) + "\n"
	}
	return text + "}\nsite * {\npool web\nlisten " + listen + "\n}\n"
}

// freePort reserves a port for the test. The socket doesn't listen, so a proxy can bind the port too.
func freePort(t *testing.T) string {
	fd := must.Get(unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0))
	t.Cleanup(func() { unix.Close(fd) })

	must.NoError(t, errors.Join(unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1), unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}})))
	return fmt.Sprint("127.0.0.1:", must.Get(unix.Getsockname(fd)).(*unix.SockaddrInet4).Port)
}

func start(t *testing.T, blocks string) *fixture {
	f := &fixture{t: t, folder: must.Get(os.MkdirTemp("", "proxy"))} // short, for the socket
	t.Cleanup(func() { _ = os.RemoveAll(f.folder) })

	f.write(blocks)
	f.run()
	return f
}

func (f *fixture) run() {
	f.t.Helper()

	o := optionsIn(f.folder)
	p, err := Start(o)
	if err != nil {
		f.t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		p.Run(ctx)
	}()

	f.Proxy = p
	f.api = NewClient("test", o.Socket)
	f.address = p.Status().Listeners[0].Address
	f.ended = ended

	f.stop = func() {
		cancel()
		<-ended
	}
	f.t.Cleanup(func() {
		p.cut()
		f.stop()
	})
}

func (f *fixture) write(blocks string) {
	if err := os.WriteFile(filepath.Join(f.folder, "conf"), []byte("drover {\n"+blocks+"}\n"), 0o600); err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) reload(blocks string) {
	f.t.Helper()
	f.write(blocks)
	if _, err := f.api.Reload(f.t.Context()); err != nil {
		f.t.Fatal(err)
	}
}

// upgrade returns the PID of the successor, which ends with the test.
func (f *fixture) upgrade() int {
	f.t.Helper()

	next, err := f.api.Upgrade(f.t.Context())
	if err != nil {
		f.t.Fatal(err)
	}

	process := must.Get(os.FindProcess(next.PID))
	f.t.Cleanup(func() {
		_ = process.Kill()
		_, _ = process.Wait()
	})

	return next.PID
}

// codes returns the level and the problems of the verdict.
func (f *fixture) codes() string {
	v := must.Get(f.api.Status(f.t.Context())).Verdict
	text := string(v.Level)
	for _, p := range v.Problems {
		text += " " + string(p.Code)
	}
	return text
}

func expect(t *testing.T, what string, got, want any) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// backend answers with its name, or at /client with X-Forwarded-For. It echoes on upgraded connections.
func backend(t *testing.T, name string) *httptest.Server {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Upgrade") != "":
			c, buffered, _ := http.NewResponseController(w).Hijack()
			defer c.Close()

			fmt.Fprint(c, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
			_, _ = io.Copy(c, buffered)
		case r.URL.Path == "/client":
			fmt.Fprint(w, r.Header.Get("X-Forwarded-For"))
		default:
			fmt.Fprint(w, name)
		}
	}))
	t.Cleanup(s.Close)

	return s
}

func addressOf(s *httptest.Server) string { return s.Listener.Addr().String() }

// A conn is a client that never retries, unlike net/http's.
type conn struct {
	net.Conn
	in     *bufio.Reader
	closes bool // the last response said so
}

func dial(address string) (*conn, error) {
	c, err := net.Dial("tcp", address)
	if err != nil {
		return nil, err
	}
	return &conn{Conn: c, in: bufio.NewReader(c)}, c.SetDeadline(time.Now().Add(time.Minute))
}

// send returns the body of a 200 response, another status, or the error.
func (c *conn) send(request string) string {
	fmt.Fprint(c, request)
	r, err := http.ReadResponse(c.in, nil)
	c.closes = err != nil || r.Close
	if err != nil {
		return err.Error()
	}

	body, err := io.ReadAll(r.Body)
	if err != nil || r.StatusCode != http.StatusOK {
		return fmt.Sprint(r.StatusCode, " ", err)
	}

	return string(body)
}

const plainGet = "GET / HTTP/1.1\r\nHost: example.com\r\n\r\n"

func once(address, request string) string {
	c, err := dial(address)
	if err != nil {
		return err.Error()
	}
	defer c.Close()
	return c.send(request)
}

// A load is four clients that keep their connections, two that don't, and one that speaks HTTP/2.
type load struct {
	t       *testing.T
	answers atomic.Int64
	stopped atomic.Bool
	clients sync.WaitGroup
}

func startLoad(t *testing.T, address string) *load {
	l := &load{t: t}
	t.Cleanup(l.stop)

	for i := range 6 {
		l.clients.Go(func() {
			for !l.stopped.Load() && l.connection(address, i < 4) {
			}
		})
	}

	l.clients.Go(func() { l.http2(address) })
	return l
}

func (l *load) http2(address string) {
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()

	for !l.stopped.Load() {
		r, err := transport.RoundTrip(must.Get(http.NewRequest("GET", "http://"+address, nil)))
		if err != nil || r.StatusCode != http.StatusOK {
			l.t.Errorf("an HTTP/2 request has failed: %v, %v", r, err)
			return
		}
		r.Body.Close()
	}
}

func (l *load) connection(address string, keep bool) bool {
	c, err := dial(address)
	if err != nil {
		l.t.Error(err)
		return false
	}
	defer c.Close()

	for more := true; more; more = keep && !c.closes && !l.stopped.Load() {
		if got := c.send(plainGet); len(got) != 1 {
			l.t.Errorf("request %d has failed: %s", l.answers.Load(), got)
			return false
		}
		l.answers.Add(1)
	}

	if !keep {
		time.Sleep(time.Millisecond) // spares the machine's ports
	}

	return true
}

// await waits for n more answers.
func (l *load) await(n int64) {
	n += l.answers.Load()
	must.Eventually(l.t, "the clients get answers", func() bool { return l.answers.Load() >= n || l.t.Failed() })
}

func (l *load) stop() {
	l.stopped.Store(true)
	l.clients.Wait()
}
