package forward

import (
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/tcp"
	"github.com/drover-lvs/drover/test/must"
)

const (
	upgrade  = "GET / HTTP/1.1|Host: a|Connection: keep-alive, Upgrade|Upgrade: websocket||"
	switched = "HTTP/1.1 101 Switching Protocols|Connection: Upgrade|Upgrade: WebSocket||"
)

// openTunnel returns a tunnel to a server that echoes, and says goodbye. Both sides send bytes with their headers.
func (r *rig) openTunnel() *wire {
	r.addRawServer(func(w *wire) {
		r.check("the server is asked", strings.HasSuffix(w.head(), "|Connection: Upgrade|Upgrade: websocket||"), true)
		w.send(switched + "hello ")
		_, _ = io.Copy(w, w.in)
		w.send("bye")
	})

	w := r.connect()
	w.send(upgrade + "early||")
	r.check("response", w.head(), switched)
	r.check("first bytes", w.head(), "hello early||")

	return w
}

func TestTunnel(t *testing.T) {
	inMemory(t, "lives through reloads, and ends in silence", func(r *rig) {
		w := r.openTunnel()
		for n := range 20 {
			r.load()
			time.Sleep(30 * time.Minute)
			message := strings.Repeat("x", n*5000) + "||"
			go w.send(message)
			r.check("echo", w.head() == message, true)
		}

		r.check("open tunnels", r.handler.Tunnels(), 1)
		record := <-r.records
		r.check("record", []int64{int64(record.Status), record.BytesIn, record.BytesOut}, []int64{101, 950_089, 950_095})
		r.check("open tunnels", r.handler.Tunnels(), 0)
	})

	inMemory(t, "ends with Close", func(r *rig) {
		r.openTunnel()
		r.handler.Close()
		synctest.Wait()
		r.check("open tunnels", r.handler.Tunnels(), 0)
	})

	inMemory(t, "a refusal opens none", func(r *rig) {
		r.answerWith("HTTP/1.1 426 Upgrade Required|Content-Length: 0||")
		r.check("status", r.send(upgrade).status, 426)
	})

	inMemory(t, "another protocol than was asked for", func(r *rig) {
		r.answerWith("HTTP/1.1 101 Switching Protocols|Connection: Upgrade|Upgrade: h2c||")
		r.check("status", r.send(upgrade).status, 502)
	})

	t.Run("half close", func(t *testing.T) {
		r := newRig(t, true)
		w := r.openTunnel()
		r.must(w.Conn.(*net.TCPConn).CloseWrite())
		rest, err := io.ReadAll(w.in)
		r.must(err)
		r.check("last bytes", string(rest), "bye")
	})
}

// One side sends its last bytes and leaves, while the other still sends pings, and has yet to read.
func TestTunnelDeliversLastBytes(t *testing.T) {
	const size = 400 << 10

	for _, leaver := range []string{"server", "client"} {
		t.Run(leaver, func(t *testing.T) {
			r := newRig(t, true)
			l := r.addListener()
			reader := r.connect()
			reader.send(upgrade)

			sender := newWire(must.Get(l.Accept()))
			defer sender.Close()

			sender.head()
			sender.send(switched)
			reader.head()

			if leaver == "client" {
				sender, reader = reader, sender
			}

			sender.send(strings.Repeat("x", size))
			tcp.AwaitDelivery(sender.Conn)
			sender.Close()

			// The first ping causes a reset, the second meets it, and the others stay unread.
			for range 5 {
				reader.send("ping")
				time.Sleep(10 * time.Millisecond)
			}

			n, _ := io.Copy(io.Discard, reader.in)
			r.check("bytes", n, int64(size))
			r.check("status", (<-r.records).Status, 101)
		})
	}
}
