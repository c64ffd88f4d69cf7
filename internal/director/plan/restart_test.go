package plan

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

const restartFile = `vrrp_instance A {
interface eth0
virtual_router_id 1
virtual_ipaddress {
192.0.2.100
}
}
virtual_server 192.0.2.100 80 {
protocol TCP
real_server 192.0.2.11 80 {
}
real_server 192.0.2.12 80 {
}
}
`

func restartConfig(t *testing.T) *config.Config {
	t.Helper()

	c, _ := configtest.Load(t, restartFile)
	v := &c.VirtualServers[0]
	v.Name = "web"
	v.RealServers[0].Name = "one"
	v.RealServers[1].Name = "two"

	return c
}

func checkRestart(t *testing.T, name string, r *Restart, harm Harm, want ...string) {
	t.Helper()

	var got []string
	worst := syntax.Note
	for _, f := range r.Findings {
		got = append(got, fmt.Sprintf("%d: %s", f.At.Line, f.Reason))
		worst = max(worst, f.Severity)
	}

	diff := cmp.Diff(want, got)
	if diff != "" || r.Harm != harm || (worst == syntax.Note) != (harm == Harmless) {
		t.Errorf("%s: harm %d, want %d; severity %d (-want +got):\n%s", name, r.Harm, harm, worst, diff)
	}
}

func TestForetellRouters(t *testing.T) {
	t.Parallel()

	c := restartConfig(t)
	vips := []netip.Addr{netip.MustParseAddr("192.0.2.100")}
	runs := func(name, state string, vips []netip.Addr, peer uint8) *status.Snapshot {
		s := status.RouterStatus{Name: name, State: state, Priority: 100, Addresses: vips}
		if peer > 0 {
			s.LastAdvert = &status.RivalStatus{From: netip.MustParseAddr("192.0.2.2"), Priority: peer}
		}
		return &status.Snapshot{VRRP: []status.RouterStatus{s}}
	}

	why := status.LineNote{At: syntax.Position{Line: 9}, Text: "why"}
	fault := status.RouterForecast{Priority: 90, Faults: []status.LineNote{why}}
	same := status.RouterForecast{Priority: 100}
	lower := status.RouterForecast{Priority: 90}
	const moves = "1: A would have priority 90, not 100 as now, so its VIPs may move"
	for _, row := range []struct {
		name string
		f    status.RouterForecast
		now  *status.Snapshot
		harm Harm
		want []string
	}{
		{"all is well", same, nil, Harmless, nil},
		{"all stays well", same, runs("A", "MASTER", nil, 100), Harmless, nil},
		{"no director", fault, nil, Loses, []string{"9: A would be in FAULT: why"}},
		{"a master", fault, runs("A", "MASTER", nil, 0), Loses, []string{"9: A would be in FAULT and lose its VIPs: why"}},
		{"a backup", fault, runs("A", "BACKUP", nil, 0), Loses, []string{"9: A would be in FAULT and could not take over: why"}},
		{"an old fault", fault, runs("A", "FAULT", nil, 0), Flawed, []string{"9: A would be in FAULT, as it is now: why"}},
		{"renamed", fault, runs("B", "MASTER", vips, 0), Loses, []string{"9: A would be in FAULT and lose its VIPs: why"}},
		{"a new instance", fault, runs("B", "MASTER", nil, 0), Flawed, []string{"9: A would be in FAULT: why"}},
		{"cured", lower, runs("A", "FAULT", nil, 0), Harmless, []string{"1: A would leave FAULT, with priority 90"}},
		{"weights", lower, nil, Harmless, []string{"1: A would have priority 90, with the weights of its trackers"}},
		{"lower, alone", lower, runs("A", "MASTER", nil, 0), Flawed, []string{moves}},
		{"as low as the peer", lower, runs("A", "MASTER", nil, 90), Flawed, []string{moves}},
		{"a peer that does not preempt", lower, runs("A", "MASTER", nil, 101), Flawed, []string{moves}},
		{"a lower backup", lower, runs("A", "BACKUP", nil, 95), Flawed, []string{moves}},
		{
			"below the peer", lower, runs("A", "MASTER", nil, 100), Loses,
			[]string{"1: A would have priority 90, not 100 as now, and lose its VIPs to 192.0.2.2, which has 100"},
		},
		{"untried", status.RouterForecast{Priority: 90, Untried: []status.LineNote{why, why}}, runs("A", "MASTER", nil, 95), Harmless, []string{"9: why"}},
	} {
		checkRestart(t, row.name, Foretell(c, &status.Forecast{Routers: []status.RouterForecast{row.f}}, row.now), row.harm, row.want...)
	}
}

