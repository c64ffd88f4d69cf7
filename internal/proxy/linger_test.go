package proxy

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/tcp"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// queuedSize is more than a client's socket takes unread, and less than both sockets take together.
const queuedSize = 200 << 10

// A queuedDownload is a kind of client that sends more while its response is in the proxy's kernel.
type queuedDownload struct {
	name, mode     string
	request, later string
	clients        int
}

func queuedDownloads() []queuedDownload {
	const (
		wideStreams    = "\x00\x00\x06\x04\x00\x00\x00\x00\x00\x00\x04\x10\x00\x00\x00"
		wideConnection = "\x00\x00\x04\x08\x00\x00\x00\x00\x00\x10\x00\x00\x00"
		upgrade        = "GET / HTTP/1.1\r\nHost: x\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n"
	)
	stream := http2 + wideStreams + wideConnection + slowStream(1)

	return []queuedDownload{
		{"HTTP2", "http", stream, wideConnection, 1},
		{"more than can give up their slots", "http", stream, wideConnection, spareFiles/2 + 10},
		{"a pipelined request", "http", plainGet, plainGet, 1},
		{"a tunnel", "http", upgrade, "ping", 1},
		{"a TCP site", "tcp", plainGet, "ping", 1},
	}
}

func TestStopLosesNoQueuedByte(t *testing.T) {
	t.Parallel() // it waits for the grace

	for _, row := range queuedDownloads() {
		t.Run(row.name, func(t *testing.T) { row.run(t, "stop") })
	}
}

func TestSlowChangesLoseNoQueuedByte(t *testing.T) {
	tier.Slow(t)

	for _, change := range []string{"reload", "upgrade"} {
		for _, row := range queuedDownloads() {
			t.Run(change+"/"+row.name, func(t *testing.T) {
				t.Parallel() // it waits for the grace
				row.run(t, change)
			})
		}
	}
}

func (d queuedDownload) run(t *testing.T, change string) {
	var served sync.WaitGroup
	served.Add(d.clients)
	server := serveTCP(t, func(c net.Conn) {
		defer served.Done()
		sendQueued(c)
	})

	blocks := block("pool p", server) + block("site *", "pool p;mode "+d.mode+";listen "+freePort(t))
	f := start(t, blocks)
	pid := f.upgrade() // so that its sockets end with a process
	<-f.ended

	var clients []*conn
	for range d.clients {
		c := f.dial()
		fmt.Fprint(c, d.request)
		clients = append(clients, c)
	}

	served.Wait()
	isTunnel := d.later == "ping"
	if isTunnel {
		// A stop ends tunnels, so the proxy must have passed on the server's end before.
		f.awaitHalfClosed(d.clients)
	}

	switch change {
	case "stop":
		must.NoError(t, unix.Kill(pid, unix.SIGTERM))
	case "reload":
		f.reload(blocks + block("proxy", "header_timeout 1m")) // that replaces the front
	case "upgrade":
		f.upgrade()
	}

	f.awaitHalfClosed(d.clients)

	// A proxy that does not wait for its clients gets time to end.
	time.Sleep(idleGraceStop)

	for i, c := range clients {
		fmt.Fprint(c, d.later)
		got, err := io.ReadAll(c)
		c.Close()

		// A frame's header may have the same byte.
		if n := bytes.Count(got, []byte("~")); n < queuedSize {
			t.Fatalf("client %d has %d of %d bytes: %v", i, n, queuedSize, err)
		}
	}

	if change != "reload" {
		must.Eventually(t, "the process ends", func() bool { return hasEnded(pid) })
	}
}

// hasEnded reports whether a process is gone, or a zombie.
func hasEnded(pid int) bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err != nil || bytes.Contains(stat, []byte(") Z"))
}

// sendQueued answers one request with queuedSize bytes.
func sendQueued(c net.Conn) {
	r := must.Get(http.ReadRequest(bufio.NewReader(c)))
	if r.Header.Get("Upgrade") != "" {
		fmt.Fprint(c, "HTTP/1.1 101 OK\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
	} else {
		fmt.Fprintf(c, "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n", queuedSize)
	}

	fmt.Fprint(c, strings.Repeat("~", queuedSize))
}

// awaitHalfClosed waits until n of the proxy's sockets are in the state FIN-WAIT-1.
func (f *fixture) awaitHalfClosed(n int) {
	port := netip.MustParseAddrPort(f.address).Port()
	socket := regexp.MustCompile(fmt.Sprintf(`:%04X \w+:\w+ 04 `, port))

	must.Eventually(f.t, "the proxy has closed its halves", func() bool {
		sockets := must.Get(os.ReadFile("/proc/net/tcp"))
		return len(socket.FindAll(sockets, -1)) >= n
	})
}

func TestDeliveryLastsWhileTheClientTakesBytes(t *testing.T) {
	for _, row := range []struct {
		name          string
		perByte, want time.Duration
		err           error
	}{
		{"slow", 50 * time.Second, 500 * time.Second, nil},
		{"stalled", time.Hour, time.Minute, os.ErrDeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			_, proxy := net.Pipe()
			start := time.Now()
			queued := func() int { return 10 - int(time.Since(start)/row.perByte) }

			_, err := awaitDelivery(proxy, queued, time.Minute)
			expect(t, row.name, err, row.err)
			expect(t, row.name, time.Since(start).Truncate(lastQueuePause), row.want)
		})
	}
}

func TestFullProxyEvictsLingeringConnections(t *testing.T) {
	t.Parallel() // it waits for the grace

	f := start(t, site(freePort(t), addressOf(backend(t, "a")))+block("proxy", "max_connections 1"))
	f.lingering.Add(maxSlotless)

	refused := f.dial()
	expect(t, "an upload", refused.send("CONNECT a:80 HTTP/1.1\r\nHost: a\r\nContent-Length: 999999\r\n\r\n"), "405 <nil>")
	go func() {
		for err := error(nil); err == nil; _, err = fmt.Fprint(refused, "x") {
			time.Sleep(100 * time.Millisecond)
		}
	}()
	must.Eventually(t, "it lingers", func() bool { return f.lingering.Load() > maxSlotless })

	expect(t, "a visitor", once(f.address, plainGet), "a")
	expect(t, "evicted", f.Status().Connections.Evicted, uint64(1))
	must.Within(t, lingerTime/2, "its socket is closed", func() bool { return f.lingering.Load() == maxSlotless })
}

// A usual close must cost no descriptor and no goroutine, although the kernel still has bytes to send.
func TestQueuedBytesLingerOnlyAfterAChange(t *testing.T) {
	l := new(Proxy).newClientListener(must.Get(net.Listen("tcp", "127.0.0.1:0")), &model.Config{}, model.Listener{})
	defer l.Close()

	socket := must.Get(net.Dial("tcp", l.Addr().String()))
	defer socket.Close()

	peer := must.Get(l.Listener.Accept())
	defer peer.Close()

	c := &clientConn{Conn: tcp.New(socket.(*net.TCPConn)), listener: l}
	must.Get(c.Write(make([]byte, 400<<10)))
	expect(t, "it lingers before the change", c.mustLinger(), false)

	l.Close()
	expect(t, "it lingers after the change", c.mustLinger(), true)
}
