package front

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/http2"
)

func TestHTTP2(t *testing.T) {
	// The streams' windows have 4 bytes.
	for name, row := range map[string]struct {
		client func(rig2)
		want   []string
	}{
		"an unfinished head": {
			func(c rig2) { c.at(5); _ = c.WriteHeaders(http2.HeadersFrameParam{StreamID: 1}) }, []string{"15 end"},
		},
		"idle although pings come": {func(c rig2) {
			for c.get(1, "/sleep?5"); c.WritePing(false, [8]byte{}) == nil; {
				time.Sleep(700 * time.Millisecond)
			}
		}, []string{"5 #1 200", "5 #1 ok.", "80 GOAWAY 1 NO_ERROR", "80 end"}},
		"sleeps and wakes": {
			func(c rig2) { c.at(74); c.get(1, "/sleep?100") }, []string{"174 #1 200", "174 #1 ok.", "249 GOAWAY 1 NO_ERROR", "249 end"},
		},
		"a closed window": {
			func(c rig2) { c.get(1, "/bytes?9") }, []string{"0 #1 200", "0 #1 0000", "30 #1 INTERNAL_ERROR", "105 GOAWAY 1 NO_ERROR", "105 end"},
		},
		"a dribbling window": {
			func(c rig2) { c.get(1, "/bytes?9"); c.at(20); _ = c.WriteWindowUpdate(1, 1); c.at(40); c.Close() },
			[]string{"0 #1 200", "0 #1 0000", "20 #1 0", "30 #1 INTERNAL_ERROR", "40 end"},
		},
		"Shutdown while idle": {func(c rig2) { c.at(5); c.server.Shutdown() }, []string{"5 GOAWAY 0 NO_ERROR", "5 end"}},
		"Shutdown while busy": {
			func(c rig2) { c.get(1, "/sleep?9"); c.at(5); c.server.Shutdown(); c.get(3, "/") },
			[]string{"5 GOAWAY 1 NO_ERROR", "9 #1 200", "9 #1 ok.", "9 end"},
		},
		"uploads that cross GOAWAY": {func(c rig2) {
			c.get(1, "/sleep?9")
			c.at(5)
			c.server.Shutdown()
			c.post(3, "/count")

			for range 2 * allowedAtOnce {
				_ = c.WriteData(3, false, []byte("a"))
			}
		}, []string{"5 GOAWAY 1 NO_ERROR", "9 #1 200", "9 #1 ok.", "9 end"}},
		"expired calls that cross GOAWAY": {func(c rig2) {
			c.get(1, "/sleep?9")
			c.at(5)
			c.server.Shutdown()

			for i := range uint32(3000) {
				c.post(3+2*i, "/count")
				_ = c.WriteRSTStream(3+2*i, http2.ErrCodeCancel)
			}
		}, []string{"5 GOAWAY 1 NO_ERROR", "9 #1 200", "9 #1 ok.", "9 end"}},
		"an unfinished frame of a head": {func(c rig2) { c.at(5); fmt.Fprint(c.Conn, "\x00\x00\x09\x01\x05\x00\x00\x00\x01") }, []string{"15 end"}},
		"Close":                         {func(c rig2) { c.get(1, "/wait"); c.at(5); c.server.Close() }, []string{"5 end", "6 left"}},
		"the client leaves":             {func(c rig2) { c.get(1, "/wait"); c.at(5); c.Close() }, []string{"5 end", "6 left"}},
		"the client cancels": {
			func(c rig2) {
				c.get(1, "/wait")
				c.at(5)
				_ = c.WriteRSTStream(1, http2.ErrCodeCancel)
				c.at(9)
				c.Close()
			}, []string{"6 left", "9 end"},
		},
		"100-continue": {
			func(c rig2) {
				c.post(1, "/count", "expect", "100-continue")
				c.at(5)
				_ = c.WriteData(1, false, []byte("a"))
				synctest.Wait()
				_ = c.WriteData(1, true, []byte("bc"))
				c.at(9)
				c.Close()
			},
			[]string{"0 #1 100", "5 #1 200", "5 #1 3.", "9 end"},
		},
		"an unwanted body": {
			func(c rig2) { c.post(1, "/", "expect", "100-continue"); c.at(1); c.Close() }, []string{"0 #1 200", "0 #1 ok.", "0.2 #1 NO_ERROR", "1 end"},
		},
		"an unwanted body that ends": {
			func(c rig2) { c.post(1, "/"); synctest.Wait(); _ = c.WriteData(1, true, nil); c.at(1); c.Close() }, []string{"0 #1 200", "0 #1 ok.", "1 end"},
		},
		"many cancels end no other stream": {func(c rig2) {
			c.get(1, "/sleep?9")
			for id := uint32(3); id < allowedAtOnce+10; id += 2 {
				c.post(id, "/count")
				synctest.Wait()
				_ = c.WriteRSTStream(id, http2.ErrCodeCancel)
			}
		}, []string{"0 GOAWAY 2003 NO_ERROR", "9 #1 200", "9 #1 ok.", "9 end"}},
		"a line break": {inTurn("/break"), []string{"0 #1 200", "0 #1 ok.", "1 end"}},
		"a short body": {inTurn("/length?3"), []string{"0 #1 200", "0 #1 o", "0 #1 k", "0 #1 INTERNAL_ERROR", "1 end"}},
		"a long body":  {inTurn("/length?1"), []string{"0 #1 200", "0 #1 o", "0 #1 INTERNAL_ERROR", "1 end"}},
		"a panic":      {inTurn("/panic", "/"), []string{"0 #1 INTERNAL_ERROR", "1 #3 200", "1 #3 ok.", "2 end"}},
	} {
		withRig(t, name, func(t *testing.T, r *rig) {
			c := r.greet(4)
			r.play(t, func() { row.client(c) }, c.next, row.want)
		})
	}
}

