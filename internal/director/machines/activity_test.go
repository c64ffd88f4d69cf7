package machines

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// The other director's clock is an hour ahead, and it restarts once.
func TestEventsOfAnotherDirector(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var started time.Time
		var journal []status.Event
		other := &Part{services: func() ([]lvs.ServiceState, error) { return nil, nil }}
		other.host.Snapshot = func(context.Context) (*status.Snapshot, error) {
			return &status.Snapshot{Router: "lvs2", Started: started, At: time.Now().Add(time.Hour)}, nil
		}
		other.host.Events = func(_ context.Context, after uint64, _ bool) ([]status.Event, error) {
			return journal[min(int(after), len(journal)):], nil
		}

		d := &peer{}
		happen := func(kinds ...status.Kind) {
			for _, kind := range kinds {
				journal = append(journal, status.Event{Seq: uint64(len(journal) + 1), Kind: kind, Time: time.Now().Add(time.Hour)})
			}

			n, err := other.newsSince(t.Context(), d.mark)
			if err != nil {
				t.Fatal(err)
			}

			d.takeNews(n, time.Now(), "lvs1")
		}

		happen(status.KindVRRP, status.KindCheck)
		happen()
		happen(status.KindServer)
		started = time.Now()
		journal = nil
		happen(status.KindBFD)

		var got []string
		for _, e := range d.events {
			got = append(got, fmt.Sprintf("%s %s %v ago", e.Director, e.Kind, time.Since(e.Time)))
		}

		if diff := cmp.Diff([]string{"lvs2 vrrp 0s ago", "lvs2 server 0s ago", "lvs2 bfd 0s ago"}, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}

		happen(slices.Repeat([]status.Kind{status.KindServer}, 1000)...)
		if len(d.events) != keptEvents {
			t.Errorf("%d events are kept, want %d", len(d.events), keptEvents)
		}
	})
}

func TestOnlyTheMasterCountsConnections(t *testing.T) {
	key, _ := lvs.ParseServiceKey("tcp/192.0.2.1:80")
	services := []lvs.ServiceState{{
		Service:      lvs.Service{ServiceKey: key},
		Destinations: []lvs.Destination{{Addr: netip.MustParseAddrPort("192.0.2.11:80"), ActiveConns: 7}},
	}}

	for state, want := range map[string]map[string]status.Flow{
		"MASTER": {key.Text(): {Servers: map[string]status.Flow{"192.0.2.11:80": {Active: 7}}}},
		"BACKUP": {},
	} {
		got := flowsOf(services, []status.RouterStatus{{State: state, Addresses: []netip.Addr{key.Addr.Addr()}}})
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", state, diff)
		}
	}
}
