package connsync

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"time"
)

// An Override is an operator's setting that directors share, such as a disabled server. Of the
// overrides with the same Key, the newest wins on all directors.
type Override struct {
	Key     string
	Updated time.Time // by the clock of the director that set it; always later than the previous one for Key
	Value   []byte    // opaque to this package
}

// Overrides is an immutable set that holds the newest override for each key.
type Overrides struct {
	list     []Override // newest first
	checksum uint64     // 56 bits; directors compare it to see whether their sets match
}

// NewOverrides returns a set with a copy of list, which must hold only the newest override for each key.
func NewOverrides(list []Override) *Overrides {
	w := &Overrides{list: slices.Clone(list)}
	slices.SortFunc(w.list, func(a, b Override) int { return b.Updated.Compare(a.Updated) })

	for i := range w.list {
		h := sha256.Sum256(appendOverride(nil, Override{Key: w.list[i].Key, Updated: w.list[i].Updated}))
		w.checksum ^= binary.BigEndian.Uint64(h[:]) & checksumMask
	}

	return w
}

// checksumMask cuts the checksum of a director's overrides to the 56 bits that a hello datagram has room for.
const checksumMask = 1<<56 - 1

// After a change, the newest overrides are sent at once in one datagram. If the peer's checksum still differs after a
// pause, all overrides are sent. That repeats with exponential backoff until the checksums match.
const (
	minOverrideBackoff  = 5 * helloInterval / 2
	maxOverrideBackoff  = 30 * time.Second
	overrideBurstPause  = 50 * time.Millisecond
	overrideSyncTimeout = 5 * time.Second // after this, differing overrides no longer hold back Status.Synced
	overrideHeaderSize  = 12
)

// sendOverrides sends our overrides to a peer whose last hello had a different checksum.
func (n *node) sendOverrides(now time.Time, o *remote) {
	if n.overrides == nil || !o.verified {
		return
	}

	w := n.overrides()
	switch {
	case !o.acceptsOverrides:
		if len(w.list) > 0 && !o.warnedOld && now.Sub(o.since) > minOverrideBackoff {
			o.warnedOld = true
			n.log.Warn("a peer has an older version and ignores overrides: set them there, too", "peer", o.address)
		}

	case w.checksum == o.checksum:
		o.overridesSynced = true
		o.overridesPending = false
		o.nextOverride = 0
		o.resendBackoff = minOverrideBackoff
		o.resendAt = now.Add(minOverrideBackoff)

	case !now.Before(o.resendAt):
		for range burstSize {
			n.emit(now, o.address, frame{kind: kindOverrides, body: w.nextBody(&o.nextOverride, n.maxBody)})
			if o.nextOverride >= len(w.list) {
				o.nextOverride = 0
				break
			}
		}

		o.overridesPending = false
		o.resendAt = now.Add(overrideBurstPause)
		if o.nextOverride == 0 {
			o.resendAt = now.Add(max(o.resendBackoff, minOverrideBackoff))
			o.resendBackoff = min(2*max(o.resendBackoff, minOverrideBackoff), maxOverrideBackoff)
		}

	case o.overridesPending && !now.Before(o.pendingAt):
		first := 0
		n.emit(now, o.address, frame{kind: kindOverrides, body: w.nextBody(&first, n.maxBody)})
		o.overridesPending = false
		o.pendingAt = now.Add(urgentHelloDelay)
		o.resendBackoff = minOverrideBackoff
	}
}

// overridesChanged schedules the newest overrides to be sent to every peer that accepts them.
func (n *node) overridesChanged() {
	for _, o := range n.remotes {
		o.overridesPending = n.overrides != nil && o.verified && o.acceptsOverrides
	}
}

// nextBody encodes the next overrides as the body of one datagram. It starts at index *from, and
// advances that index. room is the body's maximum size in bytes; a single override that exceeds it
// gets a body of its own.
func (w *Overrides) nextBody(from *int, room int) []byte {
	var b []byte
	for *from < len(w.list) {
		longer := appendOverride(b, w.list[*from])
		if len(b) > 0 && len(longer) > room {
			break
		}
		b = longer
		*from++
	}

	return b
}

// appendOverride appends the encoding of w to b: its time in nanoseconds since 1970 (8 bytes), the
// lengths of its key and value (2 bytes each), the key, and the value.
func appendOverride(b []byte, w Override) []byte {
	b = binary.BigEndian.AppendUint64(b, uint64(w.Updated.UnixNano()))
	b = binary.BigEndian.AppendUint16(b, uint16(len(w.Key)))
	b = binary.BigEndian.AppendUint16(b, uint16(len(w.Value)))
	return append(append(b, w.Key...), w.Value...)
}

// parseOverrides parses the body of a datagram of overrides. Any error is a *Refusal.
func parseOverrides(b []byte) (list []Override, err error) {
	for len(b) > 0 {
		if len(b) < overrideHeaderSize {
			return nil, refuse(ReasonLength, "%d bytes are no word", len(b))
		}

		keyLen := int(binary.BigEndian.Uint16(b[8:]))
		valueLen := int(binary.BigEndian.Uint16(b[10:]))
		end := overrideHeaderSize + keyLen + valueLen
		if len(b) < end {
			return nil, refuse(ReasonLength, "a word of %d bytes in %d", end, len(b))
		}

		list = append(list, Override{
			Key:     string(b[overrideHeaderSize : overrideHeaderSize+keyLen]),
			Updated: time.Unix(0, int64(binary.BigEndian.Uint64(b))),
			Value:   slices.Clone(b[overrideHeaderSize+keyLen : end]),
		})

		b = b[end:]
	}

	return list, nil
}

// All returns a copy of the overrides, newest first.
func (w *Overrides) All() []Override { return slices.Clone(w.list) }
