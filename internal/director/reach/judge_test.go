package reach

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

// poolOf returns a pool with a server for each letter: passes, fails, kept by the guard, waits for
// its first check, stands by, or is unchecked. A capital one is behind eth1, and "!" means that the
// pool has no quorum.
func poolOf(name, letters string) *status.VirtualStatus {
	v := &status.VirtualStatus{Name: name, Quorum: !strings.HasSuffix(letters, "!")}
	for _, letter := range strings.TrimSuffix(letters, "!") {
		up := []status.CheckStatus{{Up: true}}
		down := []status.CheckStatus{{Up: true}, {}}
		rs := map[string]status.ServerStatus{
			"p": {Alive: true, Checks: up}, "f": {Checks: down, Reason: "timeout"}, "k": {Alive: true, Checks: down, Reason: "timeout"},
			"w": {Checks: down}, "s": {Checks: down, Reason: "a replica", Standby: true}, "u": {Alive: true},
		}[strings.ToLower(string(letter))]

		rs.Address = netip.MustParseAddrPort("192.0.2.11:80")
		if letter < 'a' {
			rs.Address = netip.MustParseAddrPort("198.51.100.11:80")
		}

		v.Servers = append(v.Servers, rs)
	}

	return v
}

func twoLinks(eth1 status.LinkState) network {
	return network{map[string]status.LinkState{"eth0": "", "eth1": eth1}, func(a netip.Addr) route {
		return route{map[byte]string{192: "eth0", 198: "eth1"}[a.As4()[0]], true}
	}}
}

func TestJudge(t *testing.T) {
	t.Parallel()

	const checks, link = " its real servers fail their checks here", " eth1 has no carrier"
	for name, row := range map[string]struct {
		pools    string
		suspends bool
		want     string
	}{
		"all is well":                 {pools: "pp"},
		"one server fails":            {pools: "pff"},
		"all fail":                    {pools: "ff!", want: "[0]" + checks},
		"too few are left":            {pools: "pf!", want: "[0]" + checks},
		"the guard keeps half":        {pools: "pk", want: "[0]" + checks},
		"the guard keeps a few":       {pools: "ppk"},
		"all are disabled":            {pools: "pp!"},
		"first checks":                {pools: "fw!"},
		"first checks of another":     {pools: "f! w!"},
		"no primary":                  {pools: "ss! f!"},
		"one port is dead":            {pools: "pp ff!"},
		"the other pool has no check": {pools: "uu ff!", want: "[1]" + checks},
		"an empty pool":               {pools: "!"},
		"a dead link":                 {pools: "PU", want: "[0]" + link},
		"a dead link to one pool":     {pools: "F! pp", want: "[0]" + link},
		"a dead link to one server":   {pools: "FpF"},
		"ha_suspend":                  {pools: "ff!", suspends: true},
		"ha_suspend and a dead link":  {pools: "PP", suspends: true, want: "[0]" + link},
	} {
		u := unit{services: []service{{name: "removed"}}}
		pools := map[string]*status.VirtualStatus{}
		p := &paths{}

		for i, letters := range strings.Fields(row.pools) {
			s := service{fmt.Sprint(i), row.suspends}
			u.services = append(u.services, s)
			pools[s.name] = poolOf(s.name, letters)
		}

		p.begin(twoLinks(status.LinkNoCarrier))
		got := ""
		if o := u.judge(pools, p); o != nil {
			got = fmt.Sprint(o.Services, " ", o.Reason())
		}
		if got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}

func TestLinkSetDownCutsOffAllServers(t *testing.T) {
	t.Parallel()

	u := unit{services: []service{{}}}
	v := poolOf("", "UU")
	p := &paths{}

	v.Servers[1].Address = netip.MustParseAddrPort("198.51.100.12:80")
	down := twoLinks(status.LinkDown)
	down.routeTo = func(netip.Addr) route { return route{link: "eth0"} }

	for i, n := range []network{twoLinks(""), down} {
		p.begin(n)
		if o := u.judge(map[string]*status.VirtualStatus{"": v}, p); (o != nil) != (i == 1) {
			t.Errorf("round %d: outage %v", i, o)
		}
	}
}

func TestPathsRemember(t *testing.T) {
	t.Parallel()

	var p paths
	inner := route{"eth1", true}
	fallback := route{link: "eth0"}
	for _, step := range []struct {
		name            string
		eth1            status.LinkState
		route           route
		passing, reload bool
		want            string
	}{
		{name: "no route ever"},
		{name: "up", route: inner},
		{name: "set down", eth1: status.LinkDown, route: fallback, want: "eth1 is down"},
		{name: "the gateway works", eth1: status.LinkDown, route: fallback, passing: true},
		{name: "no route", eth1: status.LinkDown, passing: true, want: "eth1 is down"},
		{name: "up, without its address"},
		{name: "a reload", eth1: status.LinkDown, route: fallback, reload: true, want: "eth1 is down"},
		{name: "deleted", eth1: status.LinkGone, route: fallback, want: "eth1 does not exist"},
		{name: "a reload after that", eth1: status.LinkGone, route: fallback, reload: true},
		{name: "up again", route: inner},
		{name: "the network has moved", eth1: status.LinkDown, route: route{"eth0", true}},
	} {
		n := twoLinks(step.eth1)
		n.routeTo = func(netip.Addr) route { return step.route }
		if step.eth1 == status.LinkGone {
			delete(n.links, "eth1")
		}
		if step.reload {
			p.forgetGone()
		}

		p.begin(n)
		if got := p.deadLink(netip.IPv6Loopback(), step.passing).String(); got != step.want {
			t.Errorf("%s: got %q, want %q", step.name, got, step.want)
		}
	}
}

func TestReadNetwork(t *testing.T) {
	t.Parallel()

	n, err := readNetwork()
	must.NoError(t, err)

	r := n.routeTo(netip.MustParseAddr("127.0.0.1"))
	if r != (route{"lo", true}) || n.ifDead("lo").Interface != "" {
		t.Errorf("the route to 127.0.0.1 is %+v, and the links are %v", r, n.links)
	}
	if stateOf(0) != status.LinkDown || stateOf(net.FlagUp) != status.LinkNoCarrier {
		t.Error("a link's state does not follow its flags")
	}
}
