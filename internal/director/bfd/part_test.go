package bfd

import (
	"context"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestSessionsOf(t *testing.T) {
	t.Parallel()

	peer := netip.MustParseAddr("198.51.100.11")
	got := sessionsOf(&config.Config{BFD: []config.BFD{{
		Name: "B1", Neighbour: peer, MinTx: 10 * time.Millisecond, MinRx: 20 * time.Millisecond, IdleTx: time.Second, Multiplier: 5, TTL: 64, MaxHops: 3,
	}}})

	want := []Session{{
		Name: "B1", Neighbour: peer, TTL: 64, MinTTL: 61,
		Settings: Settings{MinTx: 10 * time.Millisecond, MinRx: 20 * time.Millisecond, IdleTx: time.Second, Multiplier: 5},
	}}
	if !slices.Equal(want, got) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

type notedPools struct{ verdicts []bool }

func (p *notedPools) SetBFDState(_ string, reached bool, _ string, _ time.Time) {
	p.verdicts = append(p.verdicts, reached)
}

// TestPart: each session change reaches the right ones of pools, followers and events.
func TestPart(t *testing.T) {
	t.Parallel()

	yes, no := []bool{true}, []bool{false}
	for _, row := range []struct {
		name            string
		change          Change
		event           string
		pools, trackers []bool
	}{
		{"heard for the first time", Change{From: Down, To: Init}, "", nil, nil},
		{"never up", Change{From: Init, To: Down}, "", no, no},
		{"up", Change{From: Init, To: Up, Reached: true}, "UP", yes, yes},
		{"lost", Change{From: Up, To: Down}, "DOWN", no, no},
		{"taken down by hand", Change{From: Up, To: Down, Reached: true}, "DOWN", yes, yes},
		{"ended by a reload", Change{From: Up, To: AdminDown}, "", nil, no},
	} {
		var event string
		var pools notedPools
		var trackers []bool
		p := NewPart(daemon.DirectorHost{Emit: func(e status.Event) { event += e.State }}, &pools)
		p.Follow(func(_ string, reached bool, _ string) { trackers = append(trackers, reached) })
		p.changed(row.change)

		ctx, stop := context.WithCancel(t.Context())
		stop()
		if err := p.Run(ctx); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff([]any{row.event, row.pools, row.trackers}, []any{event, pools.verdicts, trackers}); diff != "" {
			t.Errorf("%s (-want +got):\n%s", row.name, diff)
		}
	}
}
