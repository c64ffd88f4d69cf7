package datapath

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/cilium/ebpf"
)

// Await makes the data path drop TCP packets of unknown connections for the given duration. Otherwise the host would
// reset them. Meanwhile peer directors can sync those connections, and the clients retransmit.
//
// Await takes no lock and costs tens of microseconds. It returns fs.ErrNotExist if no data path is loaded.
func Await(duration time.Duration) error {
	return withPinnedValue(directorMapControls, func(c *directorControl) error {
		until := atomic.LoadUint32(&c.Now) + uint32(duration.Milliseconds())
		atomic.StoreUint32(&c.Await, max(until, 1)) // 0 would mean "off"
		return nil
	})
}

// NoteSyncBehind records in the data path that sync lacks some of the peers' connections. For the
// next three seconds, the clients of announced VIPs wait longer for theirs before they are reset
// (bpf/conn/unknown.h). Cost and errors are as for Await.
func NoteSyncBehind() error {
	return withPinnedValue(directorMapControls, func(c *directorControl) error {
		return withPinnedValue(directorMapSyncNews, func(news *directorSyncNews) error {
			atomic.StoreUint32(&news.Behind, atomic.LoadUint32(&c.Now))
			return nil
		})
	})
}

// withPinnedValue calls f with the first value of a pinned array, which is mapped into memory meanwhile.
func withPinnedValue[T any](name string, f func(*T) error) error {
	own, err := ownFolder()
	if err != nil {
		return err
	}

	m, err := ebpf.LoadPinnedMap(own.Pin(name), nil)
	if err != nil {
		return fmt.Errorf("await connections: %w", err)
	}
	defer m.Close()

	values, err := mapArray[T](m)
	if err != nil {
		return err
	}
	defer values.close() //nolint:errcheck // it is written

	return f(values.at(0))
}
