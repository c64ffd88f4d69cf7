package certs

import (
	"crypto/tls"
	"math/rand/v2"
	"sync"
	"time"
)

// backoff has the waits after the first, second and later failures. Let's Encrypt allows five
// failed validations of a name in an hour; these make four.
var backoff = []time.Duration{time.Minute, 5 * time.Minute, 15 * time.Minute, 45 * time.Minute, 2 * time.Hour, 6 * time.Hour}

const (
	freeRetries   = 3                // after this many failures, a reload can't cut the wait
	shortestRetry = 15 * time.Minute // to less than this
	longestLimit  = 7 * 24 * time.Hour
)

// An auto is the automatic certificate of one name. Each name has its own, so a bad name harms no other.
type auto struct {
	name   string
	slot   slot
	saving sync.Mutex // one write of the record at a time

	mu        sync.Mutex // protects what follows, and is held to change slot
	record    record
	unsaved   *trouble // the store lacks record
	challenge challenge
	info      renewalInfo
	working   bool      // renew is running
	hurried   bool      // a reload has cut the wait, so a peer's wait doesn't count
	resume    time.Time // renew doesn't run before this
}

// A record is what the store and the peers know of a name.
type record struct {
	Version   int     `json:"version"`
	Directory string  `json:"directory,omitempty"` // of the authority that has issued PEM
	PEM       string  `json:"pem,omitempty"`       // the chain and the key
	Failure   failure `json:"failure,omitzero"`
}

// A failure describes the orders that have failed in a row. The zero value is none.
type failure struct {
	Directory string    `json:"directory"`
	Count     int       `json:"count"`
	Since     time.Time `json:"since"`
	Last      time.Time `json:"last"`
	Retry     time.Time `json:"retry"`
	Reason    string    `json:"reason"`
	Refused   bool      `json:"refused,omitempty"` // by the authority, so another node would fare no better
	Limited   bool      `json:"limited,omitempty"` // the authority has set Retry
}

// failed returns the failure, unless it was at another authority.
func (r *record) failed(directory string) failure {
	if r.Failure.Directory != directory {
		return failure{}
	}
	return r.Failure
}

// due reports whether the name needs a new certificate from the directory. The caller holds a.mu.
func (a *auto) due(directory string, now time.Time) bool {
	pair := a.slot.Load()
	return pair == nil || a.record.Directory != directory || !now.Before(a.renewsAt(pair.Leaf))
}

// mayOrder reports whether the name is due, and waits for no retry.
func (a *auto) mayOrder(directory string, now time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.due(directory, now) && !now.Before(a.record.failed(directory).Retry)
}

// begin reports whether renew should run. If so, the caller must call end.
func (a *auto) begin(directory string, now time.Time) bool {
	may := a.mayOrder(directory, now)

	a.mu.Lock()
	defer a.mu.Unlock()

	if a.working || now.Before(a.resume) || !may && a.unsaved == nil {
		return false
	}

	a.working = true
	return true
}

// end pauses for a random time, so that two nodes that have yielded to each other don't meet again.
func (a *auto) end(now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()

	a.working = false
	a.resume = now.Add(rand.N(2 * time.Second))
	if a.unsaved != nil {
		a.resume = now.Add(time.Minute)
	}
}

// hurry cuts the wait after a failure, as far as the authority's limits allow. It also has the window asked for again.
func (a *auto) hurry(now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()

	a.info.nextPoll = now
	f := &a.record.Failure
	a.resume = now

	if f.Count == 0 || f.Limited {
		return
	}
	if f.Refused && f.Count >= freeRetries {
		now = f.Last.Add(shortestRetry)
	}

	if now.Before(f.Retry) {
		f.Retry = now
		a.hurried = true
	}
}

// fail records a failed order, and sets the time of the next.
func (a *auto) fail(directory string, err error, now time.Time) failure {
	a.mu.Lock()
	defer a.mu.Unlock()

	f := a.record.failed(directory)
	if f.Count <= 0 {
		f = failure{Directory: directory, Since: now}
	}

	wait := backoff[min(f.Count, len(backoff)-1)]
	if pair := a.slot.Load(); pair != nil {
		wait = min(wait, max(lifetime(pair.Leaf)/20, time.Second))
	}

	var limit time.Duration
	f.Reason, f.Refused, limit = explain(err, now)
	f.Count++
	f.Last = now
	f.Limited = limit > 0
	f.Retry = now.Add(max(wait, min(limit, longestLimit)))
	a.record.Failure = f
	a.hurried = false

	return f
}

// install puts a certificate into use. The caller holds a.mu.
func (a *auto) install(pair *tls.Certificate, directory, pem string) {
	a.slot.Store(pair)
	a.record = record{Directory: directory, PEM: pem}
	a.hurried = false
}

// issued returns when the directory has issued the certificate in use, or the zero time. The caller holds a.mu.
func (a *auto) issued(directory string) time.Time {
	if pair := a.slot.Load(); pair != nil && a.record.Directory == directory {
		return pair.Leaf.NotBefore
	}
	return time.Time{}
}
