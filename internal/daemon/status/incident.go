package status

import "time"

// The states of an event of KindIncident.
const (
	IncidentOpened   = "OPENED"
	IncidentWorse    = "WORSE"
	IncidentResolved = "RESOLVED"
	IncidentNoted    = "NOTED" // something has happened whose end the director can't see, so no message follows
)

// An Incident is what people are told about: the problems that have one cause.
type Incident struct {
	ID       string    `json:"id"` // the same in all messages that one director sends about it
	Level    Level     `json:"level" jsonschema:"enum=warning,enum=critical"`
	Since    time.Time `json:"since"`
	Problems []Problem `json:"problems"`       // the worst first
	More     int       `json:"more,omitempty"` // how many more problems did not fit into the list
}

// Alerts says who gets a director's incidents, and what they were told. Another director reads
// that, so as not to tell them again.
type Alerts struct {
	Receivers []string `json:"receivers"`              // sorted, and without secrets
	Waiting   int      `json:"waiting,omitempty"`      // messages that they have yet to get
	Planned   bool     `json:"planned_work,omitempty"` // drover deploy is at work on this machine
	Told      []Told   `json:"told,omitempty"`
	// Started orders the directors: the one that has run longest sends first. It is by that director's own clock.
	Started time.Time `json:"started"`
}

// Told is the last message about an incident, from this director or another.
type Told struct {
	Problems []string `json:"problems"` // the code and the headline of each, sorted; at most 50
	Level    Level    `json:"level" jsonschema:"enum=warning,enum=critical"`
	Resolved bool     `json:"resolved,omitempty"`
}
