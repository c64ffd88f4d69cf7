package verdict

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestDrawRepeats(t *testing.T) {
	for seed := range uint64(100) {
		if first, again := fmt.Sprint(Draw(seed, true)), fmt.Sprint(Draw(seed, true)); first != again {
			t.Errorf("seed %d drew %s, and then %s", seed, first, again)
		}
	}
}

func TestDrawCoversAll(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(10_000) {
		s := Draw(seed, seed%2 == 1)
		seen[fmt.Sprint(s.Site.Mode, " ", s.Site.Family)] = true
		seen[fmt.Sprint(len(s.Changes), " changes")] = true
		seen[fmt.Sprint(s.Site.Clients, " clients")] = true

		for _, h := range s.Site.Habits {
			seen[fmt.Sprint(s.Site.Protocol, h.Kind, h.AtChange, s.harmless())] = true
		}

		for _, c := range s.Changes {
			seen[fmt.Sprint(c.Block, " with ", s.Site.Protocol)] = true
			seen[string(c.Fact)] = true
			seen[c.Block+" "+strings.Join(c.Machines, ",")] = true
			if c.Script == "" && c.Text == "" || strings.Contains(c.String(), "%!") || strings.Contains(c.Script, "eth-1") {
				t.Errorf("seed %d: malformed: %v", seed, c)
			}
			if s.Site.hasPeer() && slices.Contains(c.Machines, peer) {
				t.Errorf("seed %d changes the second director: %v", seed, c)
			}
		}
	}

	want := []string{
		"0 changes", "1 changes", "2 changes", "1 clients", "40 clients",
		"dr v4", "dr v6", "nat v4", "nat v6", "tun v4", "tun v6", "fnat v4", "fnat v6",
	}

	for kind, some := range habitProtocols {
		for _, p := range some {
			for _, atChange := range []bool{false, true} {
				want = append(want, fmt.Sprint(p, kind, atChange, false), fmt.Sprint(p, kind, atChange, true))
			}
		}
	}

	for _, b := range slices.Concat(blocks, reported) {
		for _, p := range b.protocols {
			want = append(want, fmt.Sprint(b.name, " with ", p))
		}
	}

	for _, block := range []string{"filter", "route", "address", "neighbour", "mtu", "sysctl"} {
		for _, machines := range []string{"client", "router", "director", "rs2", "rs1,rs2,rs3"} {
			want = append(want, block+" "+machines)
		}
	}

	for _, c := range claims {
		for _, fact := range slices.Concat(c.server, c.director, c.router, c.client) {
			want = append(want, string(fact))
		}
	}

	for _, name := range want {
		if !seen[name] {
			t.Errorf("no seed draws %q", name)
		}
	}
}

// TestUDPSitesGetNoTCP finds a block that would do nothing to a UDP service.
func TestUDPSitesGetNoTCP(t *testing.T) {
	for seed := range uint64(10_000) {
		s := Draw(seed, false)
		for _, c := range s.faults() {
			aboutTCP := strings.Contains(c.Script, "tcp ") || strings.Contains(c.Script, "tcp/")
			if aboutTCP && s.Site.Protocol == DNS && c.Block != "tune" {
				t.Errorf("seed %d: %v", seed, c)
			}
		}
	}
}

func TestLongScenarios(t *testing.T) {
	var healthy, longHealthy int
	for seed := range uint64(3000) {
		s := Draw(seed, seed%2 == 1)
		if s.harmless() {
			healthy++
			if s.Long {
				longHealthy++
			}

			continue
		}

		want := slices.ContainsFunc(s.faults(), func(c Change) bool {
			return c.Machines[0] == "router" || c.Machines[0] == "client"
		})
		if s.Long != want {
			t.Errorf("seed %d: long is %v with %v", seed, s.Long, s.Changes)
		}
	}

	if share := 100 * longHealthy / healthy; share < 12 || share > 24 {
		t.Errorf("%d%% of the healthy scenarios are long, want about a sixth", share)
	}
}

func TestReportedShare(t *testing.T) {
	var some, all int
	for seed := range uint64(1000) {
		for _, c := range Draw(seed, false).faults() {
			all++
			if hasBlock(reported, c.Block) {
				some++
			}
		}
	}

	if share := 100 * some / all; share < 17 || share > 25 {
		t.Errorf("%d%% of the faults come from the reported blocks, want about a fifth", share)
	}
}