// inTurn returns a client that sends a request each second, and then leaves.
func inTurn(targets ...string) func(rig2) {
	return func(c rig2) {
		for i, target := range targets {
			c.get(uint32(2*i+1), target)
			c.at(i + 1)
		}
		c.Close()
	}
}

// The values fill HPACK's table, and come again once it has dropped them.
func TestHTTP2KeepsNoText(t *testing.T) {
	withRig(t, "echo", func(t *testing.T, r *rig) {
		c := r.greet(initialWindow)
		for i := range uint32(300) {
			c.get(2*i+1, fmt.Sprint("/echo?", 100+i%150))
			if got, err := c.next(); got != fmt.Sprintf("#%d 200 %d", 2*i+1, 100+i%150) {
				t.Errorf("response %d: %q, %v", i, got, err)
				return
			}

			c.finish(t, 1, nil)
			synctest.Wait() // for the stream's reuse
		}
	})
}

// These clients let each step take effect, which a flood on a socket does not. They never read.
func TestHTTP2Bounds(t *testing.T) {
	cancel := func(target string) func(rig2, uint32) {
		return func(c rig2, id uint32) {
			c.post(id, target)
			synctest.Wait()
			_ = c.WriteRSTStream(id, http2.ErrCodeCancel)
		}
	}

	for name, row := range map[string]struct {
		step     func(c rig2, id uint32)
		requests int64
	}{
		"rapid reset":              {cancel("/count"), allowedAtOnce/resetCost + 1},
		"handlers that outlive it": {cancel("/sleep?1"), 2 * maxStreams},
		"pings within the allowance": {func(c rig2, _ uint32) {
			for range 10 {
				_ = c.WritePing(false, [8]byte{})
			}
			time.Sleep(11 * time.Second / allowedPerSecond)
		}, 0},
	} {
		withRig(t, name, func(t *testing.T, r *rig) {
			c := r.greet(initialWindow)
			id := uint32(1)

			var ended atomic.Bool
			go func() {
				r.server.Wait()
				ended.Store(true)
			}()

			for ; id < 20_000 && !ended.Load(); id += 2 {
				row.step(c, id)
			}

			if !ended.Load() || r.requests.Load() != row.requests {
				t.Errorf("ended: %v, after %d requests; want an end after %d",
					ended.Load(), r.requests.Load(), row.requests)
			}

			time.Sleep(time.Second) // for the handlers
		})
	}
}

