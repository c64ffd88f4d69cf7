//go:build fleet

package bgp

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/fleet"
	"github.com/drover-lvs/drover/test/must"
)

// TestRemovedLocalAddressOnLink: servers on the address's own network need ARP for it, and no route.
func TestRemovedLocalAddressOnLink(t *testing.T) {
	t.Parallel()
	const removed, added = "192.0.2.200", "192.0.2.201"
	settings := fleet.Settings{Neighbor: "hold_time 240"}
	s := fullNATSite{site: up(t, "onlink", &fleet.Config{
		Lab: lab.Config{Mode: lab.FNAT, Layout: lab.Router, Directors: 1, Family: lab.V4}, Settings: settings,
	})}
	s.services = s.Services()
	write := func(local string) {
		text := fmt.Sprintf("local_address_group %s {\n%s\n}\n%s", fleet.LocalGroup, local, s.Text(settings))
		s.must(os.WriteFile(s.DirectorFile(only), []byte(text), 0o644))
	}
	held := func() string { return "<" + s.typed(only, "ip -o address show to "+removed) + ">" }

	write(removed)
	s.must(s.Join(t.Context(), only))
	transfers := s.open(2)

	write(added)
	s.typed(only, "drover reload")
	s.await(func() string { return s.typed(only, "ip -o address") }, added)
	for _, server := range lab.Servers {
		s.typed(server, "ip neighbour flush all") // as after a minute
	}
	s.carry("reloaded", transfers)

	if tally := transfers.End(); tally.Open != 4 {
		t.Errorf("at the end: %+v, want 4 complete", tally)
	}
	s.await(held, "<>")
}

// TestFilteredLocalAddress: a director that can get no replies leaves the VIP to its peer, until the filter is mended.
func TestFilteredLocalAddress(t *testing.T) {
	t.Parallel()
	s := fullNATSite{site: up(t, "filter", &fleet.Config{
		Lab:      lab.Config{Mode: lab.FNAT, Layout: lab.Remote, Directors: 2, Family: lab.V4},
		Settings: fleet.Settings{Neighbor: "hold_time 240"},
	})}
	ctx := t.Context()
	first := s.Directors[0]
	second := s.Directors[1]
	s.must(s.Join(ctx, first, second))

	file := s.File(lab.Gate + ".bird")
	open := string(must.Get(os.ReadFile(file)))
	configure := func(text string) {
		s.must(os.WriteFile(file, []byte(text), 0o600))
		must.Get(s.Birdc(ctx, lab.Gate, "configure"))
	}

	local := s.Local(first)[0]
	configure(strings.ReplaceAll(open, "import all;", fmt.Sprintf("import where net != %s/32;", local)))
	s.awaitLocal(first)

	arrivals := s.Arrive(10, s.Services()...)
	defer arrivals.End()
	s.must(s.AwaitRoutes(ctx, false, first))
	s.must(s.AwaitRoutes(ctx, true, second))
	s.await(func() string { return s.typed(first, "drover status --json") }, "route to the local address "+local.String())

	configure(open)
	s.must(s.AwaitRoutes(ctx, true, first, second))
}
