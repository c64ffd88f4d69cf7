//go:build fleet

package bgp

import (
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/fleet"
)

// TestLastResort: without connection sync, the router alone chooses between directors whose guards keep their pools.
func TestLastResort(t *testing.T) {
	t.Parallel()

	s := up(t, "resort", &fleet.Config{
		Router: fleet.FRR, Lab: lab.Config{Directors: 2, Family: lab.Both},
		Settings: fleet.Settings{NoSync: true, Drover: "mass_failure_guard 70", Service: "lvs_sched mh\nretry 0"},
	})

	ctx := t.Context()
	first := s.Directors[0]
	second := s.Directors[1]
	const cutOff = "nft add table inet cut { chain out { type filter hook output priority 0 ; tcp dport 80 reject with tcp reset ; } ; }"

	s.must(s.Join(ctx, first, second))
	s.typed(first, cutOff)
	s.must(s.AwaitRoutes(ctx, false, first))
	s.typed(second, cutOff)
	s.must(s.AwaitRoutes(ctx, true, first, second))
	s.typed(first, "nft delete table inet cut")
	s.must(s.AwaitRoutes(ctx, false, second))
}
