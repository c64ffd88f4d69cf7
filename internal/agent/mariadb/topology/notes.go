package topology

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/arbiter"
)

// The names of the rows (notes) in the table drover.notes. Their values are JSON.
const (
	AckersNote    = "ackers"
	EventsNote    = "events"
	FailoversNote = "failovers"
	OriginsNote   = "origins"
	TermsNote     = "terms"
	VerifiedNote  = "verified"
	StrandedNote  = "stranded" // a replica writes this one about itself, outside the binary log
)

// Notes holds a server's rows of drover.notes, by name. It is nil if the table does not exist.
type Notes map[string]string

// Get decodes the JSON in the named row of drover.notes into value, and reports whether there is
// such a row. A damaged row counts as missing, and the primary writes it again.
func (n Notes) Get(name string, value any) bool {
	return json.Unmarshal([]byte(n[name]), value) == nil
}

// Has reports whether the named row of drover.notes holds the JSON encoding of value.
func (n Notes) Has(name string, value any) bool {
	return n[name] == EncodeNote(value)
}

// EncodeNote returns a value as drover.notes stores it.
func EncodeNote(value any) string {
	text, _ := json.Marshal(value) // notes have only strings, numbers and booleans
	return string(text)
}

// Ackers lists the hosts that may acknowledge the primary's commits. The primary stores it in the
// replicated table drover.notes. MariaDB accepts the first acknowledgement from any replica, so a
// failover is safe only if it reaches all these hosts, whatever the configuration lists.
type Ackers struct {
	Servers   []string `json:"servers"`             // addresses that have Drover's replication account
	Strangers []string `json:"strangers,omitempty"` // USER@HOST of other replicas that were seen with semi-sync on
}

// Origins says which transactions a MySQL primary has: those under its UUID, and Others. With it, a
// failover can tell what a replica did not get from the dead primary.
type Origins struct {
	Epoch  uint64 `json:"epoch"`
	UUID   string `json:"uuid"`
	Others string `json:"others"` // a GTID set
}

// Terms is the note that a primary with failover auto keeps. While it exists, the primary may go on
// alone without telling its replicas, so each failover needs the arbiters' votes.
type Terms struct {
	Round    uint64   `json:"round"`
	Arbiters []string `json:"arbiters"` // machine IDs
}

// Term returns the record's term and its arbiters, and reports whether it has one.
func (r *Record) Term() (t arbiter.Term, arbiters []string, ok bool) {
	var note Terms
	ok = r.Notes.Get(TermsNote, &note)
	return arbiter.Term{Epoch: r.Epoch, Round: note.Round}, note.Arbiters, ok
}

// A PastFailover is an entry of the note that counts automatic failovers. etcd counts them too, but a voter can delete
// that count.
type PastFailover struct {
	At        int64 `json:"at"`        // Unix time in milliseconds
	Heartbeat int64 `json:"heartbeat"` // in milliseconds
}

// RecentFailovers returns the automatic failovers within the period. Either of two clocks ends it: the heartbeat stands
// still without a primary, and the time of day may have been wrong.
func (r *Record) RecentFailovers(period time.Duration) []PastFailover {
	var past []PastFailover
	r.Notes.Get(FailoversNote, &past)

	return slices.DeleteFunc(past, func(f PastFailover) bool {
		ageByClock := time.Now().UnixMilli() - f.At
		ageByHeartbeat := r.Heartbeat.Milliseconds() - f.Heartbeat
		return max(ageByClock, ageByHeartbeat) >= period.Milliseconds()
	})
}
