package api

import (
	"sync"
	"time"
)

// AuditResult is the result of counting all entries in the connection table.
type AuditResult struct {
	Connections int // including persistence templates
	Drifts      int // real servers whose counters disagree with the connection table
}

// auditInterval is how long an Auditor caches its count of connections, because counting reads the
// whole connection table.
const auditInterval = time.Minute

// An Auditor counts the entries of the connection table for the metrics, on demand and at most once per auditInterval.
type Auditor struct {
	Count func() (AuditResult, error) // on an error, such as no data path, the metrics are left out

	mutex sync.Mutex // protects what follows
	at    time.Time
	last  AuditResult
	err   error
}

func (a *Auditor) result() (AuditResult, error) {
	a.mutex.Lock()
	defer a.mutex.Unlock()

	if a.at.IsZero() || time.Since(a.at) >= auditInterval {
		a.last, a.err = a.Count()
		a.at = time.Now()
	}

	return a.last, a.err
}
