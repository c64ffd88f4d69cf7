package anycast

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A stand is what the router, the status and the peers know of the VIP.
type stand struct {
	Sent, Demoted, Shown, ToldPeers bool
	Reason                          string
	Falls                           uint64
}

func lastResort(reason string, falls uint64) stand {
	return stand{true, true, true, true, reason, falls}
}

func TestGivesWay(t *testing.T) {
	const noCarrier = "eth1 has no carrier"
	quorum := func(is bool) func(*scene) {
		return func(s *scene) {
			s.director.VirtualServers = []status.VirtualStatus{{Name: "https", Quorum: is}}
			s.stale.Store(true)
		}
	}

	cut := func(s *scene) {
		s.director.Outages = []status.Outage{{VIP: vip, Link: status.DeadLink{Interface: "eth1", State: status.LinkNoCarrier}}}
	}
	peer := func(is bool) func(*scene) { return func(s *scene) { s.peer = is } }

	type step struct {
		change func(*scene)
		want   stand
	}

	up := step{(*scene).connect, stand{Sent: true}}
	wait := func(*scene) {}
	normal := stand{Sent: true}
	for name, row := range map[string]struct {
		withdraws bool
		steps     []step
	}{
		"the guard keeps the pool": {steps: []step{
			up, {cut, lastResort(noCarrier, 0)}, {wait, lastResort(noCarrier, 0)}, {func(s *scene) { s.director.Outages = nil }, normal},
		}},
		"an outage of VRRP": {steps: []step{up, {func(s *scene) { s.director.Outages = []status.Outage{{Instances: []string{"VI_1"}}} }, normal}}},
		"a peer serves, and then fails": {steps: []step{
			up,
			{peer(true), normal},
			{quorum(false), lastResort(reasonNoQuorum, 0)},
			{wait, stand{ToldPeers: true, Reason: reasonNoQuorum, Falls: 1}},
			{peer(false), lastResort(reasonNoQuorum, 1)},
		}},
		"a peer serves while the link is dead": {steps: []step{
			up, {peer(true), normal}, {cut, lastResort(noCarrier, 0)}, {wait, stand{ToldPeers: true, Reason: noCarrier, Falls: 1}},
		}},
		"no gap while it waits for sync": {steps: []step{
			up,
			{func(s *scene) { quorum(false)(s); s.behind = errors.New("behind") }, lastResort(reasonNoQuorum, 0)},
			{quorum(true), lastResort("behind", 0)},
			{func(s *scene) { s.behind = nil }, normal},
		}},
		"it has never had a quorum": {steps: []step{{func(s *scene) { quorum(false)(s); s.connect() }, stand{ToldPeers: true, Reason: reasonNoQuorum}}}},
		"withdraw_without_quorum":   {true, []step{up, {quorum(false), stand{ToldPeers: true, Reason: reasonNoQuorum, Falls: 1}}}},
		"it can't forward either": {steps: []step{
			up, {cut, lastResort(noCarrier, 0)}, {func(s *scene) { s.director.Hooks.Error = "not loaded" }, stand{ToldPeers: true, Reason: "not loaded", Falls: 1}},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := start(t, t.TempDir())
				c := testConfig()
				bgpconf.Of(c).WithdrawWithoutQuorum = row.withdraws
				s.Set(c)

				for i, step := range row.steps {
					s.with(func() { step.change(s) })
					time.Sleep(peerSettleTime * 2 / 3)
					synctest.Wait()

					var got stand
					s.with(func() {
						r := s.published.Load().Routes[0]
						attributes, sent := s.sent[vip]
						got = stand{sent, attributes.LastResort, r.LastResort, s.withdrawn, r.Reason, r.Falls}
					})

					if diff := cmp.Diff(step.want, got); diff != "" {
						t.Fatalf("step %d (-want +got):\n%s", i, diff)
					}
				}
			})
		})
	}
}

func TestLastResortEvent(t *testing.T) {
	e := routeEvent(&status.BGPRoute{VIP: vip, Announced: true, LastResort: true, Reason: "why"})
	if e.State != "DOWN" || e.Reason != "why" || e.Message != "VIP 198.51.100.100 is announced only as a last resort" {
		t.Errorf("event %+v", e)
	}
}
