package doctor

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// clientsRemembered is how long after its last packet a client counts as seen.
const clientsRemembered = 5 * time.Minute

// Clients returns what one look shows of clients. The counters may be old, so a service must also have a connection.
func (f *Facts) Clients() status.Clients {
	connected := func(d lvs.Destination) bool { return d.ActiveConns > 0 || d.InactConns > 0 }
	for i := range f.Services {
		s := &f.Services[i]
		if s.Stats.InPkts > 0 && !f.standsBy(s) && slices.ContainsFunc(s.Destinations, connected) {
			return status.ClientsSeen
		}
	}

	return f.noClients()
}

// noClients returns the value for a director that has seen no client.
func (f *Facts) noClients() status.Clients {
	if len(f.Services) == 0 {
		return ""
	}

	for i := range f.Services {
		if !f.standsBy(&f.Services[i]) {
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

// A clientWatch remembers when the services last got a packet. Health checks and probes pass no service.
type clientWatch struct {
	polled  bool
	packets uint64 // of all services, at the last poll
	seenAt  time.Time
}

// update returns whether a client was seen within clientsRemembered. A director that stands by has no clients, whatever
// it saw before.
func (w *clientWatch) update(f *Facts) status.Clients {
	var packets uint64
	for i := range f.Services {
		packets += f.Services[i].Stats.InPkts
	}

	packetsGrew := w.polled && packets > w.packets
	seenAtStart := !w.polled && f.Clients() == status.ClientsSeen
	if packetsGrew || seenAtStart {
		w.seenAt = f.At
	}

	w.polled = true
	w.packets = packets

	none := f.noClients()
	if none == status.ClientsNone && f.At.Sub(w.seenAt) < clientsRemembered {
		return status.ClientsSeen
	}

	return none
}
