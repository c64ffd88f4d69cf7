package proxy

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// leastGarbage is how many bytes may be allocated between two garbage collections, however small the heap is. With Go's
// default, a proxy that has few connections collects every few hundred requests.
const leastGarbage = 16 << 20

// PaceCollector adjusts the process's GOGC after each collection, so that a small heap is collected less often. A large
// heap keeps Go's default, and the memory limit still applies.
func PaceCollector() {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/scan/globals:bytes"}}
	metrics.Read(samples)
	var live uint64
	for _, s := range samples {
		live += s.Value.Uint64()
	}
	debug.SetGCPercent(gcPercent(live))
	runtime.AddCleanup(new(*byte), func(struct{}) { PaceCollector() }, struct{}{})
}

// gcPercent returns the GOGC for so many bytes in use. Go lets any heap grow to 4 MiB times GOGC/100.
func gcPercent(live uint64) int { return int(max(100, 100*leastGarbage/max(live, 4<<20))) }
