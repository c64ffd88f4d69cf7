package proxy

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/internal/text/english"
)

// errEnded means that the proxy has stopped, or has been replaced.
var errEnded = errors.New("this proxy is ending: try again")

// Reload reads the configuration again. If any of it can't be used, nothing changes.
func (p *Proxy) Reload(cause status.Cause) error {
	p.changing.Lock()
	defer p.changing.Unlock()

	if p.ended {
		return errEnded
	}

	began := time.Now()
	c, err := p.options.Load()
	if err == nil {
		err = p.apply(c)
	} else {
		err = AdviseOnAccess(err)
	}

	e := status.Event{Kind: status.KindReload, By: cause.By, From: cause.From, Reason: cause.Reason}
	p.update(func(f *facts) {
		f.reload = status.Reloaded{At: began, Took: time.Since(began), Rejected: f.reload.Rejected}
		if err != nil {
			f.reload.Rejected++
			f.reload.Error = err.Error()
		}
	})
	if err != nil {
		e.State = "REFUSED"
		e.Level = slog.LevelError
		e.Reason = err.Error()
		e.Message = "The new configuration is refused, the old one stays in force"
	} else {
		e.State = "DONE"
		e.Message = "The configuration was read: " + english.Count(len(c.Sites), "site") + ", " + english.Count(len(c.Pools), "pool")
	}

	p.emit(e)
	return err
}

// A service is what the proxy does with the connections to one address. Its socket is kept over reloads and upgrades.
type service struct {
	address  string
	protocol string // for the status
	where    string // FILE:LINE, or a keyword
	settings any    // comparable; if a reload changes them, new connections go to a new server
	// serve starts to accept connections. The function that it returns, unless nil, is called after l has been closed.
	serve func(l net.Listener) (retire func())
}

// services returns all that a configuration listens for.
func (p *Proxy) services(c *model.Config) (all []service) {
	var addresses []string
	sites := map[string][]*model.Site{}
	for i := range c.Sites {
		for _, l := range c.Sites[i].Listen {
			if sites[l.Address] == nil {
				addresses = append(addresses, l.Address)
			}
			sites[l.Address] = append(sites[l.Address], &c.Sites[i])
		}
	}

	for _, address := range addresses {
		all = append(all, p.siteService(c, address, sites[address]))
	}

	if c.Peers.Listen.IsValid() {
		all = append(all, p.peerService(c.Peers))
	}

	if c.Metrics != "" {
		all = append(all, service{
			address:  c.Metrics,
			protocol: "metrics",
			where:    "metrics",
			settings: "metrics",
			serve:    p.serveMetrics,
		})
	}

	if c.AgentCheck != "" {
		all = append(all, service{
			address:  c.AgentCheck,
			protocol: "agent-check",
			where:    "agent_check",
			settings: "agent",
			serve:    p.serveAgentCheck,
		})
	}

	return all
}

// apply puts a configuration into effect, or changes nothing. The caller holds p.changing.
func (p *Proxy) apply(c *model.Config) error {
	// In a reload or an upgrade, a mistyped network would take away servers that work.
	isServing := len(p.sockets) > 0
	if err := badEntries(c.Pools); err != nil && isServing {
		return refusal{err}
	}

	rules, err := p.handler.Prepare(c)
	if err != nil {
		return refusal{AdviseOnAccess(err)}
	}

	certificates, err := p.certs.Prepare(c, rules.Table())
	if err != nil {
		return refusal{err}
	}

	services := p.services(c)
	logFile, err := openAccessLog(c.AccessLog)
	if err != nil {
		return refusal{err}
	}

	sockets, listeners, err := p.bind(services)
	if err != nil {
		logFile.Close()
		return err
	}

	// Nothing fails from here on.
	p.follower.Set(discoverBlocks(c.Pools))
	p.pools.Set(c.Pools)
	p.certs.Set(certificates)
	p.meter.Set(c.Sites)
	p.accessLog.Set(logFile)
	p.handler.Set(rules)
	p.setLimits(c)
	p.setAccess(c)

	shown := make([]ListenerStatus, len(services))
	for i, s := range services {
		if l := listeners[s.address]; l != nil {
			sockets[s.address].serve(l, s)
			p.options.Log.Info("Listening", "address", shownAddress(l), "protocol", s.protocol)
		}
		shown[i] = ListenerStatus{Address: shownAddress(sockets[s.address].listener), Protocol: s.protocol}
	}

	for address, s := range p.sockets {
		if sockets[address] == nil {
			unlinkSocket(address)
			s.close()
		}
	}

	p.sockets = sockets
	p.update(func(f *facts) {
		f.config = c
		f.listeners = shown
	})

	return nil
}

// shownAddress returns a listener's address, with the port that the kernel has chosen.
func shownAddress(l net.Listener) string {
	if a, ok := l.Addr().(*net.UnixAddr); ok {
		return "unix:" + a.Name
	}
	return l.Addr().String()
}

// bind returns the socket of each service, and a listener for each that is new or has changed.
// After an error, all is as it was.
func (p *Proxy) bind(services []service) (map[string]*socket, map[string]net.Listener, error) {
	sockets := map[string]*socket{}
	listeners := map[string]net.Listener{}

	leaving := maps.Clone(p.sockets)
	for _, s := range services {
		delete(leaving, s.address)
	}

	open := func(s service) (err error) {
		if sockets[s.address] != nil {
			return errors.New("the file uses it twice")
		}

		socket := p.sockets[s.address]
		if socket == nil {
			if socket, err = p.listen(s.address, slices.Collect(maps.Values(leaving))); err != nil {
				return err
			}
		}

		sockets[s.address] = socket
		if socket.settings != s.settings {
			if listeners[s.address], err = net.FileListener(socket.file); err != nil {
				delete(listeners, s.address)
			}
		}

		return err
	}

	for _, s := range services {
		err := open(s)
		if err == nil {
			continue
		}

		for _, l := range listeners {
			l.Close()
		}

		for address, socket := range sockets {
			if p.sockets[address] == nil {
				unlinkSocket(address)
				socket.close()
			}
		}

		return nil, nil, fmt.Errorf("%s: can't listen on %s: %w", s.where, s.address, explainBind(err))
	}

	return sockets, listeners, nil
}

// setAccess grants the roles of api_user and api_group.
func (p *Proxy) setAccess(c *model.Config) {
	err := p.access.Set(grantsOf(c))
	if h := p.options.helper; h != nil { // we have the roles, but only root can set the ACL
		_, err = commitConfig.Call(context.Background(), h, privsep.None{})
	}
	if err != nil {
		p.options.Log.Error("api_user and api_group can't connect: give them access to the socket with chgrp", "error", err)
	}
}

func grantsOf(c *model.Config) (grants []control.Grant) {
	for _, a := range c.Access {
		g := control.Grant{ID: a.ID, Group: a.Group, Delegate: a.Delegate}
		if g.Role.UnmarshalText([]byte(a.Role)) == nil {
			grants = append(grants, g)
		}
	}

	return grants
}
