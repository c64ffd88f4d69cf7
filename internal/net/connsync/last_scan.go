package connsync

import (
	"context"
	"time"
)

// lastScanTimeout is how long a stopping director may take to send its last changes.
const lastScanTimeout = 500 * time.Millisecond

// lingering returns a context that ends lastScanTimeout after ctx, or when end is called.
func lingering(ctx context.Context) (_ context.Context, end func()) {
	later, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		select {
		case <-later.Done():
		case <-time.After(lastScanTimeout):
			cancel()
		}
	})

	return later, func() {
		stop()
		cancel()
	}
}

// sendLast scans the table once more, and sends what has changed. A director that stops has given
// up its VIPs by then, and its successor would reset the connections that have opened since the
// previous scan. No task may be running.
func (n *node) sendLast(table *adopter) {
	deadline := time.Now().Add(lastScanTimeout)
	flush := func() {
		for n.sendBurst(time.Now()); len(n.stream.queue) > 0 && n.windowOpen() && time.Now().Before(deadline); n.sendBurst(time.Now()) {
			time.Sleep(burstPause)
		}
	}

	flush()

	if n.shouldScan() {
		t := &task{scan: true}
		t.run(table, n.maxBody)
		n.finishTask(time.Now(), t)
		flush()
	}
}
