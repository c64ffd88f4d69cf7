package verdict

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

var (
	// unreachable matches the errors of a host that does not even answer ARP. silence also matches the errors of a
	// host that drops packets.
	unreachable = lazy.Compile(`no route to host|host is down`)
	silence     = lazy.Compile(`no answer|timeout|timed out|` + unreachable.String())
)

// offSince returns the machines on which nothing answers, with the time at which they were last
// seen. A machine that has never had an agent must be unreachable, because a firewall may drop what
// comes to the agent's port.
func (j *judge) offSince() map[*status.Machine]time.Time {
	off := map[*status.Machine]time.Time{}
	running := map[*status.Machine]bool{}
	for i := range j.VirtualServers {
		v := &j.VirtualServers[i]
		for k := range v.Servers {
			rs := &v.Servers[k]
			m := j.names[rs.Address.Addr()]
			switch {
			case m == nil || v.Suspended || len(rs.Checks) == 0:
			case !isDown(rs) || !silence.MatchString(rs.Reason):
				running[m] = true
			case m.State == status.Silent && silence.MatchString(m.Error):
				off[m] = m.LastSeen
			case m.State == status.Unheard && unreachable.MatchString(m.Error):
				off[m] = rs.Since
			}
		}
	}

	for m := range running {
		delete(off, m)
	}

	return off
}

// machinesOff adds one problem for each machine that is off, and makes it the cause of the problems about that machine.
func (j *judge) machinesOff() {
	off := j.offSince()
	for i := range j.Machines {
		m := &j.Machines[i]
		since, isOff := off[m]
		if !isOff {
			continue
		}

		about := j.about(m)
		code := problem.MachineOff
		level := status.Warning

		values := status.Values{
			"machine":                    m.Name,
			"address":                    m.Addresses[0].String(),
			"reason":                     "neither its agent nor its services answer",
			"reason" + problem.InChinese: "它的 agent 和服务都没有响应",
		}

		for k := range j.problems {
			switch p := &j.problems[k]; {
			case p.Level != status.Critical || p.Cause != "" || !about(p):
			case p.Values["kind"] == noPrimary && p.Values["waits"] != "":
				code = problem.FailoverWaits
				level = p.Level
				values["survivor"] = p.Values["machine"]
				values["reason"] = p.Values["waits"]
				values["reason"+problem.InChinese] = p.Values["waits"]
			case p.Values["kind"] == noPrimary:
				code = problem.PrimaryOff
				level = p.Level
				values["survivor"] = p.Values["machine"]
			case level != status.Critical:
				level = p.Level
				values["reason"] = p.What
				values["reason"+problem.InChinese] = p.Chinese.What
			}
		}

		cause := problem.Describe(code, since, values)
		cause.Level = level
		j.blame(&cause, about)
		j.keep(cause)
	}
}

// about returns a function that reports whether a problem follows from the loss of a machine.
func (j *judge) about(m *status.Machine) func(*status.Problem) bool {
	names := []string{m.Name} // drover.conf may know it by another name, and a director on it by a third
	for _, a := range m.Addresses {
		names = append(names, a.String())
	}

	for i := range j.Peers {
		if j.names[j.Peers[i].Address] == m {
			names = append(names, j.Peers[i].Name)
		}
	}

	for i := range j.problems {
		if p := &j.problems[i]; p.Values["kind"] != "" && slices.Contains(names, p.Values["address"]) {
			names = append(names, p.Values["server"])
		}
	}

	named := func(text string) bool { return slices.Contains(names, text) }
	return func(p *status.Problem) bool {
		switch p.Code {
		case problem.ServerDisabled: // the operator still has to enable it
			return false
		case problem.AgentSilent, problem.DirectorSilent:
			return named(p.Values["machine"])
		case status.FilesBehind, status.FilesFailed, status.BackupFailed, status.BackupIncomplete:
			return named(p.Values["server"]) || slices.ContainsFunc(hostNames(p.Values["reason"]), named)
		case problem.QuorumLost:
			return j.onlyLoss(p.Values["service"]) == m
		}

		return named(p.Values["address"]) || named(p.Values["server"])
	}
}

// hostName matches what could be a host's name or address in a sentence, without a port or a full stop.
var hostName = lazy.Compile(`\[([[:xdigit:]:]+)\]|([\w-]+(?:\.[\w-]+)*)`)

func hostNames(text string) (names []string) {
	for _, found := range hostName.FindAllStringSubmatch(text, -1) {
		names = append(names, found[1]+found[2])
	}
	return names
}

// onlyLoss returns the machine of a virtual server's failed real servers, or nil if they are on several.
func (j *judge) onlyLoss(service string) (lost *status.Machine) {
	for i := range j.VirtualServers {
		v := &j.VirtualServers[i]
		for k := 0; v.Name == service && k < len(v.Servers); k++ {
			m := j.names[v.Servers[k].Address.Addr()]
			if isDown(&v.Servers[k]) {
				if lost != nil && lost != m {
					return nil
				}
				lost = m
			}
		}
	}

	return lost
}
