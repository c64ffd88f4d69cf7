package console

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/console/directory/directorytest"
	"github.com/drover-lvs/drover/internal/daemon/audit"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/test/must"
)

const password = directorytest.Password

type object = map[string]any

// A site is a console with a clock that the test moves and cheap hashes. Behind it is the director's gate with a stream
// in fast motion; test/api has the console with a whole director.
type site struct {
	*Console
	t            *testing.T
	folder, host string
	elapsed      atomic.Int64
	serve        func(*Console, context.Context, net.Listener) error
	findProxies  func() []*proxy.Client
	stop         func()
	browsers     byte
	streams      atomic.Int32
}

func newSite(t *testing.T, more ...control.Route) *site {
	return startSite(t, (*Console).Serve, more)
}

// newStillSite returns a console that only answers requests. The test runs each recheck, sync and sweep itself.
func newStillSite(t *testing.T, more ...control.Route) *site {
	return startSite(t, func(c *Console, ctx context.Context, l net.Listener) error {
		server := c.server()
		defer server.Close()

		go func() { _ = server.ServeTLS(l, "", "") }()
		return control.Serve(ctx, c.shell, control.Handler(c.shellRoutes(), nil))
	}, more)
}

func startSite(t *testing.T, serve func(*Console, context.Context, net.Listener) error, more []control.Route) *site {
	folder, err := os.MkdirTemp("", "console") // t.TempDir may be too long for a socket
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, os.RemoveAll(folder)) })

	s := &site{t: t, folder: folder, serve: serve}
	s.listen("director.sock", append(s.directorRoutes(), more...)...)
	s.start()

	return s
}

func (s *site) listen(socket string, routes ...control.Route) {
	l, err := control.Listen(s.file(socket))
	must.NoError(s.t, err)
	go func() { _ = control.Serve(s.t.Context(), l, control.Handler(routes, nil)) }()
}

func (s *site) file(name string) string { return filepath.Join(s.folder, name) }

func (s *site) pass(d time.Duration) { s.elapsed.Add(int64(d)) }

func (s *site) directorRoutes() []control.Route {
	return []control.Route{
		{Pattern: "GET /v1/whoami", Handle: func(w http.ResponseWriter, r *http.Request) error {
			return json.NewEncoder(w).Encode(r.Header)
		}},
		{Pattern: "GET /v1/stream", Handle: func(w http.ResponseWriter, _ *http.Request) (err error) {
			s.streams.Add(1)
			defer s.streams.Add(-1)

			for w.Header().Set("Content-Type", "text/event-stream"); err == nil; time.Sleep(time.Millisecond) {
				fmt.Fprintf(w, "data: %01000d\n", 0)
				err = http.NewResponseController(w).Flush()
			}

			return nil
		}},
	}
}

func (s *site) start() {
	log, err := os.Create(s.file("log"))
	must.NoError(s.t, err)

	c, err := Open(Options{
		Name: "lvs1", State: s.folder, Director: s.file("director.sock"), Cert: s.file("own.crt"), Key: s.file("own.key"),
		Logins: s.file("logins.conf"), Proxies: s.findProxies, Log: slog.New(slog.NewTextHandler(log, nil)),
	})
	must.NoError(s.t, err)
	began := time.Now()
	c.now = func() time.Time { return began.Add(time.Duration(s.elapsed.Load())) }
	c.cost = cost{1, 8}
	c.strangers.freeMemory = func() {}
	c.known.freeMemory = func() {}

	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.NoError(s.t, err)
	ctx, cancel := context.WithCancel(s.t.Context())
	done := make(chan error)
	go func() { done <- s.serve(c, ctx, l) }()
	s.Console = c
	s.host = l.Addr().String()

	s.stop = sync.OnceFunc(func() {
		cancel()
		must.NoError(s.t, <-done)
		log.Close()
	})
	s.t.Cleanup(s.stop)
}

// A browser has its own cookies and its own address.
type browser struct {
	*http.Client
	site   *site
	header http.Header
	last   *http.Response
	body   []byte
}

