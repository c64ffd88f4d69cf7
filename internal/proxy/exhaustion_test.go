package proxy

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	h2 "golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/drover-lvs/drover/test/engine"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// An exhaustion is what each of two connections does to a proxy of their own.
type exhaustion struct {
	name     string
	send     func(*flooder)
	end      string // the event that must come, as flooder.next calls it
	requests int64  // of a connection that may reach the server; 0 for none
	memory   int    // MB; 0 for usualMemory
	http1    bool
	timeouts bool // they are 1 s, because the row waits for one
	unread   bool // the client reads only once the proxy has given up its requests
	ownOnly  bool // net/http goes on as long as the client does
}

const (
	usualMemory = 64              // MB; an idle proxy has about 23
	cpuCap      = 6 * time.Second // the rows need 1.6 s at most
)

func TestSlowExhaustion(t *testing.T) {
	tier.Slow(t)

	for _, row := range exhaustions {
		if !row.ownOnly || !engine.IsStandard() {
			t.Run(row.name, func(t *testing.T) {
				t.Parallel()
				row.run(t)
			})
		}
	}
}

func (e exhaustion) run(t *testing.T) {
	var reached, running atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/visitor" {
			fmt.Fprint(w, "a")
			return
		}

		running.Add(1)
		defer running.Add(-1)

		reached.Add(1)
		_, err := io.Copy(io.Discard, r.Body)
		for part := make([]byte, 16<<10); r.URL.Path == "/endless" && err == nil; {
			_, err = w.Write(part)
		}

		if r.URL.Path == "/wait" {
			<-r.Context().Done()
		}
	}))
	t.Cleanup(server.Close)

	timeout := map[bool]string{false: " 60\n", true: " 1\n"}[e.timeouts]
	f := start(t, site(freePort(t)+"\nclient_read_timeout"+timeout+"client_write_timeout"+timeout, addressOf(server))+"proxy {\nheader_timeout"+timeout+"}\n")
	pid := f.upgrade() // so that it has a process to itself

	<-f.ended

	var clients sync.WaitGroup
	flooders := []*flooder{newFlooder(t, f.address, e.http1), newFlooder(t, f.address, e.http1)}
	for _, c := range flooders {
		clients.Go(func() {
			e.send(c)
			_ = c.out.Flush()
		})
	}

	const visitor = "GET /visitor HTTP/1.1\r\nHost: x\r\n\r\n"
	expect(t, "a visitor meanwhile", once(f.address, visitor), "a")
	if e.unread && !engine.IsStandard() {
		must.Eventually(t, "the requests are given up", func() bool { return reached.Load() >= 2*e.requests && running.Load() == 0 })
	}

	clients.Wait()
	for _, c := range flooders {
		if seen, ok := c.await(e.end); !ok && !engine.IsStandard() {
			t.Errorf("got %q, want %q", seen, e.end)
		}
	}

	expect(t, "a visitor afterwards", once(f.address, visitor), "a")

	memory, cpu := usageOf(pid)
	t.Logf("%d MB, %v of CPU, %d requests", memory, cpu, reached.Load())
	if limit := cmp.Or(e.memory, usualMemory); memory > limit || cpu > cpuCap {
		t.Errorf("that is above %d MB or %v", limit, cpuCap)
	}
	if reached.Load() > 2*e.requests && !engine.IsStandard() {
		t.Errorf("that is above %d requests", 2*e.requests)
	}
}

// usageOf returns a process's peak memory in MB, and its CPU time.
func usageOf(pid int) (memory int, cpu time.Duration) {
	_, peak, _ := strings.Cut(string(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)))), "VmHWM:")
	_, stat, _ := strings.Cut(string(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)))), ") ")
	var user, system time.Duration // in ticks
	must.Get(fmt.Sscan(peak, &memory))
	must.Get(fmt.Sscan(strings.Join(strings.Fields(stat)[11:13], " "), &user, &system))
	return memory >> 10, (user + system) * 10 * time.Millisecond
}

// A flooder sends without reading. It ignores failed writes: the end tells.
type flooder struct {
	*conn
	*h2.Framer // nil for HTTP/1
	out        *bufio.Writer
	id         uint32 // of the latest stream
}

func newFlooder(t *testing.T, address string, http1 bool) *flooder {
	c := &flooder{conn: must.Get(dial(address))}
	t.Cleanup(func() { c.Close() })

	c.out = bufio.NewWriter(c.Conn)
	if engine.IsStandard() { // whose ends differ, and may never come
		must.NoError(t, c.SetDeadline(time.Now().Add(1200*time.Millisecond)))
	}

	if !http1 {
		c.Framer = h2.NewFramer(c.out, c.in)
		c.AllowIllegalWrites = true
		c.ReadMetaHeaders = hpack.NewDecoder(4<<10, nil)
		c.text(h2.ClientPreface)
		c.frame(h2.FrameSettings, 0, 0, "")
	}

	return c
}

func (c *flooder) text(s string) { _, _ = c.out.WriteString(s) }

func (c *flooder) frame(kind h2.FrameType, flags h2.Flags, id uint32, payload string) {
	_ = c.WriteRawFrame(kind, flags, id, []byte(payload))
}

// open begins the next stream. More is in HPACK.
func (c *flooder) open(flags h2.Flags, method, path, more string) {
	c.id = (c.id + 1) | 1
	c.frame(h2.FrameHeaders, flags, c.id, literal(":method", method)+literal(":scheme", "http")+literal(":authority", "x")+literal(":path", path)+more)
}

// literal returns a field in HPACK that needs no table.
func literal(name, value string) string {
	var b strings.Builder
	_ = hpack.NewEncoder(&b).WriteField(hpack.HeaderField{Name: name, Value: value, Sensitive: true})
	return b.String()
}

// await reads until an event has come, and after a GOAWAY until the connection has ended. It
// returns the kinds of events.
func (c *flooder) await(want string) (seen []string, ok bool) {
	events := map[string]bool{}
	for !events["closed"] && !events["timeout"] && (!events[want] || strings.HasPrefix(want, "GOAWAY")) {
		events[c.next()] = true
	}
	return slices.Sorted(maps.Keys(events)), events[want] && !events["timeout"]
}

// next returns a status, "GOAWAY CODE", "RST CODE", another frame's type, "closed" or "timeout".
func (c *flooder) next() string {
	var err error
	if c.Framer == nil {
		var r *http.Response
		r, err = http.ReadResponse(c.in, nil)
		if err == nil {
			_, _ = io.Copy(io.Discard, r.Body) // the next read fails too
			return fmt.Sprint(r.StatusCode)
		}
	} else {
		var frame h2.Frame
		switch frame, err = c.ReadFrame(); f := frame.(type) {
		case nil:
		case *h2.MetaHeadersFrame:
			return f.PseudoValue("status")
		case *h2.GoAwayFrame:
			return "GOAWAY " + f.ErrCode.String()
		case *h2.RSTStreamFrame:
			return "RST " + f.ErrCode.String()
		default:
			return f.Header().Type.String()
		}
	}

	return map[bool]string{false: "closed", true: "timeout"}[os.IsTimeout(err)]
}
