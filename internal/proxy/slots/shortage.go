package slots

import (
	"sync/atomic"
	"time"
)

// A Resource is something that the whole process can run out of.
type Resource int

// The resources.
const (
	Files Resource = iota
	Ports          // for connections to one server
	resources
)

var shortages [resources]atomic.Pointer[time.Time]

// RecordShortage records that a client has lacked a resource.
func RecordShortage(r Resource) { shortages[r].Store(new(time.Now())) }

// LastShortage returns when a client last lacked a resource, or the zero time.
func LastShortage(r Resource) time.Time {
	if at := shortages[r].Load(); at != nil {
		return *at
	}
	return time.Time{}
}
