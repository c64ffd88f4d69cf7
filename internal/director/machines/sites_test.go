package machines

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/request"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/test/must"
)

// forwarding returns a part that forwards the first service, without servers, and counts its snapshots and listings.
func forwarding(c *config.Config, reads *atomic.Int32) *Part {
	var s lvs.ServiceState
	s.ServiceKey = c.VirtualServers[0].Services[0]

	return New(daemon.DirectorHost{Snapshot: func(context.Context) (*status.Snapshot, error) {
		reads.Add(1)
		return &status.Snapshot{}, nil
	}}, nil,
		func() ([]lvs.ServiceState, error) {
			reads.Add(1)
			return []lvs.ServiceState{s}, nil
		}, func() ([]netip.Addr, error) { return nil, nil })
}

func TestChecksShareOneViewForEachTick(t *testing.T) {
	c := checkedConfig(t, "http://a/")
	synctest.Test(t, func(t *testing.T) {
		var reads atomic.Int32
		p := forwarding(c, &reads)
		ctx, stop := context.WithTimeout(t.Context(), 2*lookEvery+time.Second)
		defer stop()

		all := p.newSites()
		var group sync.WaitGroup
		for range 20 {
			group.Go(func() { p.runClientCheck(ctx, clientChecksOf(c, nil)[0], all) })
		}

		group.Wait()
		if reads.Load() != 4 {
			t.Errorf("two ticks took %d snapshots and listings, want 4", reads.Load())
		}
	})
}

func TestChecksShareTheirLines(t *testing.T) {
	s := new(Part).newSites()
	at := netip.MustParseAddrPort("192.0.2.11:1")
	defer s.close()

	first := s.lineTo(trust.KeyFile{}, trust.Agent, at)
	if s.lineTo(trust.KeyFile{}, trust.Agent, at) != first || first.client.Timeout < 2*time.Minute {
		t.Errorf("got a second line, or one that waits only %v", first.client.Timeout)
	}
}

func TestRequestsQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var begun atomic.Int32
		send := queued(sendBy(func(ctx context.Context, _ string, _, _ any) error {
			begun.Add(1)
			<-ctx.Done()
			return ctx.Err()
		}))

		for range requestsAtOnce + 1 {
			go func() {
				if r := send(t.Context(), request.Request{}); r.Reason != "it does not answer in time" {
					t.Errorf("got %+v", r)
				}
			}()
		}

		synctest.Wait()
		ended, end := context.WithCancel(t.Context())
		end()
		if send(ended, request.Request{}).Reason != "it ran out of time" || begun.Load() != requestsAtOnce {
			t.Errorf("%d requests have begun at once", begun.Load())
		}

		must.NoError(t, sleep.For(t.Context(), time.Minute))
		if begun.Load() != requestsAtOnce+1 {
			t.Errorf("%d requests have begun in all", begun.Load())
		}
	})
}

func TestFinder(t *testing.T) {
	vip := netip.MustParseAddrPort("192.0.2.100:80")
	server := netip.MustParseAddrPort("192.0.2.11:80")
	client := func(port uint16) netip.AddrPort { return netip.AddrPortFrom(netip.MustParseAddr("192.0.2.2"), port) }
	table := []lvs.Connection{
		{Protocol: lvs.TCP, Client: client(1), Virtual: vip, Destination: server},
		{Protocol: lvs.UDP, Client: client(2), Virtual: vip, Destination: server},
		{Protocol: lvs.TCP, Client: client(2), Virtual: server, Destination: server},
		{Protocol: lvs.TCP, Client: client(2), Virtual: vip, Destination: netip.AddrPortFrom(server.Addr(), 0)},
	}

	synctest.Test(t, func(t *testing.T) {
		scans := 0
		more := 0
		failure := error(nil)
		f := finder{scan: func(yield func(lvs.Connection) bool) error {
			scans++
			for i := 0; i < len(table)+more && yield(table[i%len(table)]); {
				i++
			}
			return failure
		}}

		f.find(lvs.TCP, vip, nil)
		var group sync.WaitGroup
		for port, want := range map[uint16]string{1: "map[192.0.2.2:1:192.0.2.11]", 2: "map[]", 3: "map[]"} {
			group.Go(func() {
				if got := f.find(lvs.TCP, vip, []netip.AddrPort{client(port)}); got == nil || fmt.Sprint(got) != want {
					t.Errorf("port %d: got %v, want %s", port, got, want)
				}
			})
		}

		group.Wait()
		if scans != 2 {
			t.Errorf("%d scans, want 2", scans)
		}

		more = MostScanned
		if f.find(lvs.TCP, vip, nil) != nil {
			t.Error("a part of the table must not count as all of it")
		}

		more = 0
		failure = errors.New("closed")
		if f.find(lvs.TCP, vip, nil) != nil {
			t.Error("an error must not count as an empty table")
		}
	})
}

