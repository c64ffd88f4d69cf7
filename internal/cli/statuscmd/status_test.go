package statuscmd

import (
	"encoding/json"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/test/must"
)

// crowdedSite has three VIPs, IPv6, long reasons, a replica, and a director that is silent.
func crowdedSite() *status.Snapshot {
	now := time.Date(2026, 3, 1, 3, 0, 0, 0, time.UTC)
	address := netip.MustParseAddr
	then := now.Add(-5 * time.Minute)
	long := address("2001:db8:aaaa:bbbb:cccc:dddd:eeee:1111")

	server := func(a netip.Addr, reason string) status.ServerStatus {
		rs := status.ServerStatus{Name: "[" + a.String() + "]:tcp:443", Address: netip.AddrPortFrom(a, 443), Configured: 1, Since: then, Reason: reason}
		if reason == "" {
			rs.Alive = true
			rs.Weight = 1
		}

		rs.Checks = []status.CheckStatus{{Kind: "SSL_GET", What: "/health/ready", Up: rs.Alive, HasRun: true, At: then, Took: time.Millisecond, Reason: reason}}
		return rs
	}

	pool := func(vip string, servers ...status.ServerStatus) status.VirtualStatus {
		return status.VirtualStatus{Name: "[" + vip + "]:tcp:443", Scheduler: "wlc", Forwarding: "Route", Quorum: true, Sum: 1, Needed: 1, Servers: servers}
	}
	replica := server(address("192.0.2.12"), "it is a replica")
	replica.Standby = true
	replica.Checks[0].Kind = "MYSQL_CHECK"
	replica.Checks[0].What = ""

	return &status.Snapshot{
		At: now, Started: then, Router: "lvs1", Config: "/etc/keepalived/keepalived.conf", ChecksRun: 4,
		VRRP: []status.RouterStatus{{
			Name: "VI_1", State: "MASTER", Since: then, Interface: "enp129s0f1", VRID: 51, Base: 150, Priority: 100,
			Addresses: []netip.Addr{address("192.0.2.100"), address("192.0.2.101"), address("192.0.2.102")},
		}},
		VirtualServers: []status.VirtualStatus{
			pool(long.Next().String(), server(address("2001:db8::12"), ""),
				server(long, "tls: failed to verify certificate: x509: certificate is valid for www.example.com, not shop.example.com\x1b[2J")),
			pool("192.0.2.101", server(address("192.0.2.11"), ""), replica),
		},
		Peers: []status.Peer{{
			Name: "lvs2", Address: address("192.0.2.3"), VRRP: []status.PeerRouter{{Name: "VI_1", State: "MASTER"}},
			Contact: status.Contact{State: status.Silent, LastSeen: then, Error: "port 8851: no route to host"},
		}},
		Machines: []status.Machine{{
			Name: "web1", Addresses: []netip.Addr{long}, Contact: status.Contact{State: status.Answers},
			Health: status.Health{Usage: &status.Usage{CPU: 0.4, MemoryUsed: 1, MemoryTotal: 4, Received: 123456, Sent: 123456789}},
		}},
	}
}

func TestStatusAndChecksScreens(t *testing.T) {
	t.Parallel()

	var got strings.Builder
	out := &ui.Screen{Printer: &ui.Printer{Out: &got}}
	showStatus(out, crowdedSite())
	showChecks(out, crowdedSite())

	want, err := os.ReadFile("testdata/status.txt")
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got.String()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestProxyProblemReachesDirectorsVerdict(t *testing.T) {
	down := problem.Describe(problem.ProxyPoolDown, time.Time{}, status.Values{"pool": "web"})
	proxies := []local.Proxy{{Snapshot: &proxy.Status{Verdict: status.Verdict{Level: status.Critical, Sentence: "down", Problems: []status.Problem{down}}}}}
	var out strings.Builder
	env := &ui.Env{Stdout: &out, Getenv: func(string) string { return "" }}
	director := &status.Snapshot{Config: "file", Verdict: status.Verdict{Level: status.OK, Sentence: "All is well"}}
	var got status.Snapshot
	m := machineStatus{snapshot: director, proxies: proxies}
	must.NoError(t, m.showWithProxies(env, &ui.Screen{}, true))
	must.NoError(t, json.Unmarshal([]byte(out.String()), &got))
	if got.Config != "file" || got.Verdict.Level != status.Critical || got.Verdict.Sentence != "down" || len(got.Verdict.Problems) != 1 {
		t.Errorf("the status is %s", &out)
	}
}
