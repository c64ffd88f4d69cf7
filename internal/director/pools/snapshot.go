package pools

import (
	"context"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// Status returns the pools' section of the status snapshot, with the latest result of each check.
func (d *Director) Status() (section any) {
	_ = d.do(context.Background(), func() { section = d.section() }) // after shutdown, section stays nil
	return section
}

func (d *Director) section() status.Section {
	holding := d.holding.Active()
	checks := len(d.byCheck)

	leftOut := d.invalidEntries()
	var pathError, stateFileError string
	refused := d.leftOut()
	if d.dataPathErr != nil {
		pathError = d.dataPathErr.Error()
	} else if len(refused) > 0 {
		pathError = refused[0].String()
		leftOut = append(leftOut, refused...)
	}

	if d.saveError != nil {
		stateFileError = d.saveError.Error()
	}

	states := d.checks.States() // includes results that did not change a check's state
	virtuals := make([]status.VirtualStatus, len(d.pools))
	for i, p := range d.pools {
		virtuals[i] = d.virtualStatus(p, states)
	}

	d.dateFailures(virtuals)
	return func(s *status.Snapshot) {
		s.VirtualServers = virtuals
		s.LeftOut = leftOut
		s.Holding = holding
		s.ChecksRun = checks
		s.DataPathError = pathError
		s.StateFileError = stateFileError
	}
}

func (d *Director) virtualStatus(p *poolState, states map[checker.Key]checker.State) status.VirtualStatus {
	v := status.VirtualStatus{
		Name:      p.vs.Name,
		Group:     p.vs.Group,
		Services:  p.vs.Services,
		Scheduler: p.vs.Template.Scheduler,
		Suspended: p.suspended,
		Role:      roleOf(p.vs),
		FilePorts: p.filePorts,
		Quorum:    p.state.Quorum,
		Sum:       p.state.Sum,
		Needed:    p.vs.Quorum,
		Servers:   make([]status.ServerStatus, len(p.vs.RealServers)),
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

	p.addLoadWeights(v.Servers)
	return v
}

func (d *Director) serverStatus(p *poolState, i int, states map[checker.Key]checker.State) status.ServerStatus {
	rs := &p.vs.RealServers[i]
	s := status.ServerStatus{
		Name:       rs.Name,
		Address:    rs.Destination.Addr,
		Forwarding: rs.Destination.Forwarding.String(),
		Alive:      p.state.Servers[i].Alive,
		Configured: rs.Destination.Weight,
		Inhibit:    rs.Inhibit,
		Since:      p.since[i],
		Reason:     d.downReason(p, i, states),
		Checks:     make([]status.CheckStatus, len(rs.Checks)),
		Leaving:    p.verdicts[i].Leaving && !rs.Leaving,
		Standby:    d.isStandby(p, i, states),
	}

	if len(p.applied) > 0 {
		at := p.address(rs, p.applied[0].ServiceKey)
		for i := range p.applied[0].Destinations {
			if dest := &p.applied[0].Destinations[i]; dest.Addr == at {
				s.Weight = dest.Weight
			}
		}
	}

	if w := d.overrides[p.id(i)]; !w.Empty() {
		s.Override = &w.Override
	}

	for j := range rs.Checks {
		key := p.checks[i][j]
		s.Checks[j] = status.NewCheckStatus(&rs.Checks[j], d.checkState(key, states), len(d.byCheck[key]))
	}

	return s
}