func TestModeOf(t *testing.T) {
	dr := lvs.Destination{Forwarding: lvs.DirectRoute}
	tun := lvs.Destination{Forwarding: lvs.Tunnel}
	for _, row := range []struct {
		servers []lvs.Destination
		want    string
	}{{nil, ""}, {[]lvs.Destination{dr, dr}, "dr"}, {[]lvs.Destination{tun}, "tun"}, {[]lvs.Destination{dr, tun}, ""}, {[]lvs.Destination{{}}, ""}} {
		if got := modeOf(row.servers); got != row.want {
			t.Errorf("%v: got %q", row.servers, got)
		}
	}
}

func TestSendByHand(t *testing.T) {
	c := checkedConfig(t, "http://a/ {\nconnect_timeout 5\n}")
	p := forwarding(c, new(atomic.Int32))
	const empty, absent = "192.0.2.100:80 %d the service has no real server in use;", "192.0.2.101:80 1 this director does not forward the service;"
	for visit, want := range map[*checker.Visit]string{
		nil:                                      fmt.Sprintf(empty, 5),
		{URL: "http://a/", Timeout: time.Second}: fmt.Sprintf(empty, 5) + absent,
		{URL: "http://b/", Timeout: time.Second}: fmt.Sprintf(empty, 1) + absent,
	} {
		got := ""
		for _, r := range p.SendByHand(t.Context(), c, visit) {
			got += fmt.Sprintf("%s %g %s;", r.Service, r.Timeout, r.Unsent)
		}

		if got != want {
			t.Errorf("%v: got %q, want %q", visit, got, want)
		}
	}

	p.standby = func() ([]netip.Addr, error) { return []netip.Addr{netip.MustParseAddr("192.0.2.100")}, nil }
	if got := p.SendByHand(t.Context(), c, nil); got != nil {
		t.Errorf("on standby: got %+v", got)
	}
	if r := sendByRouter(t.Context(), request.Request{}); r.Reason != "no other director or agent answers" {
		t.Errorf("without a router: got %+v", r)
	}
}

func TestSendByHandNamesTheServicesThatItLeavesOut(t *testing.T) {
	c := checkedConfig(t, "http://a/")
	p := forwarding(c, new(atomic.Int32))
	c.VirtualServers = slices.Repeat(c.VirtualServers[:1], mostByHand+1)

	results := p.SendByHand(t.Context(), c, &checker.Visit{URL: "http://b/", Timeout: time.Second})
	isLeftOut := func(r status.ClientCheck) bool { return strings.Contains(r.Unsent, "put this VIP in the URL") }

	if len(results) != mostByHand+1 || len(slices.DeleteFunc(results, isLeftOut)) != mostByHand {
		t.Errorf("got %+v", results)
	}
}

func TestSidesOfAgentsThatAnswer(t *testing.T) {
	p := &Part{plan: plan{key: trust.KeyFile{}}, agents: []*agent{agentAt(11), agentAt(12)}}
	p.agents[0].State = status.Answers
	p.agents[0].report.Name = "rs1"

	ended, end := context.WithCancel(t.Context())
	end() // so nothing is sent

	sides := p.Sides(ended, checkedConfig(t, "http://a/"))
	if len(sides) != 1 || sides[0].Machine != "rs1" || sides[0].Address != p.agents[0].address || sides[0].Error == "" {
		t.Errorf("got %+v", sides)
	}
	if got := p.Name(p.agents[0].address) + " " + p.Name(agentAt(13).address); got != "rs1 192.0.2.13" {
		t.Errorf("the names are %s", got)
	}
}

func TestFinderRests(t *testing.T) {
	for scan, want := range map[time.Duration]time.Duration{0: leastRest, 5 * time.Millisecond: 100 * time.Millisecond, time.Second: longestRest} {
		synctest.Test(t, func(t *testing.T) {
			f := finder{scan: func(func(lvs.Connection) bool) error { return sleep.For(t.Context(), scan) }}
			began := time.Now()
			f.find(lvs.TCP, netip.AddrPort{}, nil)
			f.find(lvs.TCP, netip.AddrPort{}, nil)
			if time.Since(began) != 2*scan+want {
				t.Errorf("two scans of %v took %v", scan, time.Since(began))
			}
		})
	}
}