func TestForetellPools(t *testing.T) {
	t.Parallel()

	runs := func(quorum bool, one, two int32) *status.Snapshot {
		return &status.Snapshot{VirtualServers: []status.VirtualStatus{
			{Name: "web", Quorum: quorum, Servers: []status.ServerStatus{{Name: "one", Weight: one}, {Name: "two", Weight: two}}},
		}}
	}

	checked := func(c status.CheckStatus) *status.Snapshot {
		now := runs(true, 1, 1)
		now.VirtualServers[0].Servers[0].Checks = []status.CheckStatus{c}
		return now
	}

	const stays, leaves, quorum = "10: one would stay out of web: why", "10: one would leave web: why", "8: web would lose its quorum"
	for _, row := range []struct {
		name             string
		now              *status.Snapshot
		quorum, discover bool
		harm             Harm
		want             []string
	}{
		{"no director", nil, false, false, Flawed, []string{stays}},
		{"down already", runs(true, 0, 1), false, false, Flawed, []string{stays}},
		{"one leaves", runs(true, 1, 1), true, false, Flawed, []string{leaves}},
		{"held by the guard", checked(status.CheckStatus{HasRun: true}), false, false, Flawed, []string{stays}},
		{"not checked yet", checked(status.CheckStatus{}), true, false, Flawed, []string{leaves}},
		{"it passes now", checked(status.CheckStatus{HasRun: true, Up: true}), true, false, Flawed, []string{leaves}},
		{"too few stay", runs(true, 1, 1), false, false, Loses, []string{leaves, quorum}},
		{"the other is disabled", runs(true, 1, 0), true, false, Loses, []string{leaves, quorum}},
		{"no quorum already", runs(false, 1, 1), false, false, Flawed, []string{leaves}},
		{"a registry has more", runs(true, 1, 1), false, true, Flawed, []string{leaves}},
	} {
		c := restartConfig(t)
		if row.discover {
			c.VirtualServers[0].Discover = []*config.Template{{}}
		}
		f := &status.Forecast{Pools: []status.PoolForecast{{Quorum: row.quorum, Servers: []status.ServerForecast{{Out: "why"}, {}}}}}
		checkRestart(t, row.name, Foretell(c, f, row.now), row.harm, row.want...)
	}
}

func TestFound(t *testing.T) {
	t.Parallel()

	const leaves, all = "3: 192.0.2.11 would leave web: why", "3: web would lose all its servers: if you mean that, reload first"
	bad := netip.MustParseAddr("192.0.2.11")
	good := netip.MustParseAddr("192.0.2.12")
	refuses := func(a netip.AddrPort) string { return map[netip.Addr]string{bad: "why"}[a.Addr()] }
	for _, row := range []struct {
		name, block string
		servers     []status.FoundServer
		harm        Harm
		want        []string
	}{
		{"another block", "db", []status.FoundServer{{Address: bad}}, Harmless, nil},
		{"refused already", "web", []status.FoundServer{{Address: bad, Refused: "why"}}, Harmless, nil},
		{"one stays", "web", []status.FoundServer{{Address: bad}, {Address: good}}, Flawed, []string{leaves}},
		{"the other is leaving", "web", []status.FoundServer{{Address: bad}, {Address: good, Leaving: time.Now()}}, Loses, []string{leaves, all}},
	} {
		r := &Restart{now: &status.Snapshot{Discoveries: []status.Discovery{{Name: row.block, Servers: row.servers}}}}
		r.Found("web", syntax.Position{Line: 3}, refuses)
		checkRestart(t, row.name, r, row.harm, row.want...)
	}
}

func TestUntriedChecks(t *testing.T) {
	t.Parallel()

	const note = ": a check of this server, and of %d more, has no result here: it counts as passed"
	for untried, want := range map[[2]bool][]string{{}: nil, {false, true}: {fmt.Sprintf("12"+note, 0)}, {true, true}: {fmt.Sprintf("10"+note, 1)}} {
		r := &Restart{}
		r.Untried(restartConfig(t), &status.Forecast{Pools: []status.PoolForecast{{Servers: []status.ServerForecast{{Untried: untried[0]}, {Untried: untried[1]}}}}})
		checkRestart(t, fmt.Sprint(untried), r, Harmless, want...)
	}
}

func TestDropped(t *testing.T) {
	t.Parallel()

	const lacks = ", and this file lacks it: if you mean that, reload first"
	c := restartConfig(t)
	vip := func(a string) []netip.Addr { return []netip.Addr{netip.MustParseAddr(a)} }
	r := Foretell(c, &status.Forecast{}, &status.Snapshot{
		VRRP: []status.RouterStatus{
			{State: "MASTER", Addresses: vip("192.0.2.100")}, {State: "BACKUP", Addresses: vip("192.0.2.101")}, {State: "FAULT", Addresses: vip("192.0.2.102")},
		},
		VirtualServers: []status.VirtualStatus{
			{Quorum: true, Service: []string{"tcp/192.0.2.100:80"}}, {Quorum: true, Service: []string{"tcp/192.0.2.100:81"}}, {Service: []string{"tcp/192.0.2.100:82"}},
		},
	})

	r.Dropped(c)
	checkRestart(t, "dropped", r, Loses, "1: the running director has the VIP 192.0.2.101"+lacks, "1: the running director has the service tcp/192.0.2.100:81"+lacks)
}
