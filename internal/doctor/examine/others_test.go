package examine

import (
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

func codesAndNotes(r *Report) (list []string) {
	for i := range r.Findings {
		list = append(list, string(r.Findings[i].Code)+" "+r.Findings[i].Machine)
	}

	for _, note := range r.NotExamined {
		list = append(list, note.Text)
	}

	return list
}

func TestAddSides(t *testing.T) {
	const open = "server_lacks_vip rs1"
	fault := func(code status.Code, name, value string) []status.Fault {
		return []status.Fault{{Code: code, Values: status.Values{name: value, "machine": "director"}}}
	}

	first := netip.MustParseAddr("192.0.2.11")
	missing := fault(problem.VIPMissing, "vip", "192.0.2.100")
	for name, row := range map[string]struct {
		Side
		want []string
	}{
		"no VIP":          {Side{Address: first, Findings: missing}, []string{"vip_missing rs1"}},
		"a filter":        {Side{Address: first, Findings: fault(problem.VIPFiltered, "service", "192.0.2.100:80")}, []string{"vip_filtered rs1"}},
		"with NAT":        {Side{Address: first, Findings: fault(problem.VIPFiltered, "service", "192.0.2.11:8080")}, []string{"vip_filtered rs1"}},
		"another port":    {Side{Address: first, Findings: fault(problem.VIPFiltered, "service", "192.0.2.100:25")}, []string{open}},
		"another VIP":     {Side{Address: first, Findings: fault(problem.VIPMissing, "vip", "192.0.2.101")}, []string{open}},
		"another server":  {Side{Address: first.Next(), Findings: missing, Error: "slow"}, []string{open}},
		"another cause":   {Side{Address: first, Findings: fault(problem.TunnelMissing, "", "")}, []string{open}},
		"no server's own": {Side{Address: first, Findings: fault(problem.TwoMasters, "", "")}, []string{open}},
		"an old agent":    {Side{Address: first, Error: "too old"}, []string{open, "the side of rs1: too old"}},
	} {
		r := NewReport()
		r.Add(problem.ServerLacksVIP, status.Values{"machine": "rs1", "address": first.String(), "vip": "192.0.2.100", "service": "192.0.2.100:80"})
		row.Machine = "rs1"
		r.AddSides([]Side{row.Side})
		if diff := cmp.Diff(row.want, codesAndNotes(r)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}

	r := NewReport()
	r.Add(problem.RequestFails, status.Values{"machine": ""})
	r.AddSides([]Side{{"rs1", first, missing, "slow"}})
	if diff := cmp.Diff([]string{"request_fails ", "vip_missing rs1"}, codesAndNotes(r)); diff != "" {
		t.Errorf("a finding about no single server (-want +got):\n%s", diff)
	}
}

func TestAddRequests(t *testing.T) {
	const about = "the request for http://a/ through 192.0.2.100:80 "
	now := time.Now()
	for name, row := range map[string]struct {
		status.ClientCheck
		want  []string
		wrong bool // if the request was demanded
	}{
		"passed":     {status.ClientCheck{Rounds: 1, Passed: now}, nil, false},
		"failed":     {status.ClientCheck{Failures: []status.RequestFailure{{Progress: checker.Progress{Stage: checker.WrongText}}}}, []string{"request_wrong "}, true},
		"not sent":   {status.ClientCheck{Rounds: 1, Unsent: "of this"}, []string{about + "was not sent, because of this"}, true},
		"unfinished": {status.ClientCheck{Passed: now}, []string{about + "has not ended within the doctor's 7 s"}, true},
		"unreached":  {status.ClientCheck{Rounds: 1, Passed: now, Unreached: make([]netip.Addr, 1)}, []string{about + "got no response from rs1"}, true},
	} {
		row.URL = "http://a/"
		row.Service = netip.MustParseAddrPort("192.0.2.100:80")
		r := NewReport()
		demanded := NewReport()
		named := func(netip.Addr) string { return "rs1" }
		r.AddRequests([]status.ClientCheck{row.ClientCheck}, false, named)
		demanded.AddRequests([]status.ClientCheck{row.ClientCheck}, true, named)
		demanded.Finish()

		diff := cmp.Diff(row.want, codesAndNotes(r))
		if diff != "" || demanded.Wrong() != row.wrong || len(r.Requests) != 1 {
			t.Errorf("%s: wrong is %v (-want +got):\n%s", name, demanded.Wrong(), diff)
		}
	}
}

func TestVisitByHandHasTheDefaults(t *testing.T) {
	v, err := VisitByHand("http://a/")
	if err != nil || v.Status != nil || v.Timeout != checker.VisitTimeout {
		t.Errorf("got %+v, %v", v, err)
	}
}
