package datapath

import (
	"context"
	"fmt"
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowQuickProbeSockets: Linux's TCP gets past a closed port once that server is deleted, also a client of the SYN
// proxy that waits for a greeting. If the server stays, as without a director, the client is refused.
func TestSlowQuickProbeSockets(t *testing.T) {
	tier.Slow(t)

	const closedPort = 20000 // added to the service's
	eachHook(t, func(t *testing.T, s *site) {
		var once []string // a closed port refuses only its first SYN, so the test has no deadline for deleting it
		clients := map[string]func() error{}
		for _, p := range splicePools {
			for _, flags := range []lvs.ServiceFlags{lvs.QuickProbe, lvs.QuickProbe | lvs.SynProxy, lvs.QuickProbe | lvs.ProxyProtocol} {
				name := fmt.Sprintf("%s, flags %#x", p.name, flags)
				for _, greets := range []bool{false, true} {
					vip := s.addPool(p, flags)
					s.serve(t, vip.Port(), echo(vip, flags, greets))
					closed := p.back.destination(closedPort+vip.Port(), p.forwarding, 1)
					must.NoError(t, s.table.AddDestination(p.front.service(lvs.TCP, vip.Port()), closed)) // rr begins with the newest
					once = append(once, fmt.Sprintf("tcp dport %d numgen inc mod 100000 != 0 drop", closed.Addr.Port()))
					clients[fmt.Sprintf("%s, greeting %t", name, greets)] = func() error { return s.askEcho(vip, flags, greets, 1000, allTCPOptions) }
				}

				vip := s.addPool(p, flags)
				clients[name+", the server stays"] = func() error { return s.isRefused(vip) }
			}
		}

		s.server(func() { filter(t, once) })
		ctx, ended := context.WithCancel(t.Context())
		go func() {
			defer ended()
			s.together(t, clients)
		}()

		deleted := map[netip.AddrPort]bool{}
		err := readSuspects(ctx, s.objects.Suspects, func(r lvs.Suspect) {
			if r.Server.Port() > closedPort && !deleted[r.Server] {
				deleted[r.Server] = s.table.DeleteDestination(r.Service, r.Server) == nil
			}
		}, func() bool { return true })

		<-ctx.Done()
		if want := len(clients) * 2 / 3; err != nil || len(deleted) != want {
			t.Errorf("%d servers were reported, want %d: %v", len(deleted), want, err)
		}
	})
}
