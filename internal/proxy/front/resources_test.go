package front

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/net/http2"

	"github.com/drover-lvs/drover/test/must"
)

// A measuredConn records the room that its latest Read has.
type measuredConn struct {
	net.Conn
	room *atomic.Int64
}

func (c measuredConn) Read(p []byte) (int, error) {
	c.room.Store(int64(len(p)))
	return c.Conn.Read(p)
}

func (r *rig) holdsBuffer() bool {
	synctest.Wait()
	return r.room.Load() > 1
}

func TestOnlyBusyConnectionsHoldABuffer(t *testing.T) {
	withRig(t, "HTTP/1", func(t *testing.T, r *rig) {
		var got []bool
		for _, pause := range []time.Duration{0, awakeTime / 2, awakeTime / 2, 2 * awakeTime, awakeTime / 2} {
			time.Sleep(pause)
			fmt.Fprint(r, "GET / HTTP/1.1\r\nHost: x\r\n\r\n")
			must.Get(io.ReadAll(must.Get(http.ReadResponse(r.in, nil)).Body))
			got = append(got, r.holdsBuffer())
		}

		time.Sleep(awakeTime)
		if diff := cmp.Diff([]bool{false, true, true, false, true, false}, append(got, r.holdsBuffer())); diff != "" {
			t.Errorf("after each request, and a pause (-want +got):\n%s", diff)
		}
	})

	withRig(t, "HTTP/2", func(t *testing.T, r *rig) {
		c := r.greet(initialWindow)
		c.get(1, "/")
		c.finish(t, 1, nil)

		busy := r.holdsBuffer()
		time.Sleep(awakeTime)
		if !busy || r.holdsBuffer() {
			t.Errorf("after a request: %v; after a pause: %v", busy, r.holdsBuffer())
		}
	})
}

func TestUploadGetsItsWindowBack(t *testing.T) {
	withRig(t, "a quarter at a time", func(t *testing.T, r *rig) {
		c := r.greet(initialWindow)
		c.post(1, "/count")

		go func() {
			for range 17 {
				_ = c.WriteData(1, false, make([]byte, frameSize))
				time.Sleep(time.Millisecond)
			}
			c.Close()
		}()

		var got []uint32
		for frame, err := c.ReadFrame(); err == nil; frame, err = c.ReadFrame() {
			if f, ok := frame.(*http2.WindowUpdateFrame); ok && f.StreamID == 1 {
				got = append(got, f.Increment)
			}
		}

		if diff := cmp.Diff([]uint32{frameSize + largeWindow - initialWindow, largeWindow / 4, largeWindow / 4}, got); diff != "" {
			t.Errorf("increments (-want +got):\n%s", diff)
		}
	})
}
