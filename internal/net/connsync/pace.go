package connsync

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

const (
	scanInterval = 100 * time.Millisecond // minimum pause between two scans of the table
	// scanPauseFactor is the ratio of the pause after a scan to the scan's CPU time. It keeps a table of a million
	// connections from costing more than a twentieth of a CPU.
	scanPauseFactor = 20
)

// busyTime runs a scan, and returns its CPU time, but no more than has passed. Time spent waiting
// for a CPU must not lengthen the pause: closed connections would expire before a scan has seen
// them, and stay open on the peers.
func busyTime(scan func()) time.Duration {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	var before, after unix.Timespec
	began := time.Now()
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &before) // every Linux has this clock
	scan()
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &after)

	return min(time.Duration(after.Nano()-before.Nano()), time.Since(began))
}

// A scanPacer spaces the scans of the connection table.
type scanPacer struct {
	last, previous time.Duration // how long the last two scans took
}

func (p *scanPacer) record(took time.Duration) {
	p.last, p.previous = took, p.last
}

// pause returns how long to wait before the next scan. It goes by the faster of the last two scans,
// so that one stall of the machine doesn't stop sync for twenty times as long.
func (p *scanPacer) pause() time.Duration {
	return max(scanInterval, scanPauseFactor*min(p.last, p.previous))
}