func (s *site) browser() *browser {
	s.browsers++
	jar, _ := cookiejar.New(nil)
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 1, s.browsers)}}
	cheap := &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}}
	transport := &http.Transport{DialContext: dialer.DialContext, TLSClientConfig: cheap, ForceAttemptHTTP2: s.browsers%2 == 1}
	return &browser{Client: &http.Client{Jar: jar, Transport: transport, Timeout: 2 * time.Minute}, site: s, header: http.Header{"Content-Type": {"application/json"}}}
}

// admin sets the console up.
func (s *site) admin() *browser {
	return s.browser().want("ok", "POST /console/setup", Setup{s.setupInfo().Token, "admin", password})
}

// add creates a user, who logs in.
func (b *browser) add(name string, role control.Role) *browser {
	b.want("ok", "POST /console/users", NewUser{name, role, password})
	return b.site.browser().logIn("ok", name, password)
}

// program creates a token, and returns a client that sends it.
func (b *browser) program(token NewToken) *browser {
	p := b.site.browser()
	p.header = http.Header{"Authorization": {"Bearer " + get[CreatedToken](b, "POST /console/tokens", token).Secret}}
	return p
}

func (b *browser) open(route string, body any) io.ReadCloser {
	b.site.t.Helper()

	method, path, _ := strings.Cut(route, " ")
	var text []byte
	if body != nil {
		text, _ = json.Marshal(body)
	}

	r, err := http.NewRequest(method, "https://"+b.site.host+path, strings.NewReader(string(text)))
	must.NoError(b.site.t, err)
	r.Header = b.header.Clone()
	b.last, err = b.Do(r)
	must.NoError(b.site.t, err)

	return b.last.Body
}

// call returns "ok", or the code of the refusal.
func (b *browser) call(route string, body any) string {
	b.site.t.Helper()

	answer := b.open(route, body)
	defer answer.Close()

	b.body, _ = io.ReadAll(answer)
	e := control.Error{Code: "ok"}
	if b.last.StatusCode >= http.StatusBadRequest {
		must.NoError(b.site.t, json.Unmarshal(b.body, &e))
	}

	return e.Code
}

func (b *browser) want(code, route string, body any) *browser {
	b.site.t.Helper()
	if got := b.call(route, body); got != code {
		b.site.t.Fatalf("%s %.200v: got %s, want %s: %s", route, body, got, code, b.body)
	}
	return b
}

func (b *browser) logIn(code, user, password string) *browser {
	b.site.t.Helper()
	return b.want(code, "POST /console/login", Login{User: user, Password: password})
}

func (b *browser) reads(code string) {
	b.site.t.Helper()
	b.want(code, "GET /v1/whoami", nil)
}

// is checks the user and role that the director sees.
func (b *browser) is(want string) {
	b.site.t.Helper()
	seen := get[http.Header](b, "GET /v1/whoami", nil)
	equal(b.site.t, "caller", want, seen.Get(control.HeaderUser)+" "+seen.Get(control.HeaderRole))
}

func get[T any](b *browser, route string, body any) (out T) {
	b.site.t.Helper()
	must.NoError(b.site.t, json.Unmarshal(b.want("ok", route, body).body, &out))
	return out
}

func equal[T any](t *testing.T, what string, want, got T) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmp.AllowUnexported(account{}, passwordHash{})); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func (s *site) text(name string) string {
	text, err := os.ReadFile(s.file(name))
	must.NoError(s.t, err)
	return string(text)
}

func (s *site) edit(change func(*accounts)) {
	must.NoError(s.t, s.store.update(func(a *accounts) error {
		change(a)
		return nil
	}))
}

// trail returns the audit entries of one operation.
func (s *site) trail(file *audit.Log, operation string) (lines []string) {
	trail, err := file.Read()
	must.NoError(s.t, err)

	for _, e := range trail.Entries {
		if e.Operation == operation {
			lines = append(lines, strings.TrimSuffix(e.Name+" "+e.What+": "+e.Error, ": "))
		}
	}

	return lines
}
