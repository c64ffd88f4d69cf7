package proxy

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/proxy/static"
	"github.com/drover-lvs/drover/test/engine"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

func TestLingeringEnds(t *testing.T) {
	for pause, want := range map[time.Duration]time.Duration{4 * time.Second: 30 * time.Second, time.Minute: 5 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			client, proxy := net.Pipe()
			go func() {
				for err := error(nil); err == nil; _, err = client.Write([]byte("x")) {
					time.Sleep(pause)
				}
			}()

			start := time.Now()
			awaitSilence(proxy)
			proxy.Close()
			expect(t, fmt.Sprint("pauses of ", pause), time.Since(start), want)
			time.Sleep(pause)
		})
	}
}

func TestEarlyAnswerOutlivesTheUpload(t *testing.T) {
	const size = 32 << 20 // more than the sockets hold
	listen := freePort(t)
	f := start(t, site(listen+" accept_proxy 127.0.0.1\nmax_body 1M", addressOf(backend(t, "a"))))

	c := must.Get(dial(listen))
	defer c.Close()

	fmt.Fprintf(c, "PROXY TCP4 203.0.113.7 192.0.2.1 4000 80\r\nPOST / HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n", size)
	for part, sent := make([]byte, 1<<20), 0; sent < size; sent += len(part) {
		must.Get(c.Write(part))
	}

	expect(t, "response", c.send(""), "413 <nil>")
	must.Eventually(t, "it lingers", func() bool { return f.lingering.Load() > 0 })
	c.Close()
	must.Eventually(t, "it has ended", func() bool { return f.lingering.Load() == 0 })
}

// A countedReader is an endless body.
type countedReader struct{ atomic.Int64 }

func (r *countedReader) Read(p []byte) (int, error) {
	r.Add(int64(len(p)))
	return len(p), nil
}

// The sizes take the three ways: a plain read, one sendfile, and many.
func TestFilesAndRanges(t *testing.T) {
	folder := t.TempDir()
	listen := freePort(t)
	start(t, "site * {\nlisten "+listen+"\nfiles "+folder+"\n}\n")

	c := must.Get(dial(listen))
	defer c.Close()

	for _, size := range []int{0, 10, static.Small - 1, static.Small, 5 << 20} {
		content := make([]byte, size)
		rand.Read(content)
		must.NoError(t, os.WriteFile(filepath.Join(folder, "a"), content, 0o600))

		ask := func(method, header string) (*http.Response, []byte) {
			fmt.Fprint(c, method, " /a HTTP/1.1\r\nHost: x\r\n", header, "\r\n")
			r := must.Get(http.ReadResponse(c.in, &http.Request{Method: method}))
			return r, must.Get(io.ReadAll(r.Body))
		}

		whole, body := ask("GET", "")
		expect(t, fmt.Sprint(size, " bytes"), bytes.Equal(body, content), true)
		head, _ := ask("HEAD", "")
		expect(t, "HEAD", head.ContentLength, int64(size))

		unchanged, _ := ask("GET", "If-Modified-Since: "+whole.Header.Get("Last-Modified")+"\r\n")
		expect(t, "a condition", unchanged.StatusCode, http.StatusNotModified)
		if size > 0 {
			part, body := ask("GET", "Range: bytes=3-\r\nIf-Range: "+whole.Header.Get("Etag")+"\r\n")
			expect(t, "a range", part.StatusCode == http.StatusPartialContent && bytes.Equal(body, content[3:]), true)
		}
	}
}

// Go's client sends two window updates for each 4 KiB that it reads.
func TestSmallReadsAreNoFlood(t *testing.T) {
	folder := t.TempDir()
	listen := freePort(t)
	must.NoError(t, os.WriteFile(filepath.Join(folder, "a"), make([]byte, 30<<20), 0o600))
	start(t, "site * {\nlisten "+listen+"\nfiles "+folder+"\n}\n")

	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()

	r := must.Get(transport.RoundTrip(must.Get(http.NewRequest("GET", "http://"+listen+"/a", nil))))
	defer r.Body.Close()

	_, err := io.CopyBuffer(struct{ io.Writer }{io.Discard}, r.Body, make([]byte, 4<<10))
	expect(t, "the download's error", err, nil)
}

