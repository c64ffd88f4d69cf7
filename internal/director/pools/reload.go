package pools

import (
	"context"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/text/english"
)

// Set applies a configuration, and returns once its services are in the data path. It touches only what has changed.
func (d *Director) Set(c *config.Config) {
	select {
	case d.configs <- c:
		// The loop takes this empty request only after it has finished with c.
		_ = d.do(context.Background(), func() {})
	case <-d.done:
	}
}

var _ daemon.Summarizer = (*Director)(nil)

// Summary describes the last reload, and returns how many virtual servers it added and removed.
func (d *Director) Summary() (message string, added, removed int) {
	// The call fails only after shutdown, and the results then stay zero.
	_ = d.do(context.Background(), func() {
		added, removed = d.added, d.removed
		message = fmt.Sprintf("%s: %s, %d new, %d gone",
			d.applySummary(), english.Count(len(d.pools), "virtual server"), added, removed)
	})

	return message, added, removed
}

// reload replaces the running configuration.
func (d *Director) reload(c *config.Config) {
	previous := map[string]bool{}
	for _, p := range d.pools {
		previous[p.vs.Name] = true
	}

	// The events of removed servers need the old pools, which useConfig replaces.
	removals := removalEvents(d.pools, c)
	d.useConfig(c)

	d.added = 0
	for _, p := range d.pools {
		if !previous[p.vs.Name] {
			d.added++
		}
		delete(previous, p.vs.Name)
	}
	d.removed = len(previous)

	d.setTimeouts()
	d.updateSuspended()
	d.startChecks()

	additions := d.useKnownResults()
	d.reconcile(append(removals, additions...)...)
	d.undoManualChanges()
	d.save()
}

// useConfig builds the pools of a new configuration. Each virtual or real server inherits the state of its predecessor
// with the same name.
func (d *Director) useConfig(c *config.Config) {
	previous := map[string]*poolState{}
	for _, p := range d.pools {
		previous[p.vs.Name] = p
	}

	d.config = c
	pools := make([]*poolState, len(c.VirtualServers))
	known := map[checker.Key]checker.State{}
	d.byCheck = map[checker.Key][]checkRef{}

	ids := map[status.ServerID]bool{}
	for i := range c.VirtualServers {
		p := newPoolState(&c.VirtualServers[i])
		pools[i] = p

		old := previous[p.vs.Name]
		if old != nil {
			p.inherit(old)
		} else {
			p.inheritStored(&d.restored)
		}

		for server := range p.checks {
			ids[p.id(server)] = true

			for check, key := range p.checks[server] {
				d.byCheck[key] = append(d.byCheck[key], checkRef{i, server, check})
				if _, ok := known[key]; !ok {
					known[key] = d.initialCheckState(p, old, server, check)
				}
			}
		}
	}

	d.pruneOverrides(d.options.Now(), func(id status.ServerID) bool { return ids[id] })

	d.pools = pools
	d.checkStates = known
	d.unsaved = true

	// Only the first configuration inherits from the state file.
	d.restored = storedState{}
}

// inherit copies the state that the same virtual server had before a reload.
func (p *poolState) inherit(old *poolState) {
	p.state.Quorum = old.state.Quorum
	p.state.Sorry = old.state.Sorry && sameSorryServer(old.vs, p.vs)
	p.state.Probed = old.state.Probed
	p.suspended = old.suspended && p.vs.HASuspend

	p.desired = old.desired
	p.applied = old.applied
	p.refused = old.refused
	p.filePorts = old.filePorts

	p.removals = old.removals
	p.returns = old.returns

	if sameSorryServer(old.vs, p.vs) {
		p.sorryUntil = old.sorryUntil
	}
	if p.vs.WeightByLoad {
		p.byLoad = old.byLoad
	}

	index := map[string]int{}
	for i := range old.vs.RealServers {
		index[old.vs.RealServers[i].Name] = i
	}

	for i := range p.vs.RealServers {
		if j, ok := index[p.vs.RealServers[i].Name]; ok {
			p.state.Servers[i] = old.state.Servers[j]
			p.rampStart[i] = old.rampStart[j]
			p.undecided[i] = old.undecided[j]
			p.started[i] = old.started[j]
		}
	}
}

// initialCheckState returns the state that a check has after a start or reload. An unchanged check
// keeps its state. A new check on a server that was down starts down, so that only a successful
// probe, not a reload, brings the server back. A new FILE_CHECK reads its file at once, as in
// keepalived, so a server that the file takes out never gets a connection. old is the pool before
// the reload, or nil.
func (d *Director) initialCheckState(p, old *poolState, server, check int) checker.State {
	key := p.checks[server][check]
	if state, ok := d.checkStates[key]; ok {
		return state
	}

	if state, ok := d.restored.checkState(key); ok {
		return state
	}

	rs := &p.vs.RealServers[server]
	c := &rs.Checks[check]
	if c.Kind == checker.KindFile {
		return checker.FileState(c, d.options.Now())
	}

	oldKey := old.sameDynamicScript(rs, c)
	if state := d.checkStates[oldKey]; state.HasRun {
		return state
	}

	if previous := p.state.Servers[server]; previous.Known {
		return checker.State{Up: previous.Alive || previous.Probed}
	}

	return checker.State{Up: !c.StartDown}
}

// sameDynamicScript returns the key of the check by which the pool, which may be nil, runs the same
// script with misc_dynamic for the same server, or "". Its weight must outlast a change of other
// settings, such as delay_loop.
func (p *poolState) sameDynamicScript(rs *config.RealServer, c *checker.Check) checker.Key {
	isDynamic := func(c *checker.Check) bool { return c.Kind == checker.KindMisc && c.Misc.Dynamic }
	if p == nil || !isDynamic(c) {
		return ""
	}

	for i := range p.vs.RealServers {
		server := &p.vs.RealServers[i]
		if server.Name != rs.Name {
			continue
		}

		for j := range server.Checks {
			check := &server.Checks[j]
			if isDynamic(check) && slices.Equal(check.Misc.Command, c.Misc.Command) {
				return p.checks[i][j]
			}
		}
	}

	return ""
}

// startChecks starts the configured health checks and stops all others. It skips BFD checks, and
// checks that only suspended pools use.
func (d *Director) startChecks() {
	inActivePool := func(ref checkRef) bool { return !d.pools[ref.pool].suspended }

	checks := make([]checker.Check, 0, len(d.byCheck))
	for _, refs := range d.byCheck {
		if !slices.ContainsFunc(refs, inActivePool) {
			continue
		}

		check := d.checkAt(refs[0])
		if check.Kind != checker.KindBFD {
			checks = append(checks, *check)
		}
	}

	d.checks.SetVIPs(d.config.CheckVIPs())
	d.checks.Set(checks, d.checkStates)
	d.startQuickProbes()
}
