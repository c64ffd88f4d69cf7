package machines

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// keptEvents is how many events we keep from each peer director. They stay available after the peer goes down.
const keptEvents = 200

// A bookmark is the body of a request to a peer director. It identifies the last event received from that peer.
type bookmark struct {
	Started time.Time `json:"started"` // events count from 1 again after a restart
	Seq     uint64    `json:"seq"`
}

// news is a director's response to a poll by a peer director: its snapshot, its traffic by service,
// and the events that the peer has not received yet.
type news struct {
	status.Snapshot
	Flows  map[string]status.Flow `json:"flows"`
	Events []status.Event         `json:"new_events,omitempty"`
}

func (p *Part) newsSince(ctx context.Context, mark bookmark) (*news, error) {
	s, err := p.host.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	if !mark.Started.Equal(s.Started) {
		mark.Seq = 0
	}

	events, err := p.host.Events(ctx, mark.Seq, false)
	if err != nil {
		return nil, err
	}

	n := &news{Snapshot: *s, Events: worthKeeping(events)}
	if services, err := p.services(); err == nil { // on an error, Flows stays nil, which means unknown
		n.Flows = flowsOf(services, s.VRRP)
	}

	return n, nil
}

// worthKeeping returns a copy of the last keptEvents events. It skips check and weight events, which would crowd out
// the rest.
func worthKeeping(events []status.Event) (kept []status.Event) {
	for _, e := range events {
		if e.Kind != status.KindCheck && e.Kind != status.KindWeight {
			kept = append(kept, e)
		}
	}
	return kept[max(0, len(kept)-keptEvents):]
}

// flowsOf returns the traffic of the services and servers that are not idle. It omits the open connections of VIPs for
// which this director is not MASTER: those entries are synced copies or leftovers.
func flowsOf(services []lvs.ServiceState, routers []status.RouterStatus) map[string]status.Flow {
	standby := map[netip.Addr]bool{}
	for i := range routers {
		for _, vip := range routers[i].Addresses {
			standby[vip] = routers[i].State != status.StateMaster
		}
	}

	flows := map[string]status.Flow{}
	for i := range services {
		s := &services[i]
		servers := map[string]status.Flow{}
		for j := range s.Destinations {
			d := &s.Destinations[j]
			f := flowOf(d.Stats.Rate)
			if !standby[s.Addr.Addr()] {
				f.Active = uint64(d.ActiveConns)
				f.Inactive = uint64(d.InactConns)
			}

			if f.Active+f.Inactive > 0 || d.Stats.Rate != (lvs.Rate{}) {
				servers[d.Addr.String()] = f
			}
		}

		f := flowOf(s.Stats.Rate)
		if len(servers) > 0 || s.Stats.Rate != (lvs.Rate{}) {
			f.Servers = servers
			flows[s.Text()] = f
		}
	}

	return flows
}

func flowOf(r lvs.Rate) status.Flow {
	return status.Flow{
		Connections: r.CPS,
		PacketsIn:   r.InPPS,
		PacketsOut:  r.OutPPS,
		BytesIn:     r.InBPS,
		BytesOut:    r.OutBPS,
	}
}

// takeNews stores a peer's response and shifts the event times to our clock. asked is when the request was sent, and
// ownName is our router_id.
func (d *peer) takeNews(n *news, asked time.Time, ownName string) {
	d.snapshot = &n.Snapshot
	d.flows = n.Flows

	if len(n.Events) == 0 {
		return
	}

	var skew time.Duration
	if n.At.Before(asked) || n.At.After(time.Now()) { // its clock differs from ours
		skew = asked.Sub(n.At)
	}

	name := d.summary(ownName).Name
	for i := range n.Events {
		e := &n.Events[i]
		e.Director = name
		e.Time = e.Time.Add(skew)
		d.mark = bookmark{n.Started, e.Seq}
	}

	d.events = worthKeeping(slices.Concat(d.events, n.Events))
}

// Activities returns the traffic and recent events of each peer director, for the monitor. The caller must not modify
// the result.
func (p *Part) Activities() (all []status.Activity) {
	for _, d := range p.otherDirectors() {
		a := status.Activity{Address: d.address, Events: d.events}
		if d.State == status.Answers {
			a.Flows = d.flows
		}
		all = append(all, a)
	}

	return all
}
