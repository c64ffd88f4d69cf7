package proxy

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
)

// The bytes that may be allocated between two garbage collections, at least. With Go's default, a proxy that has few
// connections collects every few hundred requests, and each collection reads all sites.
const (
	baseGarbage = 16 << 20
	siteGarbage = 8 << 10
)

// leastGCPercent applies to a large heap, which consists of connections and the cache. It is below Go's 100 because TLS
// handshakes leave much garbage.
const leastGCPercent = 75

// A Pacer sets the process's GOGC after each garbage collection. The memory limit still applies.
type Pacer struct{ sites atomic.Int64 }

// StartPacer returns a Pacer that works until the process ends.
func StartPacer() *Pacer {
	p := new(Pacer)
	p.adjust()
	return p
}

func (p *Pacer) adjust() {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/scan/globals:bytes"}}
	metrics.Read(samples)

	var live int64
	for _, s := range samples {
		live += int64(s.Value.Uint64())
	}

	debug.SetGCPercent(gcPercent(live, p.sites.Load()))
	runtime.AddCleanup(new(*byte), (*Pacer).adjust, p) // runs after the next collection
}

// gcPercent returns the GOGC for so many bytes in use. Go lets any heap grow to 4 MiB times GOGC/100.
func gcPercent(live, sites int64) int {
	return int(max(leastGCPercent, 100*(baseGarbage+sites*siteGarbage)/max(live, 4<<20)))
}
