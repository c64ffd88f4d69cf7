package peersync

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/net/connsync"
)

func TestSynced(t *testing.T) {
	peers := func(second bool) []connsync.PeerStatus {
		return []connsync.PeerStatus{{Synced: true}, {Synced: second}}
	}
	for _, c := range []struct {
		name     string
		status   connsync.Status
		stranded int
		want     bool
	}{
		{"alone", connsync.Status{Discovered: true, Synced: true}, 0, true},
		{"with all peers", connsync.Status{Discovered: true, Synced: true, Peers: peers(true)}, 0, true},
		{"more peers may be found", connsync.Status{Synced: true, Peers: peers(true)}, 0, false},
		{"with one peer of two", connsync.Status{Discovered: true, Synced: true, Peers: peers(false)}, 0, false},
		{"without the overrides", connsync.Status{Discovered: true, Peers: peers(true)}, 0, false},
		{"without a server", connsync.Status{Discovered: true, Synced: true, Peers: peers(true)}, 1, false},
	} {
		if err := synced(c.status, c.stranded); (err == nil) != c.want {
			t.Errorf("%s: got %v", c.name, err)
		}
	}
}

func TestAnyAnnounces(t *testing.T) {
	t.Parallel()
	silent := []connsync.PeerStatus{{HasOurs: true, Withdrawn: true}, {}}
	if anyAnnounces(silent) || !anyAnnounces(append(silent, connsync.PeerStatus{HasOurs: true})) || new(Manager).PeerAnnounces() {
		t.Error("want true only for a peer that has our table, and has withdrawn nothing")
	}
}

func TestCanDrain(t *testing.T) {
	t.Parallel()

	old := connsync.PeerStatus{HasOurs: true, Old: true}
	current := connsync.PeerStatus{HasOurs: true}
	drained := connsync.PeerStatus{HasOurs: true, Withdrawn: true}
	for _, row := range []struct {
		name    string
		peers   []connsync.PeerStatus
		fullNAT bool
		want    string
	}{
		{"alone", nil, true, "no messages arrive"},
		{"0.3.0 with DR", []connsync.PeerStatus{old}, false, "<nil>"},
		{"0.3.0 with FULLNAT", []connsync.PeerStatus{old}, true, "0.3.0"},
		{"beside this version", []connsync.PeerStatus{old, current}, true, "<nil>"},
		{"beside a drained one", []connsync.PeerStatus{old, drained}, true, "no other director announces"},
	} {
		if got := fmt.Sprint(canDrain(row.peers, row.fullNAT)); !strings.Contains(got, row.want) {
			t.Errorf("%s: got %s, want %s", row.name, got, row.want)
		}
	}
}

func TestLocalOfPeers(t *testing.T) {
	t.Parallel()

	peer := netip.MustParseAddrPort("192.0.2.2:8849")
	r := netipx.MustParseIPRange("198.51.100.8-198.51.100.9")
	got := localOf([]connsync.PeerStatus{{}, {Address: peer, Local: []netipx.IPRange{r}}})
	if len(got) != 1 || got[r] != peer.Addr() {
		t.Errorf("got %v", got)
	}
	if got := new(Manager).PeersLocal(); got != nil {
		t.Errorf("without sync: %v", got)
	}
}
