package vrrp

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestFaults(t *testing.T) {
	t.Parallel()

	got := Faults([]Instance{
		{Name: "fine", Interface: "eth0"},
		{Name: "down", Interface: "eth1"},
		{Name: "member", Interface: "eth0", SyncGroup: "G"},
		{Name: "tracks", Interface: "eth0", SyncGroup: "G"},
		{Name: "other", Interface: "eth0", SyncGroup: "H"},
	}, Inputs{
		Links:   map[string]Link{"eth0": {Index: 1, Up: true, IPv4: netip.MustParseAddr("192.0.2.1")}, "eth1": {Index: 2, Reason: "is down"}},
		Tracked: map[string]Tracked{"tracks": {Faults: []string{"script s"}}},
	})

	if diff := cmp.Diff([][]string{nil, {"eth1 is down"}, {"sync group G: script s"}, {"script s"}, nil}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
