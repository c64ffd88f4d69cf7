package verdict

import (
	"errors"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// deployLock is locked on each machine of a site while drover deploy changes the site.
const deployLock = "/run/drover-deploy.lock"

// isLocked reports whether a process holds the lock on a file. Deploy waits for the lock, so this moment does no harm.
func isLocked(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()

	return errors.Is(unix.Flock(int(file.Fd()), unix.LOCK_SH|unix.LOCK_NB), unix.EWOULDBLOCK)
}

// plannedWork is what people are doing to a site on purpose.
type plannedWork struct {
	deploying  bool
	machines   []string // the names and addresses of the drained servers, and of the directors that stand back
	hasClients bool
}

func plannedWorkOf(s *status.Snapshot, deploying bool) *plannedWork {
	w := &plannedWork{deploying: deploying, hasClients: clientsOf(s) == status.ClientsSeen}
	for i := range s.Peers {
		w.addPeer(&s.Peers[i])
	}

	for i := range s.Machines {
		if m := &s.Machines[i]; leavesOnPurpose(m) {
			w.addMachine(m)
		}
	}

	machines := machineNames(s)
	for i := range s.VirtualServers {
		for k := range s.VirtualServers[i].Servers {
			rs := &s.VirtualServers[i].Servers[k]
			if rs.Override != nil && rs.Override.Disabled {
				w.machines = append(w.machines, rs.Address.Addr().String(), machines.nameOf(rs.Address.Addr()))
			}
		}
	}

	return w
}

// leavesOnPurpose reports whether a person has drained a machine, or is stopping it. An agent also asks for a drain
// when it can't write, and that is a fault.
func leavesOnPurpose(m *status.Machine) bool {
	unwritable := slices.ContainsFunc(m.Faults, func(f status.Fault) bool { return f.Code == status.Unwritable })
	return !m.LeavingSince.IsZero() && !unwritable
}

// addPeer notes another director's part. If it is silent, its last words count: it may be rebooting.
func (w *plannedWork) addPeer(peer *status.Peer) {
	answers := peer.State == status.Answers
	w.hasClients = w.hasClients || answers && peer.Clients == status.ClientsSeen
	w.deploying = w.deploying || answers && peer.Alerts != nil && peer.Alerts.Planned

	standsBack := func(p status.Problem) bool { return p.Code == problem.StandsBack && p.Director == "" }
	if slices.ContainsFunc(peer.Problems, standsBack) {
		w.machines = append(w.machines, problem.OneLine(peer.Name), peer.Address.String())
	}
}

func (w *plannedWork) addMachine(m *status.Machine) {
	w.machines = append(w.machines, m.Name)
	for _, address := range m.Addresses {
		w.machines = append(w.machines, address.String())
	}
}

// explains reports whether a problem is to be expected of the work. No work plans for clients to fail.
func (w *plannedWork) explains(p *status.Problem, problems []status.Problem) bool {
	if w.hasClients && (p.Level == status.Critical || problem.FailsClients(p.Code)) {
		return false
	}
	if w.deploying {
		return true
	}
	if len(w.machines) == 0 || p.Level == status.Critical {
		return false
	}

	if at := slices.IndexFunc(problems, func(cause status.Problem) bool { return cause.What == p.Cause }); at >= 0 {
		p = &problems[at]
	}

	named := []string{p.Director, p.Values["machine"], p.Values["address"], p.Values["server"]}
	return slices.ContainsFunc(named, func(name string) bool { return slices.Contains(w.machines, name) })
}
