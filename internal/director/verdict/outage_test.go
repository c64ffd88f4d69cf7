package verdict

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// fullNATMaster returns a MASTER that took over a minute ago from a director with priority 1.
func fullNATMaster() *status.Snapshot {
	now := time.Now()
	vip := netip.MustParseAddrPort("192.0.2.100:80")
	since := now.Add(-time.Minute)

	return &status.Snapshot{
		At: now, Router: "lb2",
		VirtualServers: []status.VirtualStatus{{Name: "web", Forwarding: "FullNat", Quorum: true, Services: []lvs.ServiceKey{{Addr: vip}}}},
		VRRP: []status.RouterStatus{{
			Name: "VI_1", State: "MASTER", Since: since, Base: 100, Priority: 100, Advert: 1, Addresses: []netip.Addr{vip.Addr()},
			LastAdvert: &status.RivalStatus{From: netip.MustParseAddr("192.0.2.1"), Priority: 1, At: since.Add(-2500 * time.Millisecond)},
		}},
	}
}

func TestPeerGaveWay(t *testing.T) {
	t.Parallel()

	for name, row := range map[string]struct {
		change func(*status.Snapshot)
		want   bool
	}{
		"lately":              {func(*status.Snapshot) {}, true},
		"a firewall mark":     {func(s *status.Snapshot) { s.VirtualServers[0].Services[0] = lvs.ServiceKey{Mark: 1} }, true},
		"long ago":            {func(s *status.Snapshot) { s.At = s.At.Add(4 * time.Minute) }, false},
		"it took back":        {func(s *status.Snapshot) { s.VRRP[0].State = "BACKUP" }, false},
		"both give way":       {func(s *status.Snapshot) { s.VRRP[0].Priority = 1 }, false},
		"an ordinary peer":    {func(s *status.Snapshot) { s.VRRP[0].LastAdvert.Priority = 2 }, false},
		"it died":             {func(s *status.Snapshot) { s.VRRP[0].LastAdvert.At = s.VRRP[0].Since.Add(-3 * time.Second) }, false},
		"no peer":             {func(s *status.Snapshot) { s.VRRP[0].LastAdvert = nil }, false},
		"a plain file":        {func(s *status.Snapshot) { s.VirtualServers[0].Forwarding = "Route" }, false},
		"another VIP":         {func(s *status.Snapshot) { s.VRRP[0].Addresses = nil }, false},
		"the peer is polled ": {func(s *status.Snapshot) { s.Peers = []status.Peer{{Contact: status.Contact{State: status.Answers}}} }, false},
	} {
		s := fullNATMaster()
		row.change(s)
		const headline = "The priority of 192.0.2.1 fell to 1, and lb2 took over VI_1"
		named := func(p status.Problem) bool { return p.What == headline }
		if got := slices.ContainsFunc(Of(s).Problems, named); got != row.want {
			t.Errorf("%s: reported: %v", name, got)
		}
	}
}

func TestOutages(t *testing.T) {
	t.Parallel()

	const lost = "lb2 has lost its link eth1 to the real servers"
	link := status.DeadLink{Interface: "eth1", State: status.LinkNoCarrier}

	type found struct {
		Code                status.Code
		Why, Chinese, Cause string
	}

	dead := found{problem.ServerLinkDead, "eth1 has no carrier", "eth1 没有载波", ""}
	for name, row := range map[string]struct {
		outage status.Outage
		base   int
		want   []found
	}{
		"a dead link": {status.Outage{Link: link, GivesWay: true}, 100, []found{
			dead, {Code: problem.MassFailure, Cause: lost}, {Code: problem.ServiceDown, Cause: lost}, {problem.GivesWay, dead.Why, dead.Chinese, ""},
		}},
		"an address owner": {status.Outage{Link: link, GivesWay: true}, 255, []found{dead, {Code: problem.MassFailure, Cause: lost}, {Code: problem.ServiceDown, Cause: lost}}},
		"failed checks": {status.Outage{GivesWay: true}, 100, []found{
			{Code: problem.MassFailure},
			{Code: problem.ServiceDown},
			{problem.GivesWay, "its real servers fail their checks here", "其真实服务器在这台调度器上未通过健康检查", ""},
		}},
		"a MASTER that waits": {status.Outage{}, 100, []found{{Code: problem.MassFailure}, {Code: problem.ServiceDown}}},
	} {
		s := fullNATMaster()
		row.outage.Instances = []string{"VI_1"}
		row.outage.Services = []string{"web"}
		s.Outages = []status.Outage{row.outage}
		s.Holding = true
		s.VRRP[0].Base = row.base
		s.VRRP[0].LastAdvert = nil
		s.VirtualServers[0].Quorum = false
		s.VirtualServers[0].Servers = []status.ServerStatus{{}}

		var got []found
		for _, p := range Of(s).Problems {
			f := found{Code: p.Code, Cause: p.Cause}
			if p.Code == problem.ServerLinkDead || p.Code == problem.GivesWay {
				f.Why = p.Why
				f.Chinese = p.Chinese.Why
			}
			got = append(got, f)
		}

		if diff := cmp.Diff(row.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
