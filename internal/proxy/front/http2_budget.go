package front

import (
	"bytes"
	"sync/atomic"
	"time"
)

// uploadShare is how many bytes a connection's uploads may take even when the budget is spent.
const uploadShare = 128 << 10

// An UploadBudget bounds the memory of all HTTP/2 uploads that no handler has read yet. Windows can't
// do that, because each stream begins with one. The zero value has no limit.
type UploadBudget struct {
	limit, used atomic.Int64 // bytes
	lastFull    atomic.Pointer[time.Time]
}

// SetLimit sets the budget in bytes.
func (b *UploadBudget) SetLimit(bytes int64) { b.limit.Store(bytes) }

// LastFull returns when an upload was last reset for lack of memory, or the zero time.
func (b *UploadBudget) LastFull() time.Time {
	if at := b.lastFull.Load(); at != nil {
		return *at
	}
	return time.Time{}
}

// isTight reports whether half of the budget is used. Uploads then slow down, so that none has to fail.
func (b *UploadBudget) isTight() bool {
	limit := b.limit.Load()
	return limit > 0 && b.used.Load() > limit/2
}

func (b *UploadBudget) isSpent() bool {
	limit := b.limit.Load()
	return limit > 0 && b.used.Load() > limit
}

// store keeps a part of the body for the handler. If it reports false, the stream must be reset. The
// caller holds the lock.
func (s *stream) store(part []byte) bool {
	before := s.body.Cap()
	s.body.Write(part)

	growth := s.body.Cap() - before
	if growth == 0 {
		return true
	}

	c := s.session
	c.countUploads(growth)

	budget := c.server.settings.Uploads
	if c.uploadMemory > uploadShare && budget.isSpent() {
		budget.lastFull.Store(new(time.Now()))
		return false
	}

	return true
}

// freeBody gives the body's memory back. The caller holds the lock.
func (s *stream) freeBody() {
	if size := s.body.Cap(); size > 0 {
		s.session.countUploads(-size)
		s.body = bytes.Buffer{}
	}
}

func (c *session) countUploads(change int) {
	c.uploadMemory += change
	c.server.settings.Uploads.used.Add(int64(change))
}
