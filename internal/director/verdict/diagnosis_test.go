package verdict

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestDiagnosisExplainsAServerThatIsDown(t *testing.T) {
	for _, code := range []status.Code{problem.ServerVIPNetmask, problem.ServerBehindRouter, problem.DirectRouteLost} {
		at := func(code status.Code, address string) status.Problem {
			return problem.Describe(code, lately, status.Values{"server": address, "address": address})
		}
		j := &judge{Snapshot: newSite().Snapshot}
		j.problems = []status.Problem{at(code, "192.0.2.11"), at(problem.ServerDown, "192.0.2.11"), at(problem.ServerDown, "192.0.2.12")}
		j.causes()
		if j.problems[1].Cause != j.problems[0].What || j.problems[2].Cause != "" {
			t.Errorf("%s: got the causes %q and %q", code, j.problems[1].Cause, j.problems[2].Cause)
		}
	}
}

// TestDiagnosis: the doctor's problems enter the verdict, unless an agent or VRRP has reported the same.
func TestDiagnosis(t *testing.T) {
	for _, row := range []struct {
		name  string
		found status.Code
		also  func(site)
		want  status.Code
	}{
		{"alone", problem.ServerAnswersARP, func(site) {}, problem.ServerAnswersARP},
		{"the agent knows", problem.ServerAnswersARP, func(s site) { s.fault(0, status.AnswersARP, arp) }, status.AnswersARP},
		{"the peer is MASTER", problem.VIPDuplicate, func(s site) { s.peer.VRRP[0].State = "MASTER" }, problem.TwoMasters},
	} {
		s := newSite()
		s.Diagnosis = []status.Problem{problem.Describe(row.found, lately, status.Values{"vip": "192.0.2.100", "machine": "rs1", "server": "rs1 at 192.0.2.11"})}
		row.also(s)

		var got []status.Code
		for _, p := range Of(s.Snapshot).Problems {
			got = append(got, p.Code)
		}

		if diff := cmp.Diff([]status.Code{row.want}, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", row.name, diff)
		}
	}
}

// TestAnswersARPLevel: an agent's finding is critical unless the clients still come through a director.
func TestAnswersARPLevel(t *testing.T) {
	found := func(vip, tentative string) func(site) {
		return func(s site) {
			values := status.Values{"vip": vip, "machine": "rs1", problem.Tentative: tentative}
			s.Clients = status.ClientsSeen
			s.Diagnosis = []status.Problem{problem.Describe(problem.ServerAnswersARP, lately, values)}
		}
	}

	for _, row := range []struct {
		name string
		edit func(site)
		want status.Level
	}{
		{"no clients", func(s site) { s.Clients = status.ClientsNone }, status.Critical},
		{"clients", func(s site) { s.Clients = status.ClientsSeen }, status.Warning},
		{"clients at the MASTER", func(s site) {
			s.Clients = status.ClientsStandby
			s.peer.Clients = status.ClientsSeen
		}, status.Warning},
		{"they still arrive", found("192.0.2.100", "true"), status.Warning},
		{"they have stopped", found("192.0.2.100", ""), status.Critical},
		{"those of another VIP have", found("192.0.2.101", ""), status.Warning},
	} {
		s := newSite()
		s.fault(0, status.AnswersARP, arp)
		row.edit(s)

		problems := Of(s.Snapshot).Problems
		at := slices.IndexFunc(problems, func(p status.Problem) bool { return p.Code == status.AnswersARP })
		if at < 0 || problems[at].Level != row.want {
			t.Errorf("%s: got %v, want %s", row.name, problems, row.want)
		}
	}
}
