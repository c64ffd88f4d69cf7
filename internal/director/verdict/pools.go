package verdict

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// names maps the address of a real server to the status of its machine, so that a problem can call the server by name.
type names map[netip.Addr]*status.Machine

func machineNames(s *status.Snapshot) names {
	n := names{}
	for i := range s.Machines {
		for _, a := range s.Machines[i].Addresses {
			n[a] = &s.Machines[i]
		}
	}

	return n
}

// nameOf returns the name of a real server's machine, or else its address.
func (n names) nameOf(server netip.Addr) string {
	if m := n[server]; m != nil {
		return m.Name
	}
	return server.String()
}

// values returns the template values that identify a real server. They include the machine's name if an agent has
// reported it.
func (n names) values(v *status.VirtualStatus, rs *status.ServerStatus) status.Values {
	name := rs.Address.String()
	if m := n[rs.Address.Addr()]; m != nil && m.Name != m.Addresses[0].String() {
		name = m.Name + " at " + name
	}
	return status.Values{"service": v.Name, "server": name, "address": rs.Address.Addr().String()}
}

func isDown(rs *status.ServerStatus) bool { return !rs.Alive && !rs.Standby }

// notChecked is the reason shown for a real server that is down because it still waits for its first health check.
const notChecked = "no check has passed yet"

func whyDown(rs *status.ServerStatus) string { return cmp.Or(rs.Reason, notChecked) }

func (j *judge) pools() {
	for i := range j.VirtualServers {
		v := &j.VirtualServers[i]
		if v.Suspended { // what is known of its servers may be days old
			continue
		}

		var named *status.ServerStatus
		if !v.Quorum {
			named = j.lostQuorum(v)
		}

		for k := range v.Servers {
			if rs := &v.Servers[k]; rs != named {
				j.server(v, rs)
			}
		}
	}
}

// lostQuorum adds the problem of a virtual server without quorum. It returns the real server that the problem names as
// the cause, or nil.
func (j *judge) lostQuorum(v *status.VirtualStatus) *status.ServerStatus {
	last, since := lastLoss(v)
	weights := problem.QuorumValues(v.Sum, v.Needed, v.Hysteresis)
	weights["service"] = v.Name

	switch {
	case v.Sum > 0 && v.Sorry == nil:
		j.add(problem.QuorumLost, since, weights)

	case last != nil:
		code := problem.ServiceDown
		values := j.names.values(v, last)
		values["reason"] = whyDown(last)

		if v.Sorry != nil {
			code = problem.SorryServes
		}

		j.add(code, cmp.Or(since, j.Started), values)
		return last

	case len(v.Servers) > 0 && !slices.ContainsFunc(v.Servers, func(rs status.ServerStatus) bool { return !rs.Standby }):
		j.add(problem.NoWriter, since, status.Values{
			"service": v.Name,
			"address": v.Servers[0].Address.Addr().String(),
		})

	default:
		weights["machine"] = j.Router
		j.add(problem.ServiceEmpty, since, weights)
	}

	return nil
}

// lastLoss returns the real server of a virtual server that went down last, or nil. It also returns
// the latest time (at) at which any of its real servers stopped being alive or got an override.
func lastLoss(v *status.VirtualStatus) (last *status.ServerStatus, at time.Time) {
	for i := range v.Servers {
		rs := &v.Servers[i]
		if isDown(rs) && (last == nil || rs.Since.After(last.Since)) {
			last = rs
		}
		if !rs.Alive && rs.Since.After(at) {
			at = rs.Since
		}
		if rs.Override != nil && rs.Override.At.After(at) {
			at = rs.Override.At
		}
	}

	return last, at
}

func (j *judge) server(v *status.VirtualStatus, rs *status.ServerStatus) {
	disabled := rs.Override != nil && rs.Override.Disabled
	if rs.Full(j.At) && !disabled {
		j.add(problem.ServerFull, unknown, j.names.values(v, rs))
	}
	if rs.Unsteady(j.At) && !disabled && j.Clients == status.ClientsSeen {
		j.add(problem.ServerUnsteady, rs.Since, j.names.values(v, rs))
	}

	switch m := j.names[rs.Address.Addr()]; {
	case disabled: // it may well be down during its maintenance
		values := j.names.values(v, rs)
		values["by"] = rs.Override.By
		values["reason"] = rs.Override.Reason
		if rs.Override.Drained {
			values["state"] = "drained"
			values["state"+problem.InChinese] = "排空"
		}

		j.add(problem.ServerDisabled, rs.Override.At, values)

	case isDown(rs):
		values := j.names.values(v, rs)
		values["reason"] = whyDown(rs)
		j.add(problem.ServerDown, cmp.Or(rs.Since, j.Started), values)

	case m == nil || m.LeavingSince.IsZero() || rs.Standby:

	case rs.Leaving:
		values := j.names.values(v, rs)
		values["machine"] = m.Name
		j.add(problem.ServerLeaving, m.LeavingSince, values)

	case m.KeepsRoles && slices.ContainsFunc(v.Servers, func(other status.ServerStatus) bool { return other.Standby }):

	case j.At.Sub(m.LeavingSince) > settling:
		j.add(problem.ServerNeeded, m.LeavingSince, j.names.values(v, rs))
	}
}
