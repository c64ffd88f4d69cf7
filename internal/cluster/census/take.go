package census

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
	"github.com/drover-lvs/drover/internal/cluster/voter"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// A Census is what one machine has found out about the cluster.
type Census struct {
	Self    string
	Roster  cluster.Roster
	Seen    Seen
	Members []etcd.Member // empty with the user's own etcd
	Health  []etcd.Health
	Faults  map[string]error // by document
	Err     error            // why the state can't be read; Seen is then the last known

	Elsewhere bool  // this machine lacks its address
	Disk      error // why this voter's etcd can't start; only without a quorum, when no presence says so
}

// Seen has the machines that were present at one time.
type Seen struct {
	At      time.Time           `json:"at"`
	Present map[string]Presence `json:"present"`
}

const seenFile = "seen.json"

// Save keeps s in the cluster's folder, for Take to use without a quorum.
func (s Seen) Save(folder string) error {
	data, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(folder, seenFile), data, 0o600)
}

// lastSeen returns what Save has kept, or nothing.
func lastSeen(folder string) (s Seen) {
	data, err := os.ReadFile(filepath.Join(folder, seenFile))
	if err != nil || json.Unmarshal(data, &s) != nil {
		return Seen{}
	}
	return s
}

// Take asks the store and each voter. Without a quorum, it returns after a few seconds.
func Take(ctx context.Context, s *cluster.Session) Census { return NewReader(s).Take(ctx) }

// Take returns what the function Take does.
func (r *Reader) Take(ctx context.Context) Census {
	s := r.session
	var health []etcd.Health
	var asking sync.WaitGroup
	asking.Go(func() { health = s.Etcd().Health(ctx) })

	c, err := r.Read(ctx)
	asking.Wait()
	if err != nil {
		c = Census{Self: s.Self().ID, Roster: s.Roster(), Seen: lastSeen(s.Folder()), Err: err}
	}

	c.Health = health
	c.Faults = s.Faults()
	c.Elsewhere = errors.Is(s.CheckAddress(), cluster.ErrElsewhere)
	if err != nil && s.Self().Voter {
		c.Disk = voter.CheckDisk(cluster.EtcdFolder(s.Folder(), c.Roster.Generation))
	}

	return c
}

// Read returns a census without Health. The roster is at least as new as etcd's members.
func Read(ctx context.Context, s *cluster.Session) (c Census, err error) {
	if len(s.Roster().Endpoints) == 0 {
		if c.Members, err = s.Etcd().Members(ctx); err != nil {
			return c, err
		}
	}

	if _, err := s.Read(ctx, "roster"); err != nil {
		return c, err
	}

	c.Roster = s.Roster()
	state, err := s.Store().List(ctx, Prefix)
	c.Self = s.Self().ID
	c.Seen = Seen{At: time.Now(), Present: Present(s, state)}

	return c, err
}

// Seat returns the etcd member at a machine's address.
func (c *Census) Seat(m cluster.Machine) (etcd.Member, bool) {
	for _, member := range c.Members {
		if member.Address == m.EtcdAddress() {
			return member, true
		}
	}
	return etcd.Member{}, false
}
