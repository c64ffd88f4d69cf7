package nameserver

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/zoneconf"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/director/nameserver/answer"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/test/links"
)

func TestMain(m *testing.M) {
	privsep.Main(Worker)
	os.Exit(m.Run())
}

func expect(t *testing.T, got any, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		t.Fatalf("got %v, want %q in it", got, want)
	}
}

func twoSites(first string, listen ...netip.AddrPort) *config.Config {
	z := &zoneconf.Zone{
		Name: "example.com", Listen: listen, NameServers: []zoneconf.NameServer{{Name: "ns.example.net"}},
		Names: []*zoneconf.ZoneName{{Name: "shop.example.com", Failover: true, Sites: []zoneconf.SiteShare{{Site: 0, Weight: 1}, {Site: 1, Weight: 1}}}},
	}

	for _, a := range []string{first, "192.0.2.2"} {
		z.Sites = append(z.Sites, &zoneconf.Site{Name: a, Addresses: []netip.Addr{netip.MustParseAddr(a)}})
	}

	return config.Set(&config.Config{}, z)
}

func TestWorkerFollowsDirector(t *testing.T) {
	links.Enter(t)
	at := netip.MustParseAddrPort("127.0.0.1:53")
	ask := func(network string) string {
		r, _, err := (&dns.Client{Net: network, Timeout: time.Minute}).Exchange(new(dns.Msg).SetQuestion("shop.example.com.", dns.TypeA), at.String())
		return fmt.Sprint(r, err)
	}

	r := &run{part: New(daemon.DirectorHost{})}
	defer r.close()

	set := func(c *config.Config) { expect(t, r.update(t.Context(), c, time.Now()), "<nil>") }
	set(&config.Config{})
	expect(t, r.server == nil, "true")

	other, err := net.Listen("tcp", at.String())
	expect(t, err, "<nil>")
	set(twoSites("192.0.2.1", at))
	expect(t, r.part.status.Load().Listeners, "another program has the TCP port")
	other.Close()
	set(r.config)
	expect(t, ask("udp"), "192.0.2.1")
	set(twoSites("192.0.2.3", at))
	expect(t, r.part.status.Load().Listeners[0].Error == "", "true")
	expect(t, ask("tcp"), "192.0.2.3")
	expect(t, r.server.set(t.Context(), r.serving.Zone, answer.Health{Up: 2}), "<nil>")
	expect(t, ask("udp"), "ANSWER SECTION:\nshop.example.com.\t0\tIN\tA\t192.0.2.2")
	expect(t, ask("udp"), "ANSWER: 1,")

	set(twoSites("192.0.2.3"))
	expect(t, ask("tcp"), "refused")

	var queries [2]uint64
	for outcome := range answer.Outcomes {
		queries[byUDP] += r.part.counts[byUDP][outcome].Load()
		queries[byTCP] += r.part.counts[byTCP][outcome].Load()
	}

	expect(t, queries, "[3 1]")
	worker := r.server.worker
	set(&config.Config{})
	expect(t, worker.Err(), "exit status 0")
}

func TestDeadWorkerFailsOnlyThePart(t *testing.T) {
	p := New(daemon.DirectorHost{})
	ended := make(chan error, 1)
	p.Set(twoSites("192.0.2.1"))

	for range 2 {
		go func() { ended <- p.Run(t.Context()) }()
		for p.worker.Load() == nil && len(ended) == 0 {
			time.Sleep(time.Millisecond)
		}
		expect(t, syscall.Kill(p.worker.Load().PID(), syscall.SIGKILL), "<nil>")
		expect(t, <-ended, "drover-dns has ended")
	}
}

func TestWorkerGetsNoChecks(t *testing.T) {
	zone := zoneconf.Of(twoSites("192.0.2.1"))
	zone.Sites[0].Checks = []checker.Check{{Dialog: &checker.Dialog{Password: "secret"}}}
	expect(t, fmt.Sprint(len(withoutChecks(zone).Sites[0].Checks), len(zone.Sites[0].Checks)), "0 1")
}

func TestRateLimitOutlivesReload(t *testing.T) {
	var s responder
	limiter := func(rate int) *answer.Limiter {
		zone := zoneconf.Of(twoSites("192.0.2.1"))
		zone.RateLimit = rate
		_, _ = s.setView(t.Context(), update{Zone: zone}, nil)
		return s.view.Load().limiter
	}

	first := limiter(5)
	expect(t, fmt.Sprint(limiter(5) == first, limiter(6) == first), "true false")
}
