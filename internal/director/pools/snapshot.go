package pools

import (
	"context"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// Status returns the pools' section of the status snapshot, with the latest result of each check.
func (d *Director) Status() (section any) {
	// The call fails only after shutdown, and section then stays nil.
	_ = d.do(context.Background(), func() { section = d.section() })
	return section
}

// section copies all that the snapshot needs, because the function that it returns runs outside the loop.
func (d *Director) section() status.Section {
	holding := d.guardState.Active()
	checks := len(d.byCheck)

	leftOut := d.invalidEntries()
	refused := d.leftOut()

	var pathError, stateFileError string
	if d.dataPathErr != nil {
		pathError = d.dataPathErr.Error()
	} else if len(refused) > 0 {
		pathError = refused[0].String()
		leftOut = append(leftOut, refused...)
	}

	if d.saveErr != nil {
		stateFileError = d.saveErr.Error()
	}

	// Unlike d.checkStates, these states include the results that changed nothing.
	states := d.checks.States()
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
		Servers:   make([]status.ServerStatus, len(p.vs.RealServers)),
	}

	v.Needed, v.Hysteresis = pool.Thresholds(p.vs)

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

	// The weight is the server's weight in the data path, in the first service of its pool.
	if len(p.applied) > 0 {
		service := &p.applied[0]
		addr := p.address(rs, service.ServiceKey)
		for j := range service.Destinations {
			if dest := &service.Destinations[j]; dest.Addr == addr {
				s.Weight = dest.Weight
			}
		}
	}

	if o := d.overrides[p.id(i)]; !o.Empty() {
		s.Override = &o.Override
	}

	for j := range rs.Checks {
		key := p.checks[i][j]
		s.Checks[j] = status.NewCheckStatus(&rs.Checks[j], d.checkState(key, states), len(d.byCheck[key]))
	}

	return s
}
