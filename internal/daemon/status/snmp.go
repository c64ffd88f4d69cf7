package status

import "time"

// SNMP is the status of the director's part "snmp": its session with snmpd.
type SNMP struct {
	Socket    string    `json:"socket"`
	Connected bool      `json:"connected"`
	Error     string    `json:"error,omitempty"`        // why it is not connected, or why a MIB is not served
	Failing   time.Time `json:"failing_since,omitzero"` // since when there has been an error
}
