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
	for seed := range uint64(3000) {
		s := Draw(seed, seed%2 == 1)
		seen[fmt.Sprint(s.Site.Mode, " ", s.Site.Family)] = true
		seen[fmt.Sprint(len(s.Changes), " changes")] = true
		for _, c := range s.Changes {
			seen[c.Block] = true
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

	want := []string{"1 changes", "2 changes", "dr v4", "dr v6", "nat v4", "nat v6", "tun v4", "tun v6", "fnat v4", "fnat v6"}
	for _, b := range slices.Concat(blocks, reported) {
		want = append(want, b.name)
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

func TestReportedShare(t *testing.T) {
	var some, all int
	for seed := range uint64(1000) {
		for _, c := range Draw(seed, false).Changes {
			all++
			if hasBlock(reported, c.Block) {
				some++
			}
		}
	}

	if share := 100 * some / all; share < 17 || share > 23 {
		t.Errorf("%d%% of the changes come from the reported blocks, want about a fifth", share)
	}
}
