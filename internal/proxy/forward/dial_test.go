package forward

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/proxy/http1"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

func TestReuse(t *testing.T) {
	const s = time.Second
	for name, row := range map[string]struct {
		pool  model.Pool
		pause time.Duration // between three pairs of requests
		want  int64
	}{
		"by default":             {model.Pool{}, 3 * s, 2},
		"not after 4 s":          {model.Pool{}, 4 * s, 6},
		"a shorter time":         {model.Pool{Reuse: model.Reuse{IdleTimeout: s}}, 2 * s, 6},
		"a longer time":          {model.Pool{Reuse: model.Reuse{IdleTimeout: 60 * s}}, 50 * s, 2},
		"off":                    {model.Pool{Reuse: model.Reuse{Off: true}}, 0, 6},
		"max_idle":               {model.Pool{Reuse: model.Reuse{MaxIdle: 1}}, 0, 4},
		"max_requests":           {model.Pool{Reuse: model.Reuse{MaxRequests: 2}}, 0, 4},
		"one client's stays 4 s": {model.Pool{SendProxy: 1, Reuse: model.Reuse{IdleTimeout: 60 * s}}, 5 * s, 6},
	} {
		inMemory(t, name, func(r *rig) {
			r.pool.Reuse = row.pool.Reuse
			r.pool.SendProxy = row.pool.SendProxy

			var connections atomic.Int64
			r.addRawServer(func(w *wire) {
				for connections.Add(1); w.head() != ""; w.send("HTTP/1.1 204 OK||") {
					time.Sleep(time.Millisecond)
				}
			})

			r.load()

			for range 3 {
				var pair sync.WaitGroup
				pair.Go(func() { r.get("/") })
				r.get("/")
				pair.Wait()
				synctest.Wait()
				time.Sleep(row.pause)
			}

			r.check("connections", connections.Load(), row.want)
		})
	}

	for name, reuse := range map[string]model.Reuse{"off": {Off: true}, "idle_timeout": {IdleTimeout: s}} {
		inMemory(t, name+" with HTTP/2", func(r *rig) {
			r.pool.Protocol = model.HTTP2
			r.pool.Reuse = reuse

			var connections sync.Map
			r.addServer(func(_ http.ResponseWriter, q *http.Request) {
				_, known := connections.LoadOrStore(q.Context().Value(connKey{}), true)
				r.check("reused", known, false)
			})

			r.get("/")
			time.Sleep(2 * s)
			r.get("/")
		})
	}
}

// listenUnix listens on a socket whose path is short enough.
func listenUnix(t *testing.T) *net.UnixListener {
	folder := must.Get(os.MkdirTemp("", "s"))
	l := must.Get(net.ListenUnix("unix", &net.UnixAddr{Name: filepath.Join(folder, "s")}))
	t.Cleanup(func() {
		l.Close()
		_ = os.Remove(folder)
	})

	return l
}

func TestServersOnUnixSockets(t *testing.T) {
	for _, protocol := range []model.Protocol{model.HTTP1, model.HTTP2} {
		r := newRig(t, true)
		r.pool.Protocol = protocol

		for _, name := range []string{"a", "b"} {
			l := listenUnix(t)
			r.pool.Servers = append(r.pool.Servers, model.Server{Socket: l.Addr().String(), Weight: 1})
			r.serveHTTP(l, saying(name))
		}

		r.check("bodies", r.get("/").body+r.get("/").body+r.get("/").body+r.get("/").body, "abab")
	}
}

func TestFullBacklogDelaysConnect(t *testing.T) {
	l := listenUnix(t)
	must.NoError(t, must.Get(l.SyscallConn()).Control(func(fd uintptr) { must.NoError(t, unix.Listen(int(fd), 0)) }))
	key := &http1.Key{Socket: l.Addr().String()}
	defer must.Get(new(Handler).dial(t.Context(), key)).Close()

	ctx, cancel := context.WithTimeout(t.Context(), backlogPause)
	defer cancel()

	if _, err := new(Handler).dial(ctx, key); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want a timeout", err)
	}
}
