package connsync

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

// TestReceiveBatches: waiting datagrams come as one batch, and only a burst delays the next datagram.
func TestReceiveBatches(t *testing.T) {
	t.Parallel()

	for _, row := range []struct {
		name        string
		count, size int
		batches     []int
		delay       time.Duration
	}{
		{"small ones", 3, burstDatagram, []int{3}, 0},
		{"a burst", 3, burstDatagram + 1, []int{3}, burstPause},
		{"a backlog", 2*maxBatch + 1, burstDatagram + 1, []int{maxBatch, maxBatch, 1}, burstPause},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := (&fakeNetwork{at: map[netip.AddrPort]*fakeTransport{}}).connect(1)
				defer c.Close()

				for range row.count {
					c.arrived <- inbound{b: make([]byte, row.size)}
				}

				incoming := make(chan []inbound)
				began := time.Now()
				go receiveLoop(c, incoming, nil) //nolint:errcheck // Close ends it

				var batches []int
				for range row.batches {
					batches = append(batches, len(<-incoming))
				}

				c.arrived <- inbound{b: []byte{1}}
				<-incoming
				if diff := cmp.Diff(row.batches, batches); diff != "" || time.Since(began) != row.delay {
					t.Errorf("the next came after %v, want %v; batches (-want +got):\n%s",
						time.Since(began), row.delay, diff)
				}
			})
		})
	}
}

func TestSilenceIsNoDatagram(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		c := (&fakeNetwork{at: map[netip.AddrPort]*fakeTransport{}}).connect(1)
		incoming := make(chan []inbound, 8)
		defer c.Close()

		go receiveLoop(c, incoming, nil) //nolint:errcheck // Close ends it
		time.Sleep(3 * time.Second)
		if len(incoming) > 0 {
			t.Errorf("got %v", <-incoming)
		}
	})
}

func TestPending(t *testing.T) {
	t.Parallel()

	s, err := openSocket(nil, end("127.0.0.1:0"), nil)
	must.NoError(t, err)
	defer s.Close()

	if s.Pending() {
		t.Error("an empty socket has a datagram")
	}

	must.NoError(t, s.SendTo([]byte{1}, end(s.LocalAddr().String())))
	must.Eventually(t, "the datagram waits", s.Pending)
}
