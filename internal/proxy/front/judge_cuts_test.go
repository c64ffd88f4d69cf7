package front_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/net/http2"

	"github.com/drover-lvs/drover/internal/proxy/forward"
	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

// everyCut judges each stream in single bytes, whole, and cut at each place.
func everyCut(t *testing.T, streams []string, judge func(*testing.T, string, int) string) {
	for _, stream := range streams {
		t.Run("", func(t *testing.T) {
			t.Parallel()

			synctest.Test(t, func(t *testing.T) {
				judge(t, stream, everyByte)
				for cut := 0; cut < len(stream) && !t.Failed(); cut++ {
					judge(t, stream, cut)
				}
			})
		})
	}
}

func TestHTTP1AsNetHTTP(t *testing.T) { everyCut(t, streams1(8), judge1) }
func TestHTTP2AsNetHTTP(t *testing.T) { everyCut(t, streams2(5), judge2) }

// The standard engine ends a connection early, so the server gets each request that it finds on one of its own.
func TestServerGetsTheSame(t *testing.T) {
	everyCut(t, generated1(5), func(t *testing.T, stream string, cut int) string {
		_, texts, _ := verdict(t, stream, 0)
		if want, got := throughProxy(t, true, cut, texts...), throughProxy(t, false, cut, stream); !reflect.DeepEqual(got, want) {
			t.Fatalf("%q, cut at %d (-net/http +ours):\n%s", stream, cut, cmp.Diff(want, got))
		}
		return ""
	})
}

// throughProxy returns the whole requests that a server gets for these connections.
func throughProxy(t *testing.T, standard bool, cut int, streams ...string) (got []request) {
	l := make(queue)
	defer close(l)

	go func() {
		_ = http.Serve(l, http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) {
			if body, err := io.ReadAll(q.Body); err == nil {
				got = append(got, request{Method: q.Method, Target: q.RequestURI, Host: q.Host, Proto: q.Proto, Body: string(body), Header: normal(message.HeaderOf(q.Header)), Trailer: q.Trailer})
			}
		}))
	}()

	config := model.Config{
		Sites: []model.Site{{Hosts: []string{"*"}, Listen: []model.Listener{{Address: ":80"}}, Default: model.Actions{Pool: "web"}}},
		Pools: []model.Pool{{Name: "web", Scheduler: model.RoundRobin, Quorum: 1, Servers: []model.Server{{Host: "198.51.100.1", Port: 80, Weight: 1}}}},
	}

	pools := upstream.New(upstream.Options{})
	h := forward.New(forward.Options{Pools: pools, Dial: func(context.Context, netip.AddrPort) (net.Conn, error) {
		near, far := net.Pipe()
		l <- far
		return near, nil
	}})
	defer h.Close()

	pools.Set(config.Pools)
	h.Set(must.Get(h.Prepare(&config)))

	for _, stream := range streams {
		r := start(standard, func(socket net.Conn) message.Handler { return h.Open(":80", socket) })
		r.send(stream, cut)
		r.end(t)
	}

	return got
}

// Malformed trailers are left out: nginx skips all trailers unread, and we pass them on.
func TestSlowStricterOnlyWhereNginxIs(t *testing.T) {
	tier.Slow(t)

	send := startNginx(t)
	accepts1 := func(text string) bool {
		in := bufio.NewReader(send("1", crlf(text)))
		for range strings.Count(text, " HTTP/") {
			if r, err := http.ReadResponse(in, nil); err != nil || r.StatusCode != http.StatusNoContent {
				return false
			}
		}

		return true
	}

	// A good request follows, which shows that the frames before it have not ended the connection.
	accepts2 := func(frames string) bool {
		for in := newFramer(send("2", greeting+frames+headers(99, endAll, get2))); ; {
			f, err := in.ReadFrame()
			h, ok := f.(*http2.MetaHeadersFrame)
			if err != nil || f.Header().Type == http2.FrameRSTStream || ok && h.PseudoValue("status") != "204" {
				return false
			} else if ok && h.StreamID == 99 {
				return true
			}
		}
	}
	if !accepts1(chunked+"0|A: b||") || !accepts2(headers(1, endAll, post2)) {
		t.Fatal("nginx refuses a good request")
	}

	check := func(name string, accepted bool, judge func(*testing.T, string, int) string, sample string) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if met := judge(t, sample, 0); met != name {
					t.Errorf("%q meets the exception %q", sample, met)
				} else if accepted && !strings.Contains(name, "trailer") {
					t.Errorf("nginx accepts %q", sample)
				}
			})
		})
	}

	for _, e := range exceptions1 {
		check(e.name, accepts1(e.sample), judge1, crlf(e.sample))
	}

	for _, e := range exceptions2 {
		check(e.name, accepts2(e.sample), judge2, e.sample)
	}
}

// startNginx returns a function that sends a text by HTTP/1 or 2. nginx passes requests on to
// itself, so it reads their bodies.
func startNginx(t *testing.T) (send func(version, text string) io.Reader) {
	need.Programs(t, "nginx")

	folder := must.Get(os.MkdirTemp("", "nginx")) // a socket's path must be short
	t.Cleanup(func() { _ = os.RemoveAll(folder) })

	text := "daemon off; master_process off; pid pid; events {} http { access_log off;"
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		text += fmt.Sprintf("%s_temp_path DIR;", kind)
	}

	text += "server { listen unix:DIR/0; return 204; } server { listen unix:DIR/1; listen unix:DIR/2 http2; location / { proxy_pass http://unix:DIR/0; } } }"
	must.NoError(t, os.WriteFile(filepath.Join(folder, "conf"), []byte(strings.ReplaceAll(text, "DIR", folder)), 0o600))
	cmd := exec.CommandContext(t.Context(), "nginx", "-p", folder, "-e", "stderr", "-c", "conf")
	cmd.Stderr = t.Output()
	must.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })

	return func(version, text string) io.Reader {
		var conn net.Conn
		must.Retry(t, func() (err error) {
			conn, err = net.Dial("unix", filepath.Join(folder, version))
			return err
		})
		t.Cleanup(func() { conn.Close() })

		must.NoError(t, conn.SetDeadline(time.Now().Add(must.Timeout)))
		must.Get(io.WriteString(conn, text))
		return conn
	}
}
