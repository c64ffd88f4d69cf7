package census

import (
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/test/must"
)

func TestPresenceNeedsItsMachineAndLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Director()
		rs1 := c.Add("rs1", cluster.Server)

		c.Change(func(r *cluster.Roster) { r.Endpoints = []string{"192.0.2.9:2379"} }) // so Read needs only the store
		lease, err := rs1.Store().Grant(t.Context(), time.Minute)
		must.NoError(t, err)
		defer lease.Detach()

		id := lease.ID()
		key := Prefix + rs1.Self().ID
		for _, row := range []struct {
			name     string
			signer   *cluster.Session
			presence Presence
			lease    store.LeaseID
			counts   bool
		}{
			{"its own", rs1, Presence{Lease: id, Leaving: true}, id, true},
			{"another machine's", d1, Presence{Lease: id}, id, false},
			{"under another lease", rs1, Presence{Lease: id + 1}, id, false},
			{"without a lease", rs1, Presence{}, 0, false},
			{"too long", rs1, Presence{Lease: id, Version: strings.Repeat("1", maxPresence)}, id, false},
		} {
			data, err := json.Marshal(row.presence)
			must.NoError(t, err)
			_, err = rs1.Store().Commit(t.Context(), store.Txn{Put: map[string][]byte{key: row.signer.Sign(key, data)}, Lease: row.lease})
			must.NoError(t, err)

			got, err := Read(t.Context(), d1)
			must.NoError(t, err)

			want := Seen{At: time.Now(), Present: map[string]Presence{}}
			if row.counts {
				want.Present[rs1.Self().ID] = row.presence
			}
			if diff := cmp.Diff(want, got.Seen); diff != "" {
				t.Errorf("%s (-want +got):\n%s", row.name, diff)
			}
		}
	})
}
