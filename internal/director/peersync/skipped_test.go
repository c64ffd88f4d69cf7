package peersync

import (
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

func TestSkippingPeer(t *testing.T) {
	t.Parallel()

	old := func(connections int) status.SyncPeer {
		return status.SyncPeer{Old: true, HasOurs: true, Connections: connections}
	}
	for name, row := range map[string]struct {
		peer   status.SyncPeer
		method lvs.Forwarding // of 10 open connections, beside 20 with DR
		flags  lvs.ServiceFlags
		want   bool
	}{
		"it lacks half":      {old(25), lvs.FullNAT, 0, true},
		"it lags a little":   {old(26), lvs.FullNAT, 0, false},
		"the SYN proxy":      {old(20), lvs.Masquerade, lvs.SynProxy, true},
		"none needs options": {old(20), lvs.Masquerade, 0, false},
		"this version":       {status.SyncPeer{HasOurs: true}, lvs.FullNAT, 0, false},
		"it is catching up":  {status.SyncPeer{Old: true}, lvs.FullNAT, 0, false},
	} {
		services := func() ([]lvs.ServiceState, error) {
			return []lvs.ServiceState{
				{Destinations: []lvs.Destination{{Forwarding: lvs.DirectRoute, ActiveConns: 20}}},
				{Service: lvs.Service{Flags: row.flags}, Destinations: []lvs.Destination{{Forwarding: row.method, ActiveConns: 10}}},
			}, nil
		}

		var w skipWatch
		for second := range int64(2) {
			s := &status.SyncStatus{Connections: 1000, Peers: []status.SyncPeer{row.peer}}
			w.mark(time.Unix(second, 0), s, services)
			if s.Peers[0].SkipsSince.Equal(time.Unix(0, 0)) != row.want {
				t.Errorf("%s: it skips since %v", name, s.Peers[0].SkipsSince)
			}
		}
	}
}

func TestNeedsOptions(t *testing.T) {
	t.Parallel()

	for lines, want := range map[string]bool{"lb_kind NAT": false, "lb_kind FNAT": true, "lb_kind NAT\nsyn_proxy": true} {
		c, _ := configtest.Load(t, "virtual_server 192.0.2.1 80 {\nprotocol TCP\nlb_algo rr\n"+lines+"\nreal_server 198.51.100.11 80 {\n}\n}\n")
		if needsOptions(c) != want || needsOptions(&config.Config{}) {
			t.Errorf("%q: want %v", lines, want)
		}
	}
}
