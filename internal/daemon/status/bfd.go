package status

import (
	"net/netip"
	"time"
)

// A NeighbourStatus is the status of a BFD session.
type NeighbourStatus struct {
	Name      string     `json:"name"`
	Neighbour netip.Addr `json:"neighbour"`
	Source    netip.Addr `json:"source,omitzero"`
	State     string     `json:"state"` // AdminDown, Down, Init or Up
	// Reached means that trackers and checks treat the neighbour as reachable: the session is Up, or the neighbour has shut
	// it down administratively.
	Reached    bool              `json:"reached"`
	Since      time.Time         `json:"since"`
	Fault      string            `json:"fault,omitempty"` // why the session can't start
	Interval   float64           `json:"interval_seconds"`
	Detection  float64           `json:"detection_seconds"`      // 0 if no packets arrive from the neighbour
	Remote     string            `json:"remote_state,omitempty"` // the state in the neighbour's last packet
	LastDown   time.Time         `json:"fell,omitzero"`          // when the session last left Up
	DownReason string            `json:"fell_for,omitempty"`     // why the session last left Up
	Counters   map[string]uint64 `json:"counters"`
}
