package verdict

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func (j *judge) machines() {
	var missing []*status.Machine
	for i := range j.Machines {
		switch m := &j.Machines[i]; m.State {
		case status.Answers:
			j.faults(m)
		case status.Silent:
			j.add(problem.AgentSilent, m.LastSeen, status.Values{"machine": m.Name, "reason": m.Error})
		case status.Refused:
			j.add(problem.PeerRefused, m.Since, status.Values{
				"machine": m.Name,
				"reason":  m.Error,
				"file":    "agent.key",
			})
		case status.Unheard:
			missing = append(missing, m)
		}
	}

	if len(missing) > 0 { // one line, as a site may have many servers without an agent
		m := missing[0]
		j.add(problem.AgentMissing, m.Since, status.Values{
			"count": strconv.Itoa(len(missing)),
			"total": strconv.Itoa(len(j.Machines)),
		})
	}
}

func (j *judge) faults(m *status.Machine) {
	for _, f := range m.Faults {
		if problem.Agent.MayReport(f.Code) {
			values := fromAgent(m, f)
			reword(f.Code, values)
			if f.Code == status.AnswersARP && j.clientsStillArrive(values["vip"]) {
				values[problem.Tentative] = "true"
			}
			j.add(f.Code, f.Since, values)
		} else if problem.OfProxy(f.Code) {
			j.proxyFault(m, f)
		}
	}
}

// proxyFault adds a problem of a layer-7 proxy on a real server. It names the machine first,
// because a proxy's words don't.
func (j *judge) proxyFault(m *status.Machine, f status.Fault) {
	p := problem.Describe(f.Code, f.Since, fromAgent(m, f))
	p.What = m.Name + ": " + p.What
	p.Chinese.What = m.Name + "：" + p.Chinese.What
	j.keep(p)
}

func (j *judge) peers() {
	for i := range j.Peers {
		switch p := &j.Peers[i]; p.State {
		case status.Answers:
			j.adopt(p)
			j.differences(p)
		case status.Silent, status.Unheard:
			j.add(problem.DirectorSilent, cmp.Or(p.LastSeen, p.Since), status.Values{"machine": p.Name, "reason": p.Error})
		case status.Refused:
			j.add(problem.PeerRefused, p.Since, status.Values{
				"machine": p.Name,
				"reason":  p.Error,
				"file":    "director.key",
			})
		}
	}
}

// adopt adds a peer director's problems that this director does not have. Critical problems become
// warnings while the peer runs VRRP but is not MASTER, or has neither VRRP nor clients, because
// they affect no client then. A VIP on that peer does.
func (j *judge) adopt(peer *status.Peer) {
	isMaster := func(r status.PeerRouter) bool { return r.State == status.StateMaster }
	standsBy := len(peer.VRRP) > 0 && !slices.ContainsFunc(peer.VRRP, isMaster)
	lacksClients := len(peer.VRRP) == 0 && peer.Clients == status.ClientsNone && j.Clients == status.ClientsSeen
	idle := standsBy || lacksClients

	for _, theirs := range peer.Problems {
		if theirs.Director != "" || !problem.AnyDirector.MayReport(theirs.Code) {
			continue
		}

		p := problem.Describe(theirs.Code, theirs.Since, onDirector(peer.Name, theirs.Values))
		p.Director = problem.OneLine(peer.Name)

		if idle && p.Level == status.Critical && p.Code != problem.VIPOnBackup {
			p.Level = status.Warning
		}

		j.keep(p)
	}
}