// No time passes for these clients, so it earns them no allowance.
func TestHTTP2HeavyClients(t *testing.T) {
	for name, row := range map[string]struct {
		window uint32
		client func(*testing.T, rig2) (bytes int)
		want   int
	}{
		"window updates and a ping for each frame": {1 << 10, func(t *testing.T, c rig2) int {
			c.get(1, fmt.Sprint("/bytes?", 2<<20))
			return c.finish(t, 1, func(id, size uint32) {
				_ = c.WriteWindowUpdate(0, size)
				_ = c.WriteWindowUpdate(id, size)
				_ = c.WritePing(false, [8]byte{})
			})
		}, 2 << 20},
		"100 streams cancelled and opened again": {initialWindow, func(t *testing.T, c rig2) int {
			for id := uint32(1); id < 1000; id += 2 {
				c.post(id, "/count")
				if id%200 == 199 {
					for i := range uint32(100) {
						_ = c.WriteRSTStream(id-2*i, http2.ErrCodeCancel)
					}
					synctest.Wait()
				}
			}

			c.get(1001, "/")
			return c.finish(t, 1, nil)
		}, 2},
		"20 stalled uploads": {initialWindow, func(t *testing.T, c rig2) int {
			for id := uint32(1); id <= 41; id += 2 {
				c.post(id, map[bool]string{false: "/sleep?1", true: "/count"}[id == 41])
				for range 4 {
					_ = c.WriteData(id, false, make([]byte, initialWindow/4))
				}
			}

			// The last upload may go on only if both its window and the connection's are open.
			for windows := map[uint32]int{0: -20 * initialWindow}; windows[0] <= 0 || windows[41] <= 0; {
				switch f, err := c.ReadFrame(); f := f.(type) {
				case *http2.WindowUpdateFrame:
					windows[f.StreamID] += int(f.Increment)
				case nil:
					t.Errorf("the windows stay at %v: %v", windows, err)
					return 0
				}
			}

			_ = c.WriteData(41, true, []byte("x"))
			return c.finish(t, 1, nil)
		}, len("65533")},
		"100 streams share a small window": {maxWindow, func(t *testing.T, c rig2) int {
			for i := range uint32(100) {
				c.get(2*i+1, "/bytes?20000")
			}
			synctest.Wait()
			return c.finish(t, 100, func(_, size uint32) { _ = c.WriteWindowUpdate(0, size) })
		}, 100 * 20000},
		"responses leave together": {initialWindow, func(t *testing.T, c rig2) int {
			synctest.Wait() // the server's first write waits for us
			for i := range uint32(50) {
				c.get(2*i+1, "/")
			}

			synctest.Wait()
			first := c.finish(t, 1, nil)
			c.Close() // a read of a pipe takes one write, so the others are in the buffer

			return first + c.finish(t, 49, nil)
		}, 50 * 2},
	} {
		withRig(t, name, func(t *testing.T, r *rig) {
			if got := row.client(t, r.greet(row.window)); got != row.want || time.Since(r.began) > 0 {
				t.Errorf("got %d bytes after %v, want %d at once", got, time.Since(r.began), row.want)
			}
			r.at(2) // for the handlers
		})
	}
}

func TestHTTP2KeepsALongWriteTimeout(t *testing.T) {
	withRig(t, "a pause beyond the idle timeout", func(t *testing.T, r *rig) {
		const size = 1 << 20
		c := r.greet(size)
		_ = c.WriteWindowUpdate(0, size)

		c.get(1, fmt.Sprint("/patient?", size))
		_, _ = c.next() // the header
		r.at(9 * 60)

		if got := c.finish(t, 1, nil); got != size {
			t.Errorf("got %d bytes, want %d", got, size)
		}
	})
}
