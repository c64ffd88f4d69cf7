package director

import (
	"context"

	"github.com/drover-lvs/drover/internal/connsync"
	"github.com/drover-lvs/drover/internal/instep"
	"github.com/drover-lvs/drover/internal/status"
)

// startSync has the connections of others known before a virtual router begins. stop is for after the last has given up.
func (d *Director) startSync(ctx context.Context) (stop func()) {
	s := d.options.Sync
	if s == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		s.Run(ctx)
	}()
	s.Set(d.config)
	return func() {
		cancel()
		<-ended
	}
}

// tellUnserved has other directors know whether this one could serve.
func (d *Director) tellUnserved() {
	if d.options.Sync == nil {
		return
	}
	n := 0
	for _, p := range d.pools {
		if !p.state.Quorum {
			n++
		}
	}
	d.options.Sync.Unserved(n)
}

func syncStatus(s *instep.Status) *status.SyncStatus {
	if s == nil {
		return nil
	}
	out := &status.SyncStatus{InStep: true}
	if s.Peer != nil {
		out.InStep, out.Connections, out.Counters = s.Peer.InStep, s.Peer.Connections, countersOf(&s.Peer.Counts)
		for _, p := range s.Peer.Others {
			out.Peers = append(out.Peers, status.SyncPeer{
				Address: p.Address, Since: p.Since, Heard: p.Heard, InStep: p.InStep, HasOurs: p.HasOurs, Overrides: p.Agreed, Connections: p.Connections, Unserved: p.Unserved,
				Behind: lagOf(p.Behind), Lag: lagOf(p.Lag),
			})
		}
	}
	for i := range s.Daemons {
		out.Daemons = append(out.Daemons, status.SyncDaemonStatus{Role: s.Daemons[i].Role.String(), Counters: countersOf(&s.Daemons[i].Counts)})
	}
	return out
}

func lagOf(l connsync.Lag) status.SyncLag {
	return status.SyncLag{Datagrams: l.Datagrams, Seconds: l.Time.Seconds()}
}

func countersOf(c *connsync.Counts) map[string]uint64 {
	counters := map[string]uint64{
		"sent": c.Sent, "sent_connections": c.SentConnections, "unsent": c.Unsent, "received": c.Received, "received_connections": c.ReceivedConnections,
		"adopted": c.Adopted, "waiting": c.Waiting, "left_out": c.LeftOut, "table_failures": c.TableFailures,
	}
	for reason, n := range c.Refused {
		counters["refused_"+reason] = n
	}
	return counters
}
