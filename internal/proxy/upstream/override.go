package upstream

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// Overrides are the operator's settings, by pool and server. A server is IP:PORT, unix:PATH, or
// NAME:PORT for all addresses of a name.
type Overrides = map[status.ServerID]status.Override

func (p *Pool) id(server string) status.ServerID {
	return status.ServerID{VirtualServer: p.name, RealServer: server}
}

// override returns the override that applies to a server. It looks up the server's address first, and then its name.
func (s *Set) override(server *Server) status.Override {
	if o, ok := s.overrides[server.pool.id(server.address)]; ok || server.settings.Found {
		return o
	}
	return s.overrides[server.pool.id(server.settings.Address())]
}

// Restore replaces the overrides with stored ones.
func (s *Set) Restore(overrides Overrides) {
	s.mu.Lock()
	defer s.mu.Unlock()

	clear(s.overrides)
	maps.Copy(s.overrides, overrides)
	s.expireOverrides(time.Now())
	s.evaluate()
}

// Override edits the override of each server that matches q, and returns those servers.
// q.VirtualServer is a pool's name. It passes all overrides to save first; if that fails, nothing
// changes. If nothing matches, the error wraps status.ErrNoVirtualServer or status.ErrNoServer.
func (s *Set) Override(q status.ServerQuery, cause status.Cause, change func(status.Override) status.Override, save func(Overrides) error) ([]status.ServerID, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if q.VirtualServer != "" && s.current(q.VirtualServer) == nil {
		return nil, fmt.Errorf("%s: %w", q.VirtualServer, status.ErrNoVirtualServer)
	}

	next := maps.Clone(s.overrides)
	var found []status.ServerID
	var events []status.Event
	for _, p := range s.pools {
		if q.VirtualServer != "" && q.VirtualServer != p.name {
			continue
		}

		for _, id := range p.match(q.RealServer, next) {
			was := next[id]
			is := change(was)
			is.By = cause.By
			is.Reason = cause.Reason
			is.At = time.Now()

			e := overrideEvent(id, "SET", "is set: "+is.Text())
			next[id] = is
			if is.Empty() {
				delete(next, id)
				e = overrideEvent(id, "CLEARED", "is cleared, it was: "+was.Text())
			}

			e.By = cause.By
			e.From = cause.From
			e.Reason = cause.Reason

			if !is.Empty() || !was.Empty() {
				events = append(events, e)
			}

			found = append(found, id)
		}
	}

	if len(found) == 0 {
		return nil, fmt.Errorf("%s: %w", q.RealServer, status.ErrNoServer)
	}

	if err := save(next); err != nil {
		return nil, err
	}

	s.overrides = next
	for _, e := range events {
		s.options.Emit(e)
	}

	s.evaluate()
	return found, nil
}

// match returns the overrides to edit for HOST or HOST:PORT. If that is one address of a name, it
// first replaces the name's override with one for each of its addresses.
func (p *Pool) match(text string, overrides Overrides) (ids []status.ServerID) {
	add := func(id status.ServerID) {
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}

	for _, block := range p.Config().Servers {
		name := p.id(block.Address())
		byName := text != "" && text == block.Host || text == name.RealServer
		if byName {
			add(name)
		}

		for _, server := range p.servers {
			id := p.id(server.address)
			_, has := overrides[id]
			if server.settings.Address() != name.RealServer {
				continue
			} else if byName && has {
				add(id)
			} else if !byName && (text == server.address || text == server.Addr.Addr().String()) {
				p.split(name, overrides)
				add(id)
			}
		}
	}

	for _, server := range p.servers {
		if server.settings.Found && (text == server.address || text == server.Host) {
			add(p.id(server.address))
		}
	}

	return ids
}

// split replaces the override of a name with one for each of its addresses.
func (p *Pool) split(name status.ServerID, overrides Overrides) {
	o, ok := overrides[name]
	if !ok {
		return
	}

	delete(overrides, name)
	for _, server := range p.servers {
		if _, has := overrides[p.id(server.address)]; !has && server.settings.Address() == name.RealServer {
			overrides[p.id(server.address)] = o
		}
	}
}

// expireOverrides removes the overrides whose time is up, and reports whether there were any. The caller holds s.mu.
func (s *Set) expireOverrides(now time.Time) (expired bool) {
	for id, o := range s.overrides {
		if o.Expired(now) {
			delete(s.overrides, id)
			s.options.Emit(overrideEvent(id, "EXPIRED", "has expired, it was: "+o.Text()))
			expired = true
		}
	}

	return expired
}

func overrideEvent(id status.ServerID, state, text string) status.Event {
	return status.Event{
		Kind:          status.KindOverride,
		State:         state,
		VirtualServer: id.VirtualServer,
		RealServer:    id.RealServer,
		Message:       fmt.Sprintf("The override of server %s of pool %s %s", id.RealServer, id.VirtualServer, text),
	}
}

// Out reports whether an override also moves the clients that have the server's cookie. They stay with a server that is
// only disabled, or only has weight 0.
func Out(o status.Override) bool { return o.Disabled && o.Weight != nil && *o.Weight == 0 }
