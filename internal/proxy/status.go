package proxy

import (
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy/certs"
	"github.com/drover-lvs/drover/internal/proxy/forward"
	"github.com/drover-lvs/drover/internal/proxy/slots"
	"github.com/drover-lvs/drover/internal/proxy/traffic"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
)

// A Status is a proxy's complete status at one moment. Its JSON is a stable interface.
type Status struct {
	Name        string                `json:"name"`
	Machine     string                `json:"machine"`
	PID         int                   `json:"pid"`
	Version     string                `json:"version"`
	At          time.Time             `json:"at"`
	Started     time.Time             `json:"started"`
	Config      string                `json:"config,omitempty"`   // absent if flags configure the proxy
	Warnings    []string              `json:"warnings,omitempty"` // about the configuration in force
	Reload      status.Reloaded       `json:"reload"`
	Verdict     status.Verdict        `json:"verdict"`
	Listeners   []ListenerStatus      `json:"listeners"`
	Connections ConnectionStatus      `json:"connections"`
	Sites       int                   `json:"sites"`
	Recent      status.RequestRates   `json:"last_minute"`
	AccessLog   traffic.LogStatus     `json:"access_log"`
	Pools       []upstream.PoolStatus `json:"pools"`
	Unresolved  []upstream.NameStatus `json:"unresolved,omitempty"`
	Discoveries []status.Discovery    `json:"discover,omitempty"` // named as their pools
	certs.Report

	bufferFault, passwordFault forward.Fault
	shortages                  map[status.Code]time.Time // when each last failed a client

	clients  status.Clients
	failures []traffic.Failure
	problems []status.Problem // every problem, even if the verdict has no room for it
}

// A ListenerStatus is an address that the proxy listens on.
type ListenerStatus struct {
	Address  string `json:"address"`
	Protocol string `json:"protocol"`         // http, https, tcp, tcp+https, metrics, peers or agent-check
	Absent   bool   `json:"absent,omitempty"` // the machine doesn't have the address
}

// A ConnectionStatus counts the connections of clients.
type ConnectionStatus struct {
	Open     int       `json:"open"`
	Limit    int       `json:"limit"`
	LastFull time.Time `json:"last_full,omitzero"` // when a client last had to wait
	Evicted  uint64    `json:"evicted,omitempty"`  // idle connections that were closed to make room
}

func (p *Proxy) currentFacts() facts {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.facts
}

// Status returns the proxy's status.
func (p *Proxy) Status() *Status {
	f := p.currentFacts()
	now := time.Now()
	s := &Status{
		Name:        p.options.Name,
		PID:         os.Getpid(),
		Version:     p.options.Version,
		At:          now,
		Started:     p.started,
		Config:      p.options.File,
		Reload:      f.reload,
		Listeners:   markAbsent(f.listeners),
		Connections: ConnectionStatus(p.clients.Status(now)),
		Sites:       len(f.config.Sites),
	}

	s.Warnings = f.config.Warnings
	s.Machine, _ = os.Hostname() // it only labels the advice
	s.Pools, s.Unresolved = p.pools.Status()
	s.Discoveries = p.follower.Status()
	s.markFound()
	s.Report = p.certs.Report(now)
	s.Recent, s.failures = p.meter.Recent(now)
	s.bufferFault, s.passwordFault = p.handler.Faults()
	s.AccessLog = p.accessLog.Status()

	// The meter counts a download or a tunnel only at its end.
	s.clients = status.ClientsNone
	if s.Connections.Open > 0 || p.meter.HadRequests(now, status.Lately) {
		s.clients = status.ClientsSeen
	}

	s.shortages = map[status.Code]time.Time{
		problem.ProxyOutOfFiles:  slots.LastShortage(slots.Files),
		problem.ProxyOutOfPorts:  slots.LastShortage(slots.Ports),
		problem.ProxyUploadsFull: p.uploads.LastFull(),
	}

	if h := p.options.helper; h != nil && h.Err() != nil {
		f.helper.reason = h.Err().Error()
	}

	judge(s, &f)
	return s
}

// markAbsent returns a copy of the listeners with Absent set.
func markAbsent(listeners []ListenerStatus) []ListenerStatus {
	listeners = slices.Clone(listeners)
	var local []net.Addr
	for i := range listeners {
		at, err := netip.ParseAddrPort(listeners[i].Address)
		if err != nil || at.Addr().IsUnspecified() || at.Addr().IsLoopback() {
			continue
		}

		if local == nil {
			if local, err = net.InterfaceAddrs(); err != nil {
				break
			}
		}

		listeners[i].Absent = !slices.ContainsFunc(local, func(a net.Addr) bool {
			network, ok := a.(*net.IPNet)
			return ok && network.IP.Equal(at.Addr().AsSlice())
		})
	}

	return listeners
}
