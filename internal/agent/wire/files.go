package wire

import (
	"time"

	"github.com/drover-lvs/drover/internal/net/remote"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// FilesStatus is file sync as one server sees it.
type FilesStatus struct {
	Name    string       `json:"name"`
	Servers []FileServer `json:"servers"`
	Trees   []TreeStatus `json:"trees"`
}

// A FileServer is a machine that takes part in file sync.
type FileServer struct {
	Name    string         `json:"name"`
	Address remote.Address `json:"address"`
}

// TreeStatus is the status of one synced folder (a tree) on this server.
type TreeStatus struct {
	Name     string   `json:"name"`
	Path     FileName `json:"path"`
	Merge    bool     `json:"merge"` // every server sends; also true in a shared tree
	Shared   bool     `json:"shared,omitempty"`
	Release  FileName `json:"release,omitempty"`
	Failover bool     `json:"failover,omitempty"`     // the origin moves by itself
	Stays    string   `json:"origin_stays,omitempty"` // why it can't move to this server
	ReplicaStatus
	// Servers are those that this one sends to. A receiver lists itself, as the origin last saw it.
	Servers []TreeServer `json:"servers"`
	Incoming
}

// A SyncState is the state of a server's copy of a tree, in one word.
type SyncState string

// TreeServer says how up to date one server's copy of a synced folder is.
type TreeServer struct {
	Name  string    `json:"name"`
	State SyncState `json:"state"`
	// Behind is how long the last canary took from the disk here to the agent there, or how long the next one is overdue.
	Behind      float64         `json:"behind_seconds"`
	Queue       int             `json:"queue"` // names
	Sent        int64           `json:"sent_bytes"`
	LastError   string          `json:"last_error,omitempty"`
	LastErrorAt time.Time       `json:"last_error_time,omitzero"`
	Progress    progress.Report `json:"progress,omitzero"`
	Copy        ReplicaStatus   `json:"copy,omitzero"` // what the server last said about itself
}

// Incoming says whether the other servers' changes to a synced folder reach this server. Backups use it to tell whether
// this server's copy is stale.
type Incoming struct {
	Writers int               `json:"writers,omitempty"` // how many servers may change the tree
	Unheard map[string]string `json:"unheard,omitempty"` // those whose changes don't arrive, each with the reason
}

// ReplicaStatus is the state of one server's copy of a tree.
type ReplicaStatus struct {
	Claim
	Files     int             `json:"files"`
	Bytes     int64           `json:"bytes"`
	Problem   string          `json:"problem,omitempty"` // why nothing is synced
	Paused    string          `json:"paused,omitempty"`  // why deletions wait for an operator
	Warnings  []string        `json:"warnings,omitempty"`
	Drift     int             `json:"drift"` // names that were changed on this server alone
	Examples  []Difference    `json:"drift_examples,omitempty"`
	Healed    int             `json:"healed"` // names, since the agent started
	Scan      progress.Report `json:"scan,omitzero"`
	Undone    Notice          `json:"undone,omitzero"`    // local changes, until an hour has passed without one
	Conflicts Notice          `json:"conflicts,omitzero"` // that this copy lost in the last day
	Rescued   Notice          `json:"rescued,omitzero"`   // kept because the other servers lack them
	Trash     int64           `json:"trash_bytes"`
	Checked   time.Time       `json:"checked,omitzero"`    // when all files were last compared with their records
	Unchecked string          `json:"unchecked,omitempty"` // why a part may have changed unseen
	Writing   bool            `json:"-"`                   // a change waits for its writer to close the file
	Resets    int             `json:"-"`                   // grows when the replica drops records, so that the other servers compare again
}

// A Claim names the origin of a synced folder: the server on which it is edited. Of two claims, the higher epoch wins.
type Claim struct {
	Epoch  uint64 `json:"epoch"`
	Origin string `json:"origin"`
}

// A Difference is a file that differs from what was synced.
type Difference struct {
	Path FileName `json:"path"`
	What string   `json:"what"` // missing, extra, content, attributes, time or links
}

// A Notice counts the recent local changes on this server that file sync has undone, or that lost a conflict.
type Notice struct {
	Count int       `json:"count"` // names
	Path  FileName  `json:"path"`  // the latest
	Time  time.Time `json:"time"`
}
