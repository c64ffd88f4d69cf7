// Package census finds out which machines of the cluster are there, which of them should vote, and what is wrong.
package census

import (
	"encoding/json"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// Prefix begins the keys of all presences. The machine's ID follows.
const Prefix = "member/present/"

// maxPresence bounds the size of one presence.
const maxPresence = 8 << 10

// A Presence is what a machine says about itself, for as long as its agent holds a lease.
type Presence struct {
	Lease       store.LeaseID `json:"lease"` // so that the statement does not count under another lease
	Version     string        `json:"version"`
	Sync        time.Duration `json:"sync,omitzero"` // the 99th percentile of fsync
	Certificate time.Time     `json:"certificate"`   // when it expires
	Backup      time.Time     `json:"backup,omitzero"`
	Leaving     bool          `json:"leaving,omitzero"` // it asks not to be a voter
	// DelaysLocks says that its locks wait for a holder whose lease has ended. It is false before Drover 0.5.0.
	DelaysLocks bool `json:"delays_locks,omitzero"`
	// LostSeat is the ID of the etcd member whose data the machine has lost. That member must be replaced.
	LostSeat uint64            `json:"lost_seat,omitzero"`
	Failures map[string]string `json:"failures,omitempty"` // the reason, by the task that fails
}

// Present returns the presences in a state by machine ID. It leaves out the presences that their machine has not
// signed.
func Present(s *cluster.Session, state store.State) map[string]Presence {
	present := map[string]Presence{}
	for _, m := range s.Roster().Machines {
		v := state.Find(Prefix + m.ID)
		if v.Lease == 0 || len(v.Data) > maxPresence {
			continue
		}

		var p Presence
		by, data, err := s.Verify(v.Key, v.Data)
		if err == nil && by.ID == m.ID && json.Unmarshal(data, &p) == nil && p.Lease == v.Lease {
			present[m.ID] = p
		}
	}

	return present
}
