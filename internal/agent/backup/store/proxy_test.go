package store

import (
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// quick finds a stall soon. It leaves the mock time to check a whole part, also under the race
// detector on a slow machine.
var quick = timeouts{stall: 1500 * time.Millisecond, flush: time.Minute, retry: time.Minute}

// A proxy forwards TCP connections, and can break or stall one.
type proxy struct {
	address string
	passed  atomic.Int64 // bytes, in both directions

	mu     sync.Mutex // protects what follows
	at     int64
	strike func() // nil: none is due
}

func newProxy(t *testing.T, to string) *proxy {
	l, err := net.Listen("tcp", "192.0.2.1:0")
	must.NoError(t, err)
	t.Cleanup(func() { l.Close() })

	p := &proxy{address: l.Addr().String()}
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}

			server, err := net.Dial("tcp", to)
			if err != nil {
				client.Close()
				continue
			}

			go p.pass(client, server)
			go p.pass(server, client)
		}
	}()

	return p
}

// after stops the connection that is busy after some more bytes, and closes it when strike returns.
func (p *proxy) after(bytes int64, strike func()) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.at = p.passed.Load() + bytes
	p.strike = strike
}

func (p *proxy) due(n int) (strike func()) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.passed.Add(int64(n)) > p.at && n > 4096 { // in the direction of the transfer
		strike = p.strike
		p.strike = nil
	}

	return strike
}

func (p *proxy) pass(to, from net.Conn) {
	defer to.Close()
	defer from.Close()

	for buffer := make([]byte, 64<<10); ; {
		n, err := from.Read(buffer)
		if strike := p.due(n); strike != nil {
			strike()
			return
		}

		if _, failed := to.Write(buffer[:n]); failed != nil || err != nil {
			return
		}
	}
}

// resumes breaks and stalls an upload and a download three quarters through.
func resumes(t *testing.T, s Store, p *proxy, size int64) {
	for name, fault := range map[string]func(){"break": func() {}, "stall": func() { <-t.Context().Done() }} {
		for _, transfer := range []func(){
			func() { must.NoError(t, s.Put(t.Context(), name, noise(size))) },
			func() { has(t, s, name, noise(size)) },
		} {
			var struck atomic.Bool
			p.after(size*3/4, func() {
				struck.Store(true)
				fault()
			})

			transfer()
			if !struck.Load() {
				t.Errorf("%s: the transfer ended before the fault", name)
			}
		}

		lists(t, s, "", File{name, size})
		must.NoError(t, s.Remove(t.Context(), name))
	}
}

// An event is a reader without bytes that does something when its turn comes.
type event func()

func (e event) Read([]byte) (int, error) {
	e()
	return 0, io.EOF
}
