package director

import (
	"context"
	"strings"

	"github.com/drover-lvs/drover/internal/checker"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/status"
	"github.com/drover-lvs/drover/internal/vrrp"
)

// Snapshot gives what the director knows now, with the last answer of each check.
func (d *Director) Snapshot(ctx context.Context) (s *status.Snapshot, err error) {
	err = d.do(ctx, func() { s = d.snapshot() })
	return s, err
}

// Config gives the configuration that is in force. It is never changed.
func (d *Director) Config(ctx context.Context) (c *config.Config, err error) {
	err = d.do(ctx, func() { c = d.config })
	return c, err
}

// Events gives what has happened after the event numbered seq, and waits for something where nothing has.
func (d *Director) Events(ctx context.Context, seq uint64, wait bool) ([]status.Event, error) {
	for {
		events, grown := d.events.after(seq)
		if len(events) > 0 || !wait {
			return events, nil
		}
		select {
		case <-grown:
		case <-d.done:
			return nil, status.ErrEnded
		case <-ctx.Done():
			return nil, nil
		}
	}
}

func (d *Director) snapshot() *status.Snapshot {
	s := &status.Snapshot{
		At: d.options.Now(), Started: d.startedAt, Config: d.config.File, Router: d.config.Global.RouterID,
		Reload: d.reloaded, Holding: d.holding.Held(), ChecksRun: len(d.byCheck),
	}
	s.LeftOut = d.impossible()
	if refused := d.leftOut(); d.failed != nil {
		s.DataPathError = d.failed.Error()
	} else if len(refused) > 0 {
		s.DataPathError = refused[0].String()
		s.LeftOut = append(s.LeftOut, refused...)
	}
	if d.saveError != nil {
		s.KeepError = d.saveError.Error()
	}
	// What was asked since the last report, without a change.
	states := d.checks.States()
	s.VirtualServers = make([]status.VirtualStatus, len(d.pools))
	for i, p := range d.pools {
		s.VirtualServers[i] = d.virtualStatus(p, states)
	}
	if d.options.Router != nil {
		for _, r := range d.options.Router.Status() {
			s.VRRP = append(s.VRRP, routerStatus(&r))
		}
		s.Unsynced = len(s.VRRP) > 0 && len(d.pools) > 0 && d.config.Global.Sync == nil && d.config.Drover.Sync == nil
	}
	if d.options.Sync != nil {
		s.Sync = syncStatus(d.options.Sync.Status())
	}
	if d.options.Neighbours != nil {
		for _, n := range d.options.Neighbours.Status() {
			s.BFD = append(s.BFD, neighbourStatus(&n))
		}
	}
	return s
}

func routerStatus(r *vrrp.Status) status.RouterStatus {
	s := status.RouterStatus{
		Name: r.Name, Interface: r.Interface, VRID: r.VRID, Version: r.Settings.Version, State: r.State.String(), Since: r.Since,
		Base: r.Settings.Priority, Priority: r.Priority, Advert: r.Settings.Interval.Seconds(), Addresses: r.Addresses, SyncGroup: r.SyncGroup, Faults: r.Faults,
		Counters: map[string]uint64{
			"received": r.Stats.Received, "sent": r.Stats.Sent, "became_master": r.Stats.BecameMaster, "released_master": r.Stats.ReleasedMaster,
			"priority_zero_received": r.Stats.ZeroReceived, "priority_zero_sent": r.Stats.ZeroSent,
		},
	}
	if r.Source.IsValid() {
		s.Source = r.Source.String()
	}
	for kind, n := range r.Stats.Faults {
		s.Counters["wrong_"+strings.ReplaceAll(string(kind), " ", "_")] = n
	}
	for _, a := range r.Alarms {
		s.Alarms = append(s.Alarms, status.AlarmStatus{Problem: a.Problem, Since: a.Since, What: a.What, Advice: a.Advice})
	}
	if r.Stand.Back {
		s.Stand = &status.StandStatus{Until: r.Stand.Until}
	}
	if r.Rival.Addr.IsValid() {
		s.Rival = &status.RivalStatus{From: r.Rival.Addr, Priority: r.Rival.Priority, At: r.Rival.At}
	}
	return s
}

func (d *Director) virtualStatus(p *poolState, states map[checker.Key]checker.State) status.VirtualStatus {
	v := status.VirtualStatus{
		Name: p.vs.Name, Group: p.vs.Group, Services: p.vs.Services, Scheduler: p.vs.Template.Scheduler,
		Quorum: p.state.Quorum, Sum: p.state.Sum, Needed: p.vs.Quorum, Servers: make([]status.ServerStatus, len(p.vs.RealServers)),
	}
	for _, key := range p.vs.Services {
		v.Service = append(v.Service, key.Text())
	}
	if len(p.vs.RealServers) > 0 {
		v.Forwarding = p.vs.RealServers[0].Destination.Forwarding.String()
	}
	if p.vs.Sorry != nil {
		v.Sorry = &status.SorryStatus{Name: p.vs.Sorry.Name, Serves: p.state.Sorry}
	}
	for i := range v.Servers {
		v.Servers[i] = d.serverStatus(p, i, states)
	}
	return v
}

func (d *Director) serverStatus(p *poolState, i int, states map[checker.Key]checker.State) status.ServerStatus {
	rs := &p.vs.RealServers[i]
	s := status.ServerStatus{
		Name: rs.Name, Address: rs.Destination.Addr, Forwarding: rs.Destination.Forwarding.String(), Alive: p.state.Servers[i].Alive, Configured: rs.Destination.Weight,
		Inhibit: rs.Inhibit, Since: p.since[i], Reason: d.why(p, i), Checks: make([]status.CheckStatus, len(rs.Checks)),
		Leaving: p.verdicts[i].Leaving, Standby: d.standsBy(p, i),
	}
	if len(p.applied) > 0 {
		for _, dest := range p.applied[0].Destinations {
			if dest.Addr.Addr() == rs.Destination.Addr.Addr() {
				s.Weight = dest.Weight
			}
		}
	}
	if w := d.words[p.id(i)]; !w.Empty() {
		s.Override = &w.Override
	}
	for j := range rs.Checks {
		key := p.checks[i][j]
		state := d.checkState(key, states)
		s.Checks[j] = status.CheckStatus{
			Kind: rs.Checks[j].Kind, Target: rs.Checks[j].Addr, What: what(&rs.Checks[j]), Up: state.Up, HasRun: state.HasRun, Failures: state.Failures,
			Since: state.Since, At: state.Last.At, Took: state.Last.Took, Reason: state.Last.Reason, Weight: state.Weight,
			SharedBy: len(d.byCheck[key]),
		}
	}
	return s
}

// what says what a check asks for, beyond its kind and target.
func what(c *checker.Check) string {
	switch {
	case c.HTTP != nil && len(c.HTTP.URLs) > 0:
		return c.HTTP.URLs[0].Path
	case c.Misc != nil:
		return c.Misc.Command[0]
	case c.File != nil:
		return c.File.Path
	case c.BFD != nil:
		return c.BFD.Name
	case c.DNS != nil:
		return c.DNS.Type + " " + c.DNS.Name
	case c.Dialog != nil:
		return c.Dialog.Protocol
	}
	return ""
}
