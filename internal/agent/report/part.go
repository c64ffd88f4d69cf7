// Package report is the agent's part that reports to its directors. Directors ask and agents answer: an agent never
// connects to a director. The messages are in package wire.
package report

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/agent/checkup"
	"github.com/drover-lvs/drover/internal/agent/order"
	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/daemon/usage"
	"github.com/drover-lvs/drover/internal/doctor/request"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/internal/proxy"
)

type part struct {
	host             daemon.Host
	id               string
	meter            usage.Meter
	full, unwritable disks
	drain            drain
	leaks            realserver.LeakFinder

	keepsRoles atomic.Bool // of the last request for a drain
	proxies    atomic.Pointer[[]*proxy.Summary]

	orders     *order.Runner
	preflights atomic.Int32

	mu       sync.Mutex // protects what follows
	settings settings
	restart  context.CancelFunc // ends the server that runs by the former settings
}

func newPart(h daemon.Host) daemon.Part[settings] {
	return &part{host: h, id: rand.Text(), orders: order.NewRunner(h), restart: func() {}}
}

func (p *part) Set(s settings) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.settings = s
	p.restart()
}

// Remove runs when the block "directors" leaves drover.conf. It clears the part's settings and
// cancels any drain, so the agent stops without draining.
func (p *part) Remove() error {
	p.Set(settings{})
	p.drain.cancel()
	return nil
}

// Status returns a DrainStatus: whether this machine has asked to be drained, and the directors that polled it lately.
func (p *part) Status() any { return p.drain.status() }

// Run answers directors until ctx ends.
func (p *part) Run(ctx context.Context) (err error) {
	watching, stopWatching := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() { p.watchProxies(watching) })
	defer watcher.Wait()
	defer stopWatching()

	for err == nil && ctx.Err() == nil {
		serving, stop := context.WithCancel(ctx)

		p.mu.Lock()
		s := p.settings
		p.restart = stop
		p.mu.Unlock()

		err = p.serve(serving, s, p.handler(ctx, s.name))
		stop()
	}

	if ctx.Err() != nil {
		p.orders.Wait()
	}

	return err
}

func (p *part) serve(ctx context.Context, s settings, h http.Handler) error {
	key := cluster.NewCredentials(cluster.Folder(os.Getenv), trust.KeyFile{Path: s.keyFile, Role: trust.Agent})
	if _, err := key.TLS(trust.Director); err != nil {
		return err
	}

	l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(s.address, uint16(s.port))))
	if err != nil {
		return err
	}

	return trust.Serve(ctx, l, key, h, p.host.Log)
}

func (p *part) handler(life context.Context, name string) http.Handler {
	mux := http.NewServeMux()
	p.takeOrders(life, mux)
	mux.Handle("POST "+wire.CheckupPath, checkupHandler(checkup.Examine))
	request.Serve(mux, p.admitRequest)

	mux.HandleFunc("POST "+wire.ReportPath, func(w http.ResponseWriter, r *http.Request) {
		var q wire.Question
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, wire.MaxReportSize)).Decode(&q); err != nil {
			http.Error(w, "expected a question in JSON", http.StatusBadRequest)
			return
		}

		from, _, _ := net.SplitHostPort(r.RemoteAddr)
		p.drain.receive(route{from, fmt.Sprint(r.Context().Value(http.LocalAddrContextKey))}, q)
		control.Answer(w, http.StatusOK, p.report(name, q))
	})

	return mux
}

func (p *part) report(name string, q wire.Question) *wire.Report {
	r := &draft{ID: p.id, Name: name}
	s := p.host.Snapshot()

	p.mu.Lock()
	cgroups := p.settings.cgroups
	writable := p.settings.writable
	p.mu.Unlock()

	r.addUsage(p.meter.Read(cgroups))
	r.addLeaks(&p.leaks, append(q.VIPs, ownVIPs(s)...))
	r.addQuietPorts(q.Quiet, q.Loud, realserver.QuietPorts)
	r.addAgent(time.Now(), s)
	r.addJobs(os.DirFS("/"))
	r.addBackupCopy(os.DirFS("/"), time.Now())

	m := p.machine(s)
	r.addDisks(p.full.read(disksEvery, func() []status.Values { return fullDisks(writtenPaths(m)) }))

	if summaries := p.proxies.Load(); summaries != nil {
		r.addProxies(*summaries)
	}

	r.Orders = m.Offer()
	r.Orders.Records = p.orders.Records()
	r.DrainID = p.drain.current()
	r.KeepsRoles = p.keepsRoles.Load()

	if len(writable) > 0 {
		r.addUnwritable(p.unwritable.read(writableEvery, func() []status.Values { return unwritable(writable) }))
	}

	return (*wire.Report)(r)
}
