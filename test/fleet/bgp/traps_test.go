//go:build fleet

package bgp

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/fleet"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/fleet/harness"
)

const only = "director1"

// secondRouter runs on rs3. It is in the directors' AS, so that it can offer a route to the VIP that beats their own.
// It takes only packets with TTL 255.
const secondRouter = `router id 192.0.2.13;
protocol device {}
protocol static { ipv4; route 198.51.100.100/32 blackhole; route 198.51.100.128/25 blackhole; }
protocol bgp director {
    local port 1179 as 64497; neighbor 192.0.2.1 as 64497; passive on; direct; ttl security on; error wait time 1, 2;
    ipv4 { import all; next hop self; export filter { bgp_local_pref = 1000; accept; }; };
    ipv6 { import all; export none; };
}
`

func secondNeighbor(as int) string {
	return fmt.Sprintf("neighbor 192.0.2.13 {\nremote_as %d\nport 1179\nnext_hop 2001:db8:2::1\n}\n", as)
}

func (s site) reload(settings *fleet.Settings) {
	s.t.Helper()
	s.must(s.Write(*settings, only))
	s.typed(only, "drover reload")
}

// routes returns a function that lists what a bird has received.
func (s site) routes(node string) func() string {
	return func() string {
		out, err := s.Birdc(s.t.Context(), node, "show route all where source = RTS_BGP")
		s.must(err)
		return out
	}
}

func TestTwoRouters(t *testing.T) {
	t.Parallel()

	// Without BFD, which a busy machine could let fall.
	settings := fleet.Settings{Neighbor: "hold_time 240"}
	s := up(t, "routers", &fleet.Config{Lab: lab.Config{Directors: 1}, Settings: settings})
	s.must(s.StartBird(t.Context(), "rs3", secondRouter))
	s.must(s.Join(t.Context(), only))

	settings.BGP = secondNeighbor(64511)
	s.reload(&settings)
	s.awaitStatus(only, "The BGP session with 192.0.2.13 is down", "the router has another AS number")

	settings.BGP = secondNeighbor(fleet.DirectorAS) + "community 64497:80\nmed 7"
	s.reload(&settings)
	s.await(s.routes("rs3"), "198.51.100.100/32", "2001:db8:3::100/128", "BGP.next_hop: 2001:db8:2::1")
	s.await(s.routes(lab.Gate), "BGP.community: (64497,80)", "BGP.med: 7")

	// The drain's delay lets each router's own routes arrive. They must neither pass on, nor keep
	// ours from coming back.
	out, err := s.Exec(t.Context(), only, "drover", "bgp", "drain")
	if err == nil || !strings.Contains(err.Error(), "--force") {
		t.Errorf("drain of the only director: %v\n%s\nwant a refusal", err, out)
	}

	s.typed(only, "drover bgp drain --force")
	s.must(s.AwaitRoutes(t.Context(), false, only))
	s.typed(only, "drover bgp resume")

	for _, node := range []string{lab.Gate, "rs3"} {
		s.await(s.routes(node), "198.51.100.100/32")
		if got := s.routes(node)(); strings.Contains(got, "/25") || strings.Contains(got, "/24") {
			t.Errorf("%s has the other router's routes:\n%s", node, got)
		}
	}

	for _, n := range s.status(only).BGP.Neighbors {
		if !n.Up || n.Falls > 0 {
			t.Errorf("%+v: want a session that the reloads have left alone", n)
		}
	}

	s.await(func() string { return s.typed(only, "drover changes") }, "drained the director", "resumed the director")
	metrics := "curl -sS --noproxy * --unix-socket " + strings.TrimSpace(s.typed(only, "drover api socket")) + " http://director/metrics"
	s.await(func() string { return s.typed(only, metrics) }, `drover_bgp_vip_announced{vip="198.51.100.100"} 1`)

	s.typed(only, "drover bgp drain --force --reason maintenance")
	s.must(s.StopServer(t.Context(), only))
	s.must(s.StartServer(t.Context(), only))

	s.await(func() string {
		b := s.status(only).BGP
		return fmt.Sprint(b.Neighbors[0].Up, b.Neighbors[0].Routes, b.Drain)
	}, "true 0", "maintenance")
}

func TestWithdrawsWhatItCannotServe(t *testing.T) {
	t.Parallel()
	s := up(t, "serve", &fleet.Config{
		Lab: lab.Config{Directors: 1, Family: lab.V4}, Password: "right",
		Settings: fleet.Settings{Neighbor: "bfd\nhold_time 240", Service: "lvs_sched mh\nquorum 3\nretry 1\ndelay_before_retry 0.1"},
	})
	ctx := t.Context()
	s.must(os.WriteFile(s.File("bgp.password"), []byte("wrong\n"), 0o600))
	s.must(s.StartServer(ctx, only))
	s.awaitStatus(only, "announces no VIP", "has another password")
	s.must(os.WriteFile(s.File("bgp.password"), []byte("right\n"), 0o600))
	s.typed(only, "drover reload")
	s.must(s.AwaitRoutes(ctx, true, only))

	// The VIP is on no interface and has had no packet. Only the lack of a second director is wrong.
	out, _ := s.Exec(ctx, only, "drover", "doctor", "--json") // its exit status says that it has found something
	text := string(out)
	if !strings.Contains(text, "sync_alone") || strings.Contains(text, `"vip_`) || strings.Contains(text, `"server_`) {
		t.Errorf("the doctor, who should find only sync_alone:\n%s", text)
	}

	s.must(s.StopServer(ctx, "rs1"))
	s.awaitStatus(only, "only as a last resort", "has a quorum here")
	s.must(s.AwaitRoutes(ctx, true, only)) // no other director has one
	s.must(s.StartServer(ctx, "rs1"))
	s.await(func() string { return s.typed(only, "drover bgp status") }, "announced")
	s.must(s.AwaitRoutes(ctx, true, only))

	s.await(func() string { return s.status(only).BFD[0].State }, "Up")
	s.must(s.Unplug(lab.Gate))
	s.await(func() string { return s.typed(only, "drover logs") }, "BFD is down")
}

func TestGracefulRestart(t *testing.T) {
	t.Parallel()

	s := up(t, "graceful", &fleet.Config{
		Lab: lab.Config{Directors: 1, Family: lab.V4}, GracefulRestart: true,
		Settings: fleet.Settings{Neighbor: "hold_time 240", BGP: "graceful_restart 240", NoSync: true},
	})

	s.must(s.Join(t.Context(), only))

	for how, end := range map[string]func(context.Context, string) error{"killed": s.KillServer, "stopped": s.StopServer} {
		s.must(end(t.Context(), only))
		s.await(s.sessions, "graceful restart active")
		s.must(s.StartServer(t.Context(), only))

		for deadline := time.Now().Add(harness.Timeout); ; time.Sleep(10 * time.Millisecond) {
			done := !strings.Contains(s.sessions(), "graceful restart active")
			if hops, err := s.NextHops(s.Topology.VIPs[0]); len(hops) == 0 || time.Now().After(deadline) {
				t.Fatalf("%s: next hops %v, %v; want the route all through the restart:\n%s",
					how, hops, err, s.sessions())
			}
			if done {
				break
			}
		}
	}

	s.awaitStatus(only, "All is well", "announced")
}

func TestDemo(t *testing.T) {
	t.Parallel()
	out, err := exec.Command(harness.Program, "demo", "fleet", "--name", leftover.Prefix()+"demo").CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Error(err)
	}
}

func (s site) sessions() string {
	out, err := s.Birdc(s.t.Context(), lab.Gate, "show protocols all")
	s.must(err)
	return out
}
