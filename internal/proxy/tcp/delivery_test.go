package tcp

import (
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

func TestResetEndsDelivery(t *testing.T) {
	near, far := pair(t)
	if isSending(near) {
		t.Error("the connection sends before the first write")
	}

	// far reads nothing, so the write ends with bytes in the queue.
	must.NoError(t, near.SetWriteBuffer(64<<10))
	for !isSending(near) {
		must.NoError(t, near.SetWriteDeadline(time.Now().Add(50*time.Millisecond)))
		_, _ = near.Write(make([]byte, 1<<20))
	}

	if IsBroken(near) {
		t.Error("the connection is broken before the reset")
	}

	must.NoError(t, far.SetLinger(0))
	must.NoError(t, far.Close())
	must.Eventually(t, "the connection is broken", func() bool { return IsBroken(near) })

	if isSending(near) {
		t.Error("the connection still sends after the reset")
	}
}
