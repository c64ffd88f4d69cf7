package survey

import "time"

// Restored describes the data that a restore has brought to a bare machine.
type Restored struct {
	Request         string // the flags that have chosen it
	Backup          string
	Database, Files time.Time // the moments to which they have returned
}

// OnHold reports whether the site is restored, and has not gone live.
func (all Machines) OnHold() bool {
	for _, f := range all {
		if f.OnHold {
			return true
		}
	}

	return false
}
