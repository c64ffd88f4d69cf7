// Package snmp is the part of a director that serves keepalived's MIBs through snmpd, and sends its
// traps. It is read-only.
//
// Its OIDs, types and values are keepalived's, even where keepalived departs from an RFC. test/snmp compares the two.
package snmp

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/agentx"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	retryInterval = time.Second
	pingInterval  = 15 * time.Second
	stopTimeout   = time.Second // for the last traps
)

// Flags are the director's -x and -A. They apply to every configuration.
type Flags struct {
	All    bool
	Socket string
}

// Sources are the part's views of the director.
type Sources struct {
	Version  string
	VRRP     func() *config.RunningVRRP
	Pools    func(context.Context) (*config.Config, map[string]config.Running, error)
	Services func() ([]lvs.ServiceState, error)
	Host     func() (*Host, error)
}

// A Part is the director's AgentX subagent.
type Part struct {
	host    daemon.DirectorHost
	flags   Flags
	sources Sources
	started time.Time
	dial    func(ctx context.Context, network, address string) (net.Conn, error)
	wake    chan struct{} // after Set, and for a new trap

	mu       sync.Mutex     // protects what follows
	config   *config.Config // nil until the first Set
	settings config.SNMP    // with the flags applied
	changes  int            // counts reloads and events, which make tables stale
	queue    []pending
	invalid  map[invalidKey]time.Time // when each trap for a faulty advert was last queued
	status   status.SNMP
}

// New returns the part. It does nothing unless the flags or the configuration ask for SNMP.
func New(host daemon.DirectorHost, flags Flags, sources Sources) *Part {
	return &Part{
		host:    host,
		flags:   flags,
		sources: sources,
		started: time.Now(),
		dial:    (&net.Dialer{Timeout: pingInterval}).DialContext,
		wake:    make(chan struct{}, 1),
		invalid: map[invalidKey]time.Time{},
	}
}

// Set applies a configuration. The session with snmpd stays open unless the SNMP settings have changed.
func (p *Part) Set(c *config.Config) {
	s := c.Global.SNMP
	s.Socket = cmp.Or(p.flags.Socket, s.Socket, agentx.DefaultSocket)

	if p.flags.All {
		s.VRRP = true
		s.Checker = true
		s.RFCv2 = true
		s.RFCv3 = true
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	p.config = c
	p.settings = s
	p.changes++
	clear(p.invalid)

	if !p.sendsTraps() {
		p.queue = nil
	}
	if !s.On() {
		p.status = status.SNMP{}
	}

	p.signal()
}

func (p *Part) signal() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

func (p *Part) current() (c *config.Config, s config.SNMP, changes int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.config, p.settings, p.changes
}

// Status returns a status.SNMP, or nil if SNMP is off.
func (p *Part) Status() any {
	p.mu.Lock()
	defer p.mu.Unlock()

	if !p.settings.On() {
		return nil
	}

	return p.status
}

// report records the state of the connection, and logs it if it has changed.
func (p *Part) report(socket string, connected bool, err error) {
	s := status.SNMP{Socket: socket, Connected: connected}

	p.mu.Lock()
	was := p.status
	if err != nil {
		s.Error = err.Error()
		s.Failing = cmp.Or(was.Failing, time.Now())
	}
	p.status = s
	p.mu.Unlock()

	switch {
	case s == was:
	case !connected:
		p.host.Log.Warn(`SNMP: can't reach snmpd: check that it runs, with "master agentx" in snmpd.conf`,
			"socket", socket, "error", err)
	case err != nil:
		p.host.Log.Warn("SNMP: snmpd refuses a MIB", "socket", socket, "error", err)
	default:
		p.host.Log.Info("SNMP: connected to snmpd", "socket", socket)
	}
}

// Run keeps a session with snmpd open until the director has stopped.
func (p *Part) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		_, s, _ := p.current()
		wake := p.wake
		retry := (<-chan time.Time)(nil)
		if s.On() {
			err := p.serve(ctx, &s)
			if err == nil || ctx.Err() != nil {
				continue
			}

			p.report(s.Socket, false, err)
			wake = nil
			retry = sleep.Tick(retryInterval)
		}

		select {
		case <-ctx.Done():
		case <-wake:
		case <-retry:
		}
	}

	return nil
}

// serve runs one session. It returns nil when the settings have changed, or ctx has ended.
func (p *Part) serve(ctx context.Context, s *config.SNMP) error {
	network, address, err := agentx.ParseSocket(s.Socket)
	if err != nil {
		return err
	}

	conn, err := p.dial(ctx, network, address)
	if err != nil {
		return err
	}

	mib := p.mib(ctx, s)
	session, err := agentx.Open(ctx, conn, "Drover", mib)
	if err != nil {
		return err
	}
	defer session.Close()
	defer p.sendLastTraps(ctx, session)

	for missing := mib; ctx.Err() == nil; {
		missing, err = register(ctx, session, missing)
		if err != nil && !agentx.Refused(err) {
			return err
		}

		p.report(s.Socket, true, err)
		if changed, err := p.untilPing(ctx, session, s); changed || err != nil {
			return err
		}
	}

	return nil
}

// untilPing sends traps until the next ping is due, or the settings have changed.
func (p *Part) untilPing(ctx context.Context, session *agentx.Session, s *config.SNMP) (changed bool, err error) {
	for ping := sleep.Tick(pingInterval); ctx.Err() == nil; {
		if _, now, _ := p.current(); now != *s {
			return true, nil
		}

		if err := p.sendTraps(ctx, session); err != nil {
			return false, err
		}

		select {
		case <-ctx.Done():
		case <-p.wake:
		case <-session.Ended():
			return false, session.Err()
		case <-ping:
			return false, nil
		}
	}

	return false, nil
}

// register checks the session and registers subtrees. It returns the subtrees that snmpd has refused, and an error
// for one of them.
func register(ctx context.Context, session *agentx.Session, subtrees agentx.MIB) (missing agentx.MIB, refusal error) {
	if err := session.Ping(ctx); err != nil {
		return subtrees, err
	}

	for _, t := range subtrees {
		if err := session.Register(ctx, &t); agentx.Refused(err) {
			missing = append(missing, t)
			refusal = fmt.Errorf("%s: %w", t.OID, err)
		} else if err != nil {
			return subtrees, err
		}
	}

	return missing, refusal
}

// sendLastTraps sends the traps for the director's stop, if that has begun.
func (p *Part) sendLastTraps(ctx context.Context, session *agentx.Session) {
	if ctx.Err() == nil {
		return
	}

	<-p.host.Stopped
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()

	if err := p.sendTraps(ctx, session); err != nil {
		p.host.Log.Warn("SNMP: snmpd has not taken the last traps", "error", err)
	}
}
