package verdict

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// follow shows a tracker the same site for some seconds.
func (t *tracker) follow(s site, seconds int) (events []status.Event) {
	for range seconds {
		s.At = s.At.Add(time.Second)
		events = append(events, t.update(s.Snapshot, problemsOf(s.Snapshot))...)
	}
	return events
}

// TestEveryProblemIsAnEvent: each problem of each broken site is raised once, and cleared once.
func TestEveryProblemIsAnEvent(t *testing.T) {
	t.Parallel()

	for _, c := range cases {
		s, healed := newSite(), newSite()
		c.change(s)
		var tracker tracker
		want, got := map[string]int{}, map[string]int{}
		events := tracker.follow(s, 200)

		for _, p := range Of(s.Snapshot).Problems {
			want["RAISED "+p.What]++
			want["CLEARED "+p.What]++
		}

		healed.At = s.At
		for _, e := range append(events, tracker.follow(healed, 5)...) {
			got[e.State+" "+e.Problem.What]++
		}

		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, diff)
		}
	}
}

func TestProblemsOverTime(t *testing.T) {
	t.Parallel()

	const down = "Warning: rs1 at 192.0.2.11:80 is down"
	type step struct {
		seconds int
		change  func(site)
		want    string
	}

	healthy := func(site) {}
	first := func(s site) { s.down(0) }
	for name, steps := range map[string][]step{
		"a blip":        {{1, first, ""}, {5, healthy, ""}},
		"a short break": {{2, first, down}, {1, healthy, ""}, {5, first, ""}, {2, healthy, "Resolved: rs1 at 192.0.2.11:80 is down"}},
		"a new reason":  {{2, first, down}, {5, func(s site) { s.down(0).Reason = "timeout" }, ""}},
		"a new name":    {{2, first, down}, {5, func(s site) { s.down(0); s.Machines[0].Name = "web1" }, ""}},
		"before the first check": {
			{100, func(s site) { s.down(0).Reason = "" }, ""}, {100, func(s site) { s.down(0).Reason = "" }, down},
		},
		"a worse problem names the server": {
			{2, first, down}, {5, func(s site) { s.down(1); s.down(0).Since = now }, "Critical: web has no real server left|Warning: rs2 at 192.0.2.12:80 is down"},
		},
		"the agent goes silent": {
			{2, func(s site) { s.fault(0, status.MemoryLow, nil) }, "Warning: rs1 is low on memory"},
			{5, func(s site) { s.Machines[0].State = status.Silent }, "Warning: The agent of rs1 is silent"},
			{2, healthy, "Resolved: rs1 is low on memory|Resolved: The agent of rs1 is silent"},
		},
	} {
		var tracker tracker
		at := now
		for i, step := range steps {
			s := newSite()
			s.At = at
			step.change(s)

			var got []string
			for _, e := range tracker.follow(s, step.seconds) {
				got = append(got, e.Message)
			}

			at = s.At
			if strings.Join(got, "|") != step.want {
				t.Errorf("%s, step %d: got %q, want %q", name, i, got, step.want)
			}
		}
	}
}

// TestPartEmits: the part needs no client that asks for the verdict, and reports more problems than a verdict lists.
func TestPartEmits(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newSite()
		events := 0

		for i := range 2 * mostProblems {
			s.web.Servers = append(s.web.Servers, status.ServerStatus{Address: netip.MustParseAddrPort(fmt.Sprintf("198.51.100.%d:80", i)), Reason: "refused"})
		}

		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()

		err := New(daemon.DirectorHost{
			Snapshot: func(context.Context) (*status.Snapshot, error) {
				s.At = time.Now()
				return s.Snapshot, nil
			},
			Emit: func(status.Event) { events++ },
		}).Run(ctx)
		if err != nil || events != 2*mostProblems {
			t.Errorf("%d events, %v; want %d", events, err, 2*mostProblems)
		}
	})
}

func TestWake(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		at := []time.Duration{}
		p := New(daemon.DirectorHost{Snapshot: func(context.Context) (*status.Snapshot, error) {
			at = append(at, time.Since(began))
			return newSite().Snapshot, nil
		}})

		time.AfterFunc(1300*time.Millisecond, p.Wake)
		ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
		defer cancel()

		if err := p.Run(ctx); err != nil || fmt.Sprint(at) != "[1s 1.3s 2s]" {
			t.Errorf("snapshots at %v, %v", at, err)
		}
	})
}

// TestRepeatFilterKnowsTheCodes: the filter, which spells out the codes, recognizes problems as the
// verdict describes them.
func TestRepeatFilterKnowsTheCodes(t *testing.T) {
	t.Parallel()

	values := status.Values{"address": "192.0.2.11", "service": "web", "instance": "VI_1", "part": "monitor"}
	for kind, codes := range map[status.Kind][]status.Code{
		status.KindServer:    {problem.ServerDown, problem.ServiceDown, problem.SorryServes, problem.QuorumLost, problem.NoWriter},
		status.KindVirtual:   {problem.ServiceDown, problem.SorryServes, problem.QuorumLost, problem.NoWriter, problem.ServiceEmpty},
		status.KindOverride:  {problem.ServerDisabled},
		status.KindVRRP:      {problem.RouterFault},
		status.KindVRRPAlarm: {problem.TwoMasters, problem.NoMaster, problem.OtherAddresses, problem.VipMisplaced},
		status.KindBFD:       {problem.BFDDown},
		status.KindPart:      {problem.PartFailed},
		status.KindGuard:     {problem.MassFailure},
		status.KindReload:    {problem.ReloadRefused},
		status.KindDataPath:  {problem.DataPathFrozen},
	} {
		for _, code := range codes {
			var filter status.RepeatFilter
			e := raisedEvent(problem.Describe(code, unknown, values))
			before := filter.Repeats(&e)

			filter.Repeats(&status.Event{Kind: kind, State: "FAILED", RealServer: "[192.0.2.11]:tcp:80", VirtualServer: "web", Instance: "VI_1", Part: "monitor"})
			if after := filter.Repeats(&e); before || !after {
				t.Errorf("%s repeats: %t before an event of kind %s, %t after it", code, before, kind, after)
			}
		}
	}
}
