package member

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/test/must"
)

// voterAndClient returns the members of a cluster of two.
func voterAndClient(t *testing.T) (voter, client *member) {
	c := clustertest.New(t)
	director := c.Director()
	server := c.Add("rs1", cluster.Server)
	c.Change(func(r *cluster.Roster) { r.Machines[0].Voter = true })

	return newMember(&part{folder: director.Folder()}, director), newMember(&part{folder: server.Folder()}, server)
}

func TestVotersSweepLocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const claim = "lock/job/1.claim"
		voter, client := voterAndClient(t)
		s := voter.session.Store()
		_, err := store.Put(t.Context(), s, claim, []byte("cx{}"), 0)
		must.NoError(t, err)

		for _, m := range []*member{client, voter} {
			must.NoError(t, m.sweepLocks(t.Context()))
			v, err := s.Get(t.Context(), claim)
			must.NoError(t, err)

			if swept := v.Version == 0; swept != (m == voter) {
				t.Errorf("after the sweep of %s, the claim is %+v", m.session.Self().Name, v)
			}
		}
	})
}

func TestExpiriesAreFilteredOnlyBesideOlderVersions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, other := voterAndClient(t)
		s := m.session.Store()
		must.NoError(t, m.announce(t.Context()))
		defer m.lease.Detach()

		filtered := m.voterOptions(0).FilterExpiries
		got := []bool{filtered()}
		present := map[string]census.Presence{m.session.Self().ID: m.ownPresence()}
		observe := func() {
			m.noteLockDelays(t.Context(), census.Census{Roster: m.session.Roster(), Seen: census.Seen{Present: present}})
			got = append(got, filtered())
		}

		// The other machine is unknown, older, upgraded, and then away.
		id := other.session.Self().ID
		observe()
		present[id] = census.Presence{Version: "0.4.0"}
		observe()
		present[id] = m.ownPresence()
		observe()
		delete(present, id)
		observe()

		// A lock of the older version is left.
		lease, err := s.Grant(t.Context(), time.Minute)
		must.NoError(t, err)
		defer lease.Detach()
		_, err = store.Hold(t.Context(), s, lease, "lock/job", store.HoldOptions{})
		must.NoError(t, err)
		observe()

		if want := []bool{true, true, true, false, false, true}; !slices.Equal(got, want) {
			t.Errorf("filtered: %v, want %v", got, want)
		}
	})
}
