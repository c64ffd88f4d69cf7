package topology

import (
	"time"

	"github.com/drover-lvs/drover/internal/net/gtid"
)

// A Record is the row of drover.state, which names the primary, together with the heartbeat and the notes. The primary
// writes it, and it replicates in order with all other commits.
type Record struct {
	Epoch     uint64 // grows with each promotion; 0: there is no record
	Name      string
	ServerID  uint32
	Alone     AloneMode
	Fork      gtid.List     // the primary's history when it was promoted
	Heartbeat time.Duration // a counter that the primary's agent advances; no clock is compared with another
	Notes     Notes
	Ackers    Ackers // from the ackers note; without that note, every host with a replication account on this server
}

// HeartbeatLimit is how long Record.Heartbeat may stay unchanged before it counts as stopped.
const HeartbeatLimit = 3 * time.Second

// An AloneMode says whether the primary commits without a replica.
type AloneMode int

// The values of AloneMode, as drover.state stores them.
const (
	NotAlone     AloneMode = iota
	Alone                  // until a replica has caught up
	AlonePlanned           // as Alone, but the replicas have yet to leave
)
