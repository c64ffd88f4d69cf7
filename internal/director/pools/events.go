package pools

import (
	"fmt"
	"log/slog"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// emit publishes an event at the given log level. Messages use keepalived's wording where it has an equivalent.
func (d *Director) emit(level slog.Level, e status.Event) {
	e.Level = level
	d.host.Emit(e)
}

// emitCheck emits an event when a check comes up, goes down, or fails a probe.
func (d *Director) emitCheck(p *poolState, ref checkRef, previous checker.State, r checker.Report) {
	rs := &p.vs.RealServers[ref.server]
	check := &rs.Checks[ref.check]

	e := status.Event{
		Kind:          status.KindCheck,
		VirtualServer: p.vs.Name,
		RealServer:    rs.Name,
		Reason:        r.State.Last.Reason,
		Standby:       r.State.Last.ChangesRole(),
	}

	if r.State.Note != previous.Note {
		message := fmt.Sprintf("%s on service %s: %s", check.Keyword(), rs.Name, r.State.Note)
		d.host.Log.Info(message, "service", p.vs.Name, "rs", rs.Name)
	}

	level := slog.LevelInfo
	isNewState := r.State.Up != previous.Up || !previous.HasRun

	switch {
	case isNewState && r.State.Up:
		e.State = "UP"
		e.Message = successMessage(check, rs, p.vs)

	case isNewState:
		e.State = "DOWN"
		e.Message = failureMessage(check, rs, p.vs)
		level = slog.LevelWarn

		if n := r.State.Failures - 1; n > 0 {
			e.Message += fmt.Sprintf(" after %d retries", n)
		} else if check.Retry == 0 && check.Kind != checker.KindBFD {
			e.Message += " with retry disabled"
		}

		e.Message += "."

	case !r.State.Last.OK:
		e.State = "FAILED"
		e.Message = failureMessage(check, rs, p.vs) + "."

	default:
		// Only the weight has changed, which emitChange reports.
		return
	}

	d.emit(level, e)
}

// emitStaysDown emits a DOWN event when a new server with alpha first fails a check. The server was never up, but
// keepalived runs its notify_down. A database with another role has not failed.
func (d *Director) emitStaysDown(p *poolState, ref checkRef) {
	rs := &p.vs.RealServers[ref.server]
	if !p.undecided[ref.server] || !rs.Checks[ref.check].StartDown || rs.HasRole() {
		return
	}

	p.undecided[ref.server] = false
	d.host.Emit(d.notAddedEvent(p, ref.server))
}

// emitStarted implements rs_init_notifies: it reports each server that is up at the start, or when
// a reload adds it, unless changes already reports that server.
func (d *Director) emitStarted(p *poolState, changes []pool.Change) {
	for i, started := range p.started {
		p.started[i] = true
		if started || !d.config.Global.NotifyAtStart || !p.state.Servers[i].Alive {
			continue
		}

		if slices.Contains(changes, pool.Change{Kind: pool.ServerUp, Server: i}) {
			continue
		}

		rs := &p.vs.RealServers[i]
		d.host.Emit(status.Event{
			Kind:          status.KindServer,
			State:         "UP",
			Restated:      true,
			VirtualServer: p.vs.Name,
			RealServer:    rs.Name,
			Origin:        status.Origin{Virtual: p.vs, Real: rs, Alive: p.alive()},
		})
	}
}

// notAddedEvent returns the DOWN event of a server that has failed before it was ever in its pool.
func (d *Director) notAddedEvent(p *poolState, server int) status.Event {
	rs := &p.vs.RealServers[server]
	return status.Event{
		Kind:          status.KindServer,
		State:         "DOWN",
		VirtualServer: p.vs.Name,
		RealServer:    rs.Name,
		Origin:        status.Origin{Virtual: p.vs, Real: rs, Alive: p.alive()},
		Message:       fmt.Sprintf("Not adding service %s to VS %s", rs.Name, p.vs.Name),
		Reason:        d.downReason(p, server, nil),
		Level:         slog.LevelWarn,
	}
}

// successMessage returns keepalived's log message for a check that has come up.
func successMessage(c *checker.Check, rs *config.RealServer, vs *config.VirtualServer) string {
	switch c.Kind {
	case checker.KindHTTP, checker.KindSSL:
		return fmt.Sprintf("Remote Web server %s succeed on service.", rs.Name)
	case checker.KindMisc:
		return fmt.Sprintf("Misc check for [%s VS %s] by [%s] succeeded.", rs.Name, vs.Name, c.Misc.Command[0])
	case checker.KindBFD:
		return fmt.Sprintf("BFD check of [%s] RS(%s) is UP", c.BFD.Name, rs.Name)
	case checker.KindTCP:
		return fmt.Sprintf("TCP connection to %s success.", rs.Name)
	}

	return fmt.Sprintf("%s on service %s success.", c.Keyword(), rs.Name)
}

// failureMessage returns keepalived's log message for a check that has failed.
func failureMessage(c *checker.Check, rs *config.RealServer, vs *config.VirtualServer) string {
	switch c.Kind {
	case checker.KindHTTP, checker.KindSSL:
		return fmt.Sprintf("HTTP_CHECK on service %s failed", rs.Name)
	case checker.KindMisc:
		return fmt.Sprintf("Misc check for [%s VS %s] by [%s] failed", rs.Name, vs.Name, c.Misc.Command[0])
	case checker.KindBFD:
		return fmt.Sprintf("BFD check of [%s] RS(%s) is DOWN", c.BFD.Name, rs.Name)
	}

	return fmt.Sprintf("%s on service %s failed", c.Keyword(), rs.Name)
}

// emitChange emits the event for a change in a pool.
func (d *Director) emitChange(p *poolState, c pool.Change) {
	e := status.Event{VirtualServer: p.vs.Name, Origin: status.Origin{Virtual: p.vs, Alive: p.alive()}}
	if c.Server >= 0 {
		rs := &p.vs.RealServers[c.Server]
		e.RealServer = rs.Name
		e.Origin.Real = rs
		e.Reason = d.downReason(p, c.Server, nil)
	}

	level := slog.LevelInfo
	switch c.Kind {
	case pool.ServerUp:
		e.Kind = status.KindServer
		e.State = "UP"
		e.Reason = ""
		e.Message = fmt.Sprintf("Adding service %s to VS %s", e.RealServer, e.VirtualServer)
		if e.Origin.Real.Inhibit {
			e.Message = fmt.Sprintf("Enabling service %s of VS %s", e.RealServer, e.VirtualServer)
		}

	case pool.ServerDown:
		e.Kind = status.KindServer
		e.State = "DOWN"
		level = slog.LevelWarn
		e.Standby = d.failsOnlyBy(checker.Result.ChangesRole, p, c.Server, nil)
		e.Message = fmt.Sprintf("Removing service %s from VS %s", e.RealServer, e.VirtualServer)
		if e.Origin.Real.Inhibit {
			e.Message = fmt.Sprintf("Disabling service %s of VS %s", e.RealServer, e.VirtualServer)
		}

	case pool.WeightChanged:
		e.Kind = status.KindWeight
		e.State = fmt.Sprint(c.To)
		activity := either(p.state.Servers[c.Server].Alive, "active", "inactive")
		e.Message = fmt.Sprintf("Changing weight from %d to %d for %s service %s of VS %s",
			c.From, c.To, activity, e.RealServer, e.VirtualServer)

	case pool.QuorumUp:
		e.Kind = status.KindVirtual
		e.State = "UP"
		e.Message = fmt.Sprintf("Gained quorum %d+%d=%d <= %d for VS %s",
			c.Quorum, c.Hysteresis, c.Quorum+c.Hysteresis, c.Sum, e.VirtualServer)

	case pool.QuorumDown:
		e.Kind = status.KindVirtual
		e.State = "DOWN"
		level = slog.LevelWarn
		e.Standby = d.awaitsPrimary(p)
		e.Message = fmt.Sprintf("Lost quorum %d-%d=%d > %d for VS %s",
			c.Quorum, c.Hysteresis, c.Quorum-c.Hysteresis, c.Sum, e.VirtualServer)

	case pool.QuorumMissing:
		e.Kind = status.KindVirtual
		e.State = "DOWN"
		level = slog.LevelWarn
		e.Message = fmt.Sprintf("Starting with quorum down %d+%d=%d > %d for VS %s",
			c.Quorum, c.Hysteresis, c.Quorum+c.Hysteresis, c.Sum, e.VirtualServer)

	case pool.SorryIn:
		e.Kind = status.KindSorry
		e.State = "UP"
		e.RealServer = p.vs.Sorry.Name
		verb := either(p.vs.Sorry.Inhibit, "Enabling", "Adding")
		e.Message = fmt.Sprintf("%s sorry server %s to VS %s", verb, e.RealServer, e.VirtualServer)

	case pool.SorryOut:
		e.Kind = status.KindSorry
		e.State = "DOWN"
		e.RealServer = p.vs.Sorry.Name
		verb := either(p.vs.Sorry.Inhibit, "Disabling", "Removing")
		e.Message = fmt.Sprintf("%s sorry server %s from VS %s", verb, e.RealServer, e.VirtualServer)
	}

	d.emit(level, e)
}

// downReason returns the failure reason of a server's first failing check. It prefers the check's
// live state (in states) to its last report, because a check that is already down sends no report
// when it fails in a new way.
func (d *Director) downReason(p *poolState, server int, states map[checker.Key]checker.State) string {
	for j, key := range p.checks[server] {
		state := d.checkStates[key]
		if state.Up || state.Last.Reason == "" {
			continue
		}

		if latest := states[key]; !latest.Up && latest.Last.Reason != "" {
			state = latest
		}

		// A final result means that the server works, but has another role.
		if state.Last.Final {
			return state.Last.Reason
		}

		return fmt.Sprintf("%s: %s", p.vs.RealServers[server].Checks[j].Keyword(), state.Last.Reason)
	}

	return p.probeReason(server)
}

// emitGuard emits the event for the start or the end of the mass failure guard.
func (d *Director) emitGuard(active bool) {
	e := status.Event{
		Kind:    status.KindGuard,
		State:   "RELEASED",
		Message: "Enough real servers answer again: the pools follow the health checks",
	}

	level := slog.LevelInfo
	if active {
		e.State = "HOLDING"
		level = slog.LevelError
		e.Message = fmt.Sprintf("%d %% or more of all real servers have failed within %v: "+
			"the fault may be in this director's own network, so the pools stay unchanged",
			d.config.Drover.MassFailureGuard, guardWindow)
	} else if d.config.Drover.MassFailureGuard == 0 {
		e.Message = "The mass failure guard is turned off: the pools follow the health checks"
	}

	d.emit(level, e)
}

func either(yes bool, a, b string) string {
	if yes {
		return a
	}
	return b
}
