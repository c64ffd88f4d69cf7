package datapath

import (
	"runtime"
	"sync/atomic"
)

// finishReads orders the reads before it before the next atomic load. A reader calls it between copying a row and
// checking that the row's state or index is still the same (docs/design/maps.md#memory-order).
//
// On arm64 an atomic load holds back only later accesses. But an atomic store follows all earlier ones, and no atomic
// load passes it. amd64 keeps reads in order by itself.
func finishReads() {
	if runtime.GOARCH != "amd64" {
		var word atomic.Uint32
		word.Store(0)
	}
}
