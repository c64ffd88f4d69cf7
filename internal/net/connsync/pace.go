package connsync

import "time"

const (
	scanInterval = 100 * time.Millisecond // minimum pause between two scans of the table
	// scanPauseFactor is the ratio of the pause after a scan to the scan's duration. It keeps a table of a million
	// connections from costing more than a twentieth of a CPU.
	scanPauseFactor = 20
)

// A scanPacer spaces the scans of the connection table.
type scanPacer struct {
	last, previous time.Duration // how long the last two scans took
}

func (p *scanPacer) record(took time.Duration) {
	p.last, p.previous = took, p.last
}

// pause returns how long to wait before the next scan. It goes by the faster of the last two scans, so that one stall of the
// machine doesn't stop sync for twenty times as long.
func (p *scanPacer) pause() time.Duration {
	return max(scanInterval, scanPauseFactor*min(p.last, p.previous))
}
