package doctor

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

const (
	// clientsRemembered is how long after its last packet a client counts as seen.
	clientsRemembered = status.Lately
	// clientsFresh is how long a client that was seen saves the search for another in the connection table.
	clientsFresh = time.Minute
	// clientLookGap is the least time between two such searches. A connection that was reset stays for 10 s.
	clientLookGap = 5 * time.Second
)

// Clients returns what one look shows of clients.
func (f *Facts) Clients() status.Clients {
	for i := range f.Services {
		if f.isInUse(&f.Services[i]) {
			return status.ClientsSeen
		}
	}

	return f.noClients()
}

// isInUse reports whether one look shows that a service gets packets. The counters may be old, so it must also have a
// connection.
func (f *Facts) isInUse(s *lvs.ServiceState) bool {
	connected := func(d lvs.Destination) bool { return d.ActiveConns > 0 || d.InactConns > 0 }
	return s.Stats.InPkts > 0 && !f.standsBy(s) && slices.ContainsFunc(s.Destinations, connected)
}

// noClients returns the value for a director that has seen no client.
func (f *Facts) noClients() status.Clients {
	if len(f.Services) == 0 {
		return ""
	}

	for i := range f.Services {
		if s := &f.Services[i]; !f.standsBy(s) && !config.IsCheckMark(s.Mark) {
			return status.ClientsNone
		}
	}

	return status.ClientsStandby
}

// standsBy reports whether all VIPs of a service are another director's.
func (f *Facts) standsBy(s *lvs.ServiceState) bool {
	entrances := f.entrances(s.ServiceKey)
	return len(entrances) > 0 &&
		!slices.ContainsFunc(entrances, func(at lvs.ServiceKey) bool { return !f.vips[at.Addr.Addr()].standby })
}

// A clientWatch remembers when each service last got a client's packet. Health checks and probes pass no service, or
// one of their own.
type clientWatch struct {
	services map[lvs.ServiceKey]*serviceClients // nil before the first poll
	lookedAt time.Time                          // at the connection table
}

// serviceClients is what the polls have shown of one service's clients.
type serviceClients struct {
	name    string
	packets uint64    // the counter at the last poll
	seenAt  time.Time // a client's last packet
	unsure  bool      // packets have come since the last look at the connections, and may be client_check's
}

// update returns what each service has shown of clients within clientsRemembered, and the sum of that. A director that
// stands by has no clients, whatever it saw before.
func (w *clientWatch) update(f *Facts, source Source) (status.Bases, status.Clients) {
	w.count(f)
	w.lookForClients(f, source)

	bases := status.Bases{}
	sum := f.noClients()
	for i := range f.Services {
		s := &f.Services[i]
		switch past := w.services[s.ServiceKey]; {
		case past == nil:
		case f.standsBy(s):
			bases[past.name] = status.BasisStandby
		case f.At.Sub(past.seenAt) < clientsRemembered:
			bases[past.name] = status.BasisPackets
			sum = status.ClientsSeen
		default:
			bases[past.name] = status.BasisNothing
		}
	}

	return bases, sum
}

// count notes a poll's counters, and forgets the services that are gone.
func (w *clientWatch) count(f *Facts) {
	checked := f.checkedServices()
	services := make(map[lvs.ServiceKey]*serviceClients, len(f.Services))

	for i := range f.Services {
		s := &f.Services[i]
		if config.IsCheckMark(s.Mark) {
			continue
		}

		past := w.services[s.ServiceKey]
		if past == nil {
			past = &serviceClients{name: s.ServiceKey.Text()}
		}

		gotPackets := s.Stats.InPkts > past.packets
		if w.services == nil {
			gotPackets = f.isInUse(s)
		}

		if gotPackets && checked[s.ServiceKey] {
			past.unsure = true
		} else if gotPackets {
			past.seenAt = f.At
		}

		past.packets = s.Stats.InPkts
		services[s.ServiceKey] = past
	}

	w.services = services
}

// lookForClients finds out whether the services with a client_check have got other packets than its own.
func (w *clientWatch) lookForClients(f *Facts, source Source) {
	var unsure []lvs.ServiceKey
	for key, past := range w.services {
		if past.unsure && f.At.Sub(past.seenAt) >= clientsFresh {
			unsure = append(unsure, key)
		}
	}

	if len(unsure) == 0 || f.At.Sub(w.lookedAt) < clientLookGap {
		return
	}

	w.lookedAt = f.At
	last, err := f.lastClients(source, unsure)
	if err != nil { // they stay unsure, so the next look tries again
		return
	}

	for _, key := range unsure {
		past := w.services[key]
		past.seenAt = later(past.seenAt, last[key])
		past.unsure = false
	}
}
