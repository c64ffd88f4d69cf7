package machines

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// Status returns a status.Section that adds the machines and peer directors to the snapshot.
func (p *Part) Status() any {
	machines := p.Summaries()
	peers := p.otherDirectors()
	own := p.ownUsage()
	checks := p.clientCheckStatus()

	return status.Section(func(s *status.Snapshot) {
		s.Usage = own
		s.ClientChecks = checks
		s.Machines = machines

		for i := range peers {
			peer := peers[i].summary(s.Router)
			if peer.State == status.Answers && peers[i].snapshot != nil {
				peer.Differences = differences(s, peers[i].snapshot)
			}
			s.Peers = append(s.Peers, peer)
		}
	})
}

// Loads returns the load of each machine whose agent answers, for the monitor's history.
func (p *Part) Loads() (loads []status.Load) {
	for _, m := range p.Summaries() {
		if u := m.Usage; u != nil && m.State == status.Answers {
			loads = append(loads, status.Load{
				Machine:  m.Name,
				CPU:      u.Busy(),
				Memory:   u.Memory(),
				Received: float64(u.Received),
				Sent:     float64(u.Sent),
			})
		}
	}

	return loads
}

func (p *Part) otherDirectors() (peers []peer) {
	p.mu.Lock()
	defer p.mu.Unlock()

	for _, d := range p.peers {
		peers = append(peers, *d)
	}

	return peers
}

// Summaries returns each machine as its agent last described it.
func (p *Part) Summaries() []status.Machine {
	list := []status.Machine{}
	for _, m := range p.machines() {
		list = append(list, m.Machine)
	}
	return list
}

// A machine is a real server's status.Machine together with the agent's report that it was built from.
type machine struct {
	status.Machine
	report    wire.Report
	answersAt netip.Addr // where the report came from
	unused    wire.Unused
}

// machines returns one entry for each agent, merging the addresses that report the same agent ID. A machine whose name
// is missing or not unique is named by its first address.
func (p *Part) machines() (list []*machine) {
	p.mu.Lock()
	defer p.mu.Unlock()

	byID := map[string]*machine{}
	named := map[string]int{}
	for _, a := range p.agents {
		if m := byID[a.report.ID]; m != nil && a.report.ID != "" {
			m.Addresses = append(m.Addresses, a.address)
			if m.State != status.Answers && a.State == status.Answers {
				m.fill(a)
			}
			continue
		}

		m := &machine{Machine: status.Machine{Name: a.report.Name, Addresses: []netip.Addr{a.address}}}
		m.fill(a)
		byID[a.report.ID] = m
		list = append(list, m)
		named[m.Name]++
	}

	for _, m := range list {
		if m.Name == "" || named[m.Name] > 1 {
			m.Name = m.Addresses[0].String()
		}
	}

	return list
}

func (m *machine) fill(a *agent) {
	m.Contact = a.Contact
	m.Health = a.report.Health
	m.Jobs = a.report.Jobs
	m.LeavingSince = a.leaving
	m.report = a.report
	m.answersAt = a.address
	m.unused = a.unused
	m.KeepsRoles = a.report.KeepsRoles
}
