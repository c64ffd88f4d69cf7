package proxy

import (
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
	"github.com/drover-lvs/drover/internal/text/english"
)

const (
	mostProblems = 100
	recently     = time.Minute // how long a full pool or listener stays a problem
	silentAfter  = 3           // unanswered requests in a row
)

// judges find the problems in a status. A new kind of problem needs a function here, and its words in package problem.
var judges = []func(*Status, *facts){judgeProcess, judgePools, judgeDiscoveries, judgeCertificates, judgeTraffic}

// judge sets the verdict.
func judge(s *Status, f *facts) {
	s.problems = []status.Problem{}
	for _, j := range judges {
		j(s, f)
	}

	slices.SortStableFunc(s.problems, problem.Compare)

	shown := min(len(s.problems), mostProblems)
	s.Verdict = status.Verdict{
		Level:    status.OK,
		Sentence: healthySentence(s),
		Problems: s.problems[:shown],
		More:     len(s.problems) - shown,
		Clients:  s.clients,
	}

	if shown == 0 {
		return
	}

	worst := &s.problems[0]
	s.Verdict.Level = worst.Level

	if worst.Level != status.Notice {
		s.Verdict.Sentence = strings.TrimSuffix(worst.What+": "+worst.Why, ": ") + "; " + worst.Advice + "."
	}
}

func (s *Status) add(code status.Code, since time.Time, values status.Values) {
	values["machine"] = s.Machine
	s.problems = append(s.problems, problem.Describe(code, since, values))
}

// healthySentence returns the sentence of a verdict without problems. It doesn't call a server up
// that nothing has tried.
func healthySentence(s *Status) string {
	untried := 0
	for i := range s.Pools {
		for j := range s.Pools[i].Servers {
			if server := &s.Pools[i].Servers[j]; server.Serves() && server.Untried() {
				untried++
			}
		}
	}

	if untried > 0 {
		return fmt.Sprintf("The proxy has found no problem, but has not tried %s yet.",
			english.Count(untried, "server"))
	}

	return fmt.Sprintf("All is well: the proxy serves %s with %s.",
		english.Count(s.Sites, "site"), english.Count(len(s.Pools), "pool"))
}

func judgeProcess(s *Status, f *facts) {
	failures := map[status.Code]failure{
		problem.ProxyReloadRefused: {f.reload.At, f.reload.Error},
		problem.ProxyUpgradeFailed: f.upgrade,
		problem.ProxyStateLost:     f.state,
		problem.ProxyHelperEnded:   f.helper,
	}

	for code, failed := range failures {
		if failed.reason != "" {
			s.add(code, failed.at, status.Values{"reason": failed.reason})
		}
	}

	for code, at := range s.shortages {
		if s.At.Sub(at) < recently {
			s.add(code, time.Time{}, status.Values{})
		}
	}

	if s.At.Sub(s.Connections.LastFull) < recently {
		s.add(problem.ProxyConnectionsFull, time.Time{}, status.Values{"limit": strconv.Itoa(s.Connections.Limit)})
	}
	if s.At.Sub(s.bufferFault.At) < recently {
		s.add(problem.ProxyBufferFailed, time.Time{}, status.Values{"reason": s.bufferFault.Reason})
	}
	if s.At.Sub(s.passwordFault.At) < recently {
		s.add(problem.ProxyPasswordsUnread, time.Time{}, status.Values{"reason": s.passwordFault.Reason})
	}

	for _, l := range s.Listeners {
		if l.Absent {
			s.add(problem.ProxyAddressAbsent, time.Time{}, status.Values{"address": l.Address})
		}
	}
}

func judgePools(s *Status, _ *facts) {
	for _, n := range s.Unresolved {
		s.add(problem.ProxyNameUnresolved, n.Since, status.Values{
			"name":      n.Name,
			"reason":    n.Error,
			"addresses": strconv.Itoa(n.Addresses),
		})
	}

	for i := range s.Pools {
		pool := &s.Pools[i]
		answering := false
		for j := range pool.Servers {
			server := &pool.Servers[j]
			judgeServer(s, pool.Name, server)
			answering = answering || server.Serves() && server.Unanswered < silentAfter
		}

		var since time.Time
		if !pool.Quorum {
			since = pool.Since
		}

		switch sorry := pool.Sorry != nil && pool.Sorry.Serves; {
		case sorry && !pool.SorryRefuses:
			s.add(problem.ProxySorryServes, since, status.Values{"pool": pool.Name})
		case sorry || !answering:
			s.add(problem.ProxyPoolDown, since, status.Values{"pool": pool.Name})
		case !pool.Quorum:
			values := problem.QuorumValues(pool.Sum, pool.Needed, pool.Hysteresis)
			values["pool"] = pool.Name
			s.add(problem.ProxyQuorumLost, since, values)
		}

		if s.At.Sub(pool.LastFull) < recently {
			s.add(problem.ProxyPoolFull, time.Time{}, status.Values{"pool": pool.Name})
		}
	}
}

func judgeServer(s *Status, pool string, server *upstream.ServerStatus) {
	values := status.Values{"pool": pool, "server": server.Name}
	switch o := server.Override; {
	case o != nil && o.Disabled: // it is expected to be down
	case server.LeftOut != nil:
		values["reason"] = server.Reason
		values["reason"+problem.InChinese] = fmt.Sprintf("连续 %d 个请求失败", server.LeftOut.Failures)
		s.add(problem.ProxyServerLeftOut, server.Since, values)
		return
	case !server.Alive && server.Discovered && !server.Refusing && !slices.ContainsFunc(server.Checks, hasFailed): // it is new
	case !server.Alive:
		values["reason"] = server.Reason
		if server.Refusing && !slices.ContainsFunc(server.Checks, func(c status.CheckStatus) bool { return !c.Up }) {
			values["reason"+problem.InChinese] = "无法建立连接"
		}
		s.add(problem.ProxyServerDown, server.Since, values)
		return
	case server.Unanswered >= silentAfter:
		values["count"] = strconv.Itoa(server.Unanswered)
		s.add(problem.ProxyServerSilent, time.Time{}, values)
		return
	case server.Full(s.At):
		s.add(problem.ProxyServerFull, time.Time{}, values)
		return
	}

	if o := server.Override; o != nil {
		values["override"] = o.Text()
		values["by"] = o.By
		s.add(problem.ProxyOverride, o.At, values)
	}
}

func hasFailed(c status.CheckStatus) bool { return c.HasRun && !c.Up }

// An announcer emits an event when a problem begins or ends. It holds the problems that have begun,
// by code and subject.
type announcer map[[2]string]status.Problem

func (a *announcer) update(problems []status.Problem, emit func(status.Event)) {
	levels := map[status.Level]slog.Level{status.Critical: slog.LevelError, status.Warning: slog.LevelWarn}
	next := announcer{}
	for _, p := range problems {
		key := [2]string{string(p.Code), p.What}
		next[key] = p

		if _, known := (*a)[key]; !known {
			emit(status.Event{
				Kind:    status.KindProblem,
				State:   status.ProblemRaised,
				Level:   levels[p.Level],
				Problem: &p,
				Message: p.What,
				Reason:  strings.TrimPrefix(p.Why+"; "+p.Advice, "; "),
			})
		}
	}

	for key, p := range *a {
		if _, stays := next[key]; !stays {
			emit(status.Event{
				Kind:    status.KindProblem,
				State:   status.ProblemCleared,
				Problem: &p,
				Message: "Cleared: " + p.What,
			})
		}
	}

	*a = next
}
