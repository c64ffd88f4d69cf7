package verdict

import (
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

func TestRequests(t *testing.T) {
	server := netip.MustParseAddr("192.0.2.11")
	now := time.Now()
	s := &status.Snapshot{At: now, ClientChecks: []status.ClientCheck{{
		Service: netip.MustParseAddrPort("192.0.2.100:80"), URL: "http://a/",
		Failures: []status.RequestFailure{{From: "lvs2", Server: server, Progress: checker.Progress{Stage: checker.WrongStatus, Status: 500}}},
	}}}

	for _, name := range []string{"192.0.2.11", "rs1"} {
		v := Of(s)
		if v.Level != status.Critical || v.Problems[0].What != "http://a/ returns status 500 through 192.0.2.100:80 (server "+name+")" {
			t.Errorf("got %+v", v)
		}
		s.Machines = []status.Machine{{Name: "rs1", Addresses: []netip.Addr{server}}}
	}

	s.VirtualServers = make([]status.VirtualStatus, 1)
	s.Clients = status.ClientsNone

	for age, want := range map[time.Duration]status.Clients{time.Minute: status.ClientsSeen, 5 * time.Minute: status.ClientsNone} {
		s.ClientChecks[0].Passed = now.Add(-age)
		if Of(s).Clients != want {
			t.Errorf("a request passed %v ago: got %q", age, Of(s).Clients)
		}
	}
}

func TestOneOutageIsResolvedOnce(t *testing.T) {
	s := newSite()
	var tracker tracker
	for i, step := range []struct {
		failing []byte // servers, of three
		want    string
	}{
		{[]byte{1, 2}, "RAISED 192.0.2.1;RAISED 192.0.2.2;"},
		{[]byte{1}, "CLEARED 192.0.2.2;"},
		{[]byte{1, 2, 3}, "RAISED ;"},
		{[]byte{1}, ""},
		{nil, "CLEARED 192.0.2.1;CLEARED ;"},
	} {
		c := status.ClientCheck{Service: netip.MustParseAddrPort("192.0.2.100:80"), Servers: 3}
		for _, n := range step.failing {
			c.Failures = append(c.Failures, status.RequestFailure{Server: netip.AddrFrom4([4]byte{192, 0, 2, n}), Progress: checker.Progress{Stage: checker.WrongText}})
		}

		other := status.ClientCheck{Service: netip.MustParseAddrPort("192.0.2.101:80"), Failures: make([]status.RequestFailure, 1)}
		s.ClientChecks = []status.ClientCheck{c, other}

		got := ""
		for _, e := range tracker.follow(s, 5) {
			if e.Problem.Values["service"] == c.Service.String() {
				got += e.State + " " + e.Problem.Values["address"] + ";"
			}
		}

		if got != step.want {
			t.Errorf("step %d: got %q, want %q", i, got, step.want)
		}
	}
}
