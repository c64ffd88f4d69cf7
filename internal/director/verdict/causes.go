package verdict

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// causes links each problem that follows from another to that cause. Effects stay in the list, because scripts and
// alerts go by their codes. The problems must be sorted.
func (j *judge) causes() {
	j.machinesOff()

	down := map[string][]*status.Problem{} // by address: there may be thousands
	for i := range j.problems {
		if p := &j.problems[i]; p.Code == problem.ServerDown {
			down[p.Values["address"]] = append(down[p.Values["address"]], p)
		}
	}

	for i := range j.problems {
		switch p := &j.problems[i]; p.Code {
		case problem.DirectorSilent:
			j.blame(p, j.aboutDirector(p.Values["machine"]))
		case problem.ServerVIPNetmask, problem.ServerBehindRouter, problem.DirectRouteLost:
			for _, effect := range down[p.Values["address"]] {
				effect.Cause = cmp.Or(effect.Cause, p.Cause, p.What)
			}
		case problem.ServerLinkDead:
			if p.Director == "" {
				j.blame(p, j.aboutLink(p))
			}
		case problem.VIPOnBackup:
			j.blame(p, func(other *status.Problem) bool {
				return other.Code == problem.VIPDuplicate && other.Values["vip"] == p.Values["vip"]
			})
		case status.DatabaseStopped:
			j.blame(p, j.aboutDatabase(p))
		case status.Unwritable:
			j.blame(p, j.aboutDrain(p.Values["machine"]))
		}
	}
}

// blame makes cause the cause of the matching problems that have none yet. If cause is itself an effect, they get its
// cause.
func (j *judge) blame(cause *status.Problem, matches func(*status.Problem) bool) {
	what := cause.What
	if cause.Cause != "" {
		what = cause.Cause
	}

	for i := range j.problems {
		p := &j.problems[i]
		if p != cause &&
			p.Cause == "" &&
			p.Code != problem.MachineOff &&
			p.Code != problem.PrimaryOff &&
			p.Code != problem.FailoverWaits &&
			matches(p) {
			p.Cause = what
		}
	}
}

// aboutDirector returns a function that reports whether a problem follows from the silence of a peer director.
func (j *judge) aboutDirector(name string) func(*status.Problem) bool {
	peer := &j.Peers[slices.IndexFunc(j.Peers, func(p status.Peer) bool { return problem.OneLine(p.Name) == name })]
	return func(p *status.Problem) bool {
		switch p.Code {
		case problem.SyncAlone:
			return len(j.Peers) == 1
		case problem.SyncBehind, problem.BFDDown:
			return p.Values["address"] == peer.Address.String()
		}

		return false
	}
}

// aboutDatabase returns a function that reports whether a problem is another view of a primary that takes no writes.
func (j *judge) aboutDatabase(stopped *status.Problem) func(*status.Problem) bool {
	databases := map[string]bool{}
	for i := range j.VirtualServers {
		databases[j.VirtualServers[i].Name] = j.VirtualServers[i].Role != ""
	}

	return func(p *status.Problem) bool {
		switch p.Code {
		case status.DatabaseAtRisk:
			return p.Values["server"] == stopped.Values["server"] && p.Values["kind"] == "DOWN"
		case problem.ServerDown, problem.ServiceDown, problem.SorryServes:
			return databases[p.Values["service"]] && p.Values["address"] == stopped.Values["address"]
		}

		return false
	}
}

// aboutDrain returns a function that reports whether a problem follows from the drain that a machine has asked for.
func (j *judge) aboutDrain(machine string) func(*status.Problem) bool {
	return func(p *status.Problem) bool {
		if p.Code != problem.ServerLeaving && p.Code != problem.ServerNeeded {
			return false
		}

		address, err := netip.ParseAddr(p.Values["address"])
		return err == nil && j.names.nameOf(address) == machine
	}
}

// shorten returns at most mostProblems of the sorted problems. It drops effects before it drops a cause.
func shorten(problems []status.Problem) []status.Problem {
	for i := len(problems) - 1; i >= 0 && len(problems) > mostProblems; i-- {
		if problems[i].Cause != "" {
			problems = slices.Delete(problems, i, i+1)
		}
	}
	return problems[:min(len(problems), mostProblems)]
}

// causesFirst orders problems as problem.Compare does, but puts the effects of each level behind its causes.
func causesFirst(a, b status.Problem) int {
	if a.Level == b.Level && (a.Cause == "") != (b.Cause == "") {
		return cmp.Compare(a.Cause, b.Cause)
	}
	return problem.Compare(a, b)
}
