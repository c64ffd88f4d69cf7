package report

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/control"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/trust"
)

type part struct {
	host  daemon.Host
	id    string
	meter meter
	drain drain

	mu       sync.Mutex // protects what follows
	settings settings
	restart  context.CancelFunc // ends the server that runs by the former settings
}

func newPart(h daemon.Host) daemon.Part[settings] {
	return &part{host: h, id: rand.Text(), restart: func() {}}
}

func (p *part) Set(s settings) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.settings = s
	p.restart()
}

// Remove makes the agent stop without a drain.
func (p *part) Remove() error {
	p.Set(settings{})
	p.drain.cancel()
	return nil
}

// Status returns a DrainStatus.
func (p *part) Status() any { return p.drain.status() }

// Run answers directors until ctx ends.
func (p *part) Run(ctx context.Context) (err error) {
	for err == nil && ctx.Err() == nil {
		serving, stop := context.WithCancel(ctx)
		p.mu.Lock()
		s := p.settings
		p.restart = stop
		p.mu.Unlock()
		err = p.serve(serving, s)
		stop()
	}
	return err
}

func (p *part) serve(ctx context.Context, s settings) error {
	key := trust.KeyFile{Path: s.keyFile, Role: trust.Agent}
	if _, err := key.TLS(trust.Director); err != nil {
		return err
	}
	l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(s.address, uint16(s.port))))
	if err != nil {
		return err
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+Path, func(w http.ResponseWriter, r *http.Request) {
		var q Question
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, Largest)).Decode(&q); err != nil {
			http.Error(w, "expected a question in JSON", http.StatusBadRequest)
			return
		}
		from, _, _ := net.SplitHostPort(r.RemoteAddr)
		p.drain.hear(route{from, fmt.Sprint(r.Context().Value(http.LocalAddrContextKey))}, q)
		control.Answer(w, http.StatusOK, p.report(s.name, q.VIPs))
	})
	return trust.Serve(ctx, l, key, mux, p.host.Log)
}

func (p *part) report(name string, vips []netip.Addr) *Report {
	r := &Report{ID: p.id, Name: name}
	s := p.host.Snapshot()
	r.addLeaks(append(vips, ownVIPs(s)...))
	r.addUsage(p.meter.read())
	r.addAgent(time.Now(), s)
	r.DrainID = p.drain.current()
	return r
}
