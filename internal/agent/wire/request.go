package wire

import (
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/progress"
)

const (
	// OrderPath is where a director posts a Request. The path includes the protocol version. An agent refuses fields
	// that it does not know.
	OrderPath = "/v1/order"
	// PreflightPath takes the same Request, and only says what would happen.
	PreflightPath = "/v1/preflight"
	// PreflightTimeout leaves time for another server's newest binary logs to arrive.
	PreflightTimeout = 40 * time.Second
	// MaxRecords bounds the records in an Offer, so that a report stays within its size.
	MaxRecords = 5
)

// A Request is an order on its way to an agent.
type Request struct {
	ID string `json:"id,omitempty"` // chosen by the caller; a preflight has none
	Order
	Caller control.Caller `json:"caller"`
}

// Validate checks the form of the order and its ID.
func (q Request) Validate() error {
	if !validID.MatchString(q.ID) {
		return control.Invalid("id", "id: expected up to 64 letters, digits and hyphens, such as a random UUID")
	}
	return q.Order.Validate()
}

// A Reply is an agent's answer to a Request. One field is set: the reason for a refusal, the result
// of a preflight check, or the record of the accepted order.
type Reply struct {
	Refusal string `json:"refusal,omitempty"`
	Plan    Plan   `json:"plan,omitzero"`
	Record  Record `json:"record,omitzero"`
}

// A Plan is the result of a preflight: the checks that an agent makes before a switchover or a restore.
type Plan struct {
	Switchover *SwitchoverPreflight `json:"switchover,omitempty"`
	Failover   *FailoverPreflight   `json:"failover,omitempty"`
	Restore    *RestorePreflight    `json:"restore,omitempty"`
}

// A State says whether an order is running, done or failed.
type State string

// The states of an order that an agent has accepted.
const (
	Running State = "running"
	Done    State = "done"
	Failed  State = "failed"
)

// A Record is an order that an agent has accepted, with its progress and outcome.
type Record struct {
	ID string `json:"id"`
	Order
	User     string          `json:"user"`
	State    State           `json:"state"` // running, done or failed
	Started  time.Time       `json:"started"`
	Ended    time.Time       `json:"ended,omitzero"`
	Progress progress.Report `json:"progress,omitzero"`
	Error    string          `json:"error,omitempty"`
	Result
}

// A Result is the outcome of a switchover or a restore. It equals what the matching drover command prints with --json.
type Result struct {
	Moved    *Move     `json:"moved,omitempty"`
	Restored *Restored `json:"restored,omitempty"`
}

// An Offer says which orders (switchovers and restores) an agent accepts, and lists the ones that it accepted last.
type Offer struct {
	Allowed    []Kind     `json:"allowed,omitempty"`    // switchover, failover, restore_beside, restore_over, files_heal, files_confirm
	Member     netip.Addr `json:"member,omitzero"`      // its address in the mariadb block
	Primary    bool       `json:"primary"`              // orders about the database go to this machine
	Repository string     `json:"repository,omitempty"` // of its backups
	Folders    []string   `json:"folders,omitempty"`    // that it can restore
	Records    []Record   `json:"records,omitempty"`    // newest first
}
