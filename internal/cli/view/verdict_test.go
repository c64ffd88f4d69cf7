package view

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy"
)

// printed returns what show prints into a pipe, or on a terminal.
func printed(pipe bool, show func(*ui.Screen)) string {
	var text strings.Builder
	show(&ui.Screen{Printer: &ui.Printer{Out: &text}, Wide: pipe})
	return text.String()
}

func TestGreenSaysWhatItRestsOn(t *testing.T) {
	const (
		none   = "No client was seen lately, and checks alone don't prove that one gets through.\n"
		advice = "For proof, add a client_check; \"drover doctor\" suggests one where it can.\n"
	)

	for name, row := range map[string]struct {
		counts  status.BasisCounts
		clients status.Clients
		want    string
	}{
		"0.4.0 with clients":    {clients: status.ClientsSeen},
		"0.4.0 without clients": {clients: status.ClientsNone, want: none},
		"nothing":               {counts: status.BasisCounts{Nothing: 2, Unchecked: 2}, want: none + advice},
		"a check is not sent":   {counts: status.BasisCounts{Nothing: 1}, want: none},
		"packets": {
			counts: status.BasisCounts{Packets: 1, Unchecked: 1},
			want:   "Only packets were seen, and they don't prove that a client gets an answer.\n" + advice,
		},
		"requests": {
			counts: status.BasisCounts{Request: 3},
			want:   "A real request has succeeded lately for every service.\n",
		},
		"standby": {
			counts: status.BasisCounts{Standby: 3},
			want:   "No client was seen here, which is normal while this director stands by.\n",
		},
		"MASTER of one VIP": {
			counts: status.BasisCounts{Request: 1, Standby: 1},
			want:   "Services: 1 passed a real request, 1 on standby.\n",
		},
		"thousands": {
			counts: status.BasisCounts{Request: 100, Packets: 1800, Nothing: 100, Unchecked: 1900},
			want: "Services: 100 passed a real request, 1,800 got only packets, 100 saw no client.\n" +
				"Packets alone don't prove that a client gets an answer.\n" + advice,
		},
	} {
		s := &status.Snapshot{Verdict: status.Verdict{Level: status.OK, Sentence: "Well.", Clients: row.clients, RestsOn: row.counts}}
		got := printed(false, func(out *ui.Screen) { Verdict(out, s) })
		if diff := cmp.Diff("Well.\n"+row.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestPoolSaysWhatItRestsOn(t *testing.T) {
	const web, dns = "tcp/192.0.2.1:80", "udp/192.0.2.1:53"
	for name, row := range map[string]struct {
		bases status.Bases
		want  string
	}{
		"0.4.0":   {nil, ""},
		"alike":   {status.Bases{web: status.BasisPackets, dns: status.BasisPackets}, "  Only packets were seen.\n"},
		"standby": {status.Bases{web: status.BasisStandby, dns: status.BasisStandby}, "  On standby: this director does not forward it.\n"},
		"unlike": {
			status.Bases{web: status.BasisRequest},
			"  No client was seen (udp/192.0.2.1:53).\n  A real request has succeeded (tcp/192.0.2.1:80).\n",
		},
	} {
		pool := &status.VirtualStatus{Name: "web", Service: []string{web, dns}, Scheduler: "rr", Forwarding: "Route", Quorum: true}
		got := printed(true, func(out *ui.Screen) { Pool(out, &status.Snapshot{RestsOn: row.bases}, pool) })
		if want := "web  rr Route  0 of 0 up, weight 0, quorum 0\n" + row.want + "  SERVER"; !strings.HasPrefix(got, want) {
			t.Errorf("%s: got\n%s", name, got)
		}
	}
}

func TestProxiesAloneSayThatNoClientWasSeen(t *testing.T) {
	const seen, none = status.ClientsSeen, status.ClientsNone
	for name, row := range map[string]struct {
		director, first, second, want status.Clients
	}{
		"both are idle":     {"", none, none, none},
		"one has clients":   {"", none, seen, seen},
		"one is of 0.4.0":   {"", none, "", ""},
		"beside a director": {none, seen, seen, none},
	} {
		var proxies []local.Proxy
		for _, clients := range []status.Clients{row.first, row.second} {
			proxies = append(proxies, local.Proxy{Snapshot: &proxy.Status{Verdict: status.Verdict{Level: status.OK, Clients: clients}}})
		}

		s := WithProxies(&status.Snapshot{Verdict: status.Verdict{Clients: row.director}}, proxies)
		if s.Verdict.Clients != row.want {
			t.Errorf("%s: got %q, want %q", name, s.Verdict.Clients, row.want)
		}
	}
}

func TestProblemsOnATerminalAndInAPipe(t *testing.T) {
	now := time.Date(2026, 3, 1, 3, 0, 0, 0, time.UTC)
	problems := []status.Problem{{
		Level: status.Critical, What: "Clients hang", Since: now.Add(-8 * time.Second), Evidence: "5 of 5 fail",
		Why: "a filter or a route", Causes: []string{"router", "server_route"}, Advice: `run "drover doctor" on rs1`,
	}, {
		Level: status.Warning, What: "A disk is full\x1b[2J", Director: "lvs2", Advice: "make room",
	}}
	for _, effect := range strings.Fields("a b c d e f") {
		problems = append(problems, status.Problem{Level: status.Warning, What: effect, Cause: "Clients hang"})
	}

	s := &status.Snapshot{At: now, Verdict: status.Verdict{Level: status.Critical, Problems: problems, More: 3}}
	for pipe, want := range map[bool]string{
		false: `CRITICAL    Clients hang
  Since     02:59:52 (8s ago)
  Evidence  5 of 5 fail
  Causes    a filter or a route
  Check     run "drover doctor" on rs1
  Effects   a
            b
            c
            d
            and 2 more

WARNING     On lvs2: A disk is full [2J
  Cure      make room

And 3 more; --wide shows up to 100.
`,
		true: `Clients hang (since 02:59:52): a filter or a route; run "drover doctor" on rs1.
  Effects: a; b; c; d; e; f.
On lvs2: A disk is full [2J; make room.
And 3 more; --wide shows up to 100.
`,
	} {
		if diff := cmp.Diff(want, printed(pipe, func(out *ui.Screen) { Verdict(out, s) })); diff != "" {
			t.Errorf("pipe is %v (-want +got):\n%s", pipe, diff)
		}
	}
}