func TestStalledUploadHoldsUpNoOther(t *testing.T) {
	arrived, end := make(chan bool), make(chan bool)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/busy" {
			arrived <- true
			<-end
		} else {
			_, _ = io.Copy(io.Discard, r.Body)
		}
	}))
	defer server.Close()
	defer close(end)

	f := start(t, site(freePort(t), addressOf(server)))
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)

	client := &http.Client{Transport: transport, Timeout: 30 * time.Second}
	stalled := new(countedReader)

	// With net/http, eight uploads use up the connection's window.
	uploads := 12
	if engine.IsStandard() {
		uploads = 7
	}

	for range uploads {
		r := must.Get(http.NewRequestWithContext(t.Context(), "POST", "http://"+f.address+"/busy", stalled))
		go func() { _, _ = transport.RoundTrip(r) }() // has no timeout
		<-arrived
	}

	for before := int64(-1); before != stalled.Load(); { // until those uploads stand still
		before = stalled.Load()
		must.Get(client.Post("http://"+f.address, "", bytes.NewReader(make([]byte, 2<<20)))).Body.Close()
	}
}

// twoWorkers starts an application that has one connection in each of two workers, as gunicorn
// does. It answers /file with the file, and all else with the size of the request's body.
func twoWorkers(t *testing.T, file string, served *atomic.Int64) string {
	l := must.Get(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { l.Close() })

	for range 2 {
		go func() {
			for c, err := l.Accept(); err == nil; c, err = l.Accept() {
				_ = c.(*net.TCPConn).SetWriteBuffer(32 << 10)
				if r, err := http.ReadRequest(bufio.NewReader(c)); err == nil {
					size, _ := io.Copy(io.Discard, r.Body)
					body := fmt.Sprint(size)
					if r.URL.Path == "/file" {
						body = file
					}

					fmt.Fprintf(c, "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s",
						len(body), body)
					served.Add(1)
				}

				c.Close()
			}
		}()
	}

	return l.Addr().String()
}

// dialFromAfar connects with the segments and buffers of a distant client. Those of the loopback
// interface hold megabytes.
func dialFromAfar(t *testing.T, address string) *conn {
	dialer := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) {
			must.NoError(t, unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_MAXSEG, 1400))
			must.NoError(t, unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF, 8<<10))
		})
	}}

	c := must.Get(dialer.Dial("tcp", address))
	t.Cleanup(func() { c.Close() })

	must.NoError(t, c.SetDeadline(time.Now().Add(5*time.Minute)))
	return &conn{Conn: c, in: bufio.NewReader(c)}
}

// The clients stand still until the page has come, so it can't have waited for any of them.
func TestSlowTransfersDelayNoPage(t *testing.T) {
	tier.Slow(t)

	const clients, limit = 1000, 256 << 10 // kB
	file := strings.Repeat("0123456789", 60_000)
	half := strings.Repeat("x", 150_000)
	var served atomic.Int64
	f := start(t, site(freePort(t)+"\nbuffer_requests\ntimeout 10m", twoWorkers(t, file, &served)))
	pid := f.upgrade() // so that it has a process to itself

	<-f.ended
	var uploads, downloads []*conn
	for i := range int64(clients) {
		up := dialFromAfar(t, f.address)
		down := dialFromAfar(t, f.address)
		uploads = append(uploads, up)
		downloads = append(downloads, down)
		fmt.Fprintf(up, "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s", 2*len(half), half)
		fmt.Fprint(down, "GET /file HTTP/1.1\r\nHost: x\r\n\r\n")
		if i%100 == 99 {
			must.Eventually(t, "the workers have sent the files", func() bool { return served.Load() == i+1+i/100 })
			expect(t, "a page", once(f.address, plainGet), "0")
		}
	}

	for i := range clients {
		expect(t, "an upload", uploads[i].send(half), fmt.Sprint(2*len(half)))
		expect(t, "a download is whole", downloads[i].send("") == file, true)
	}

	_, line, _ := strings.Cut(string(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)))), "VmHWM:")
	var peak int
	must.Get(fmt.Sscan(line, &peak))
	t.Logf("%d kB at most", peak)
	if peak > limit {
		t.Errorf("that is above %d kB", limit)
	}
}
