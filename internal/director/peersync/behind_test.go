package peersync

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/net/connsync"
)

func TestReportBehind(t *testing.T) {
	with := func(o connsync.PeerStatus) connsync.Status {
		return connsync.Status{Discovered: true, Peers: []connsync.PeerStatus{{Synced: true, HasOurs: true}, o}}
	}
	lagging := func(d time.Duration) connsync.Status {
		return with(connsync.PeerStatus{Synced: true, HasOurs: true, Behind: connsync.Lag{Time: d}})
	}
	for _, row := range []struct {
		name   string
		status connsync.Status
		want   int // in 2.5 s
	}{
		{"alone", connsync.Status{Discovered: true}, 0},
		{"more peers may be found", connsync.Status{}, 3},
		{"loading a table", with(connsync.PeerStatus{HasOurs: true}), 3},
		{"a peer loads the tables", with(connsync.PeerStatus{Synced: true}), 3},
		{"the usual lag", lagging(500 * time.Millisecond), 0},
		{"a longer lag", lagging(501 * time.Millisecond), 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
			defer cancel()

			got := 0
			k := &Manager{NoteBehind: func() { got++ }}
			k.reportBehind(ctx, func() connsync.Status { return row.status })
			if got != row.want {
				t.Errorf("%s: %d reports, want %d", row.name, got, row.want)
			}
		})
	}
}
