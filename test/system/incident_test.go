package system

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/tier"
)

// A pager is a web hook on the lab's router.
type pager struct {
	t        *testing.T
	mu       sync.Mutex // protects messages
	messages []string
}

const pagerAddress = "192.0.2.254:9099"

func newPager(c *fleet) *pager {
	p := &pager{t: c.t}

	var listener net.Listener
	c.must(c.Do("router", func() (err error) {
		listener, err = net.Listen("tcp", pagerAddress)
		return err
	}))

	server := &http.Server{Handler: p, ReadHeaderTimeout: limit}
	go server.Serve(listener) //nolint:errcheck // it ends with Close
	c.t.Cleanup(func() { server.Close() })

	return p
}

func (p *pager) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var e status.Event
	if err := json.NewDecoder(r.Body).Decode(&e); err != nil || e.Incident == nil {
		p.t.Errorf("the hook has got %+v, which is no incident: %v", e, err)
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.messages = append(p.messages, fmt.Sprint(e.State, " ", e.Problem.Code))
}

// has waits until the pager has got exactly these messages, in any order.
func (p *pager) has(want ...string) {
	p.t.Helper()

	slices.Sort(want)
	eventually(p.t, 2*time.Minute, func() string {
		p.mu.Lock()
		defer p.mu.Unlock()

		if got := slices.Sorted(slices.Values(p.messages)); !slices.Equal(got, want) {
			return fmt.Sprintf("the messages are %q, want %q", got, want)
		}
		return ""
	})
}

// TestSlowIncidentsOfAPair: two directors send each message once, and both send when they lose each other.
func TestSlowIncidentsOfAPair(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	c := newFleet(t)
	pager := newPager(c)
	text := c.run("director1", "cat "+c.file)
	c.write(c.file, strings.Replace(text, "drover {", "drover {\n alerts incidents\n webhook generic http://"+pagerAddress, 1))
	c.run("director1", "drover reload")
	c.run("director2", "drover reload")
	c.prints("director1", "drover status --json", `(?s)"directors": \[.*"state": "answers"`)

	c.run("director1", "drover server disable 192.0.2.11")
	c.run("director1", "drover server disable 192.0.2.12")
	pager.has("OPENED service_empty")
	for _, node := range []string{"director1", "director2"} {
		c.prints(node, "drover status --json", `"told": \[`)
	}

	c.run("director1", "drover server enable 192.0.2.11")
	c.run("director1", "drover server enable 192.0.2.12")
	pager.has("OPENED service_empty", "RESOLVED service_empty")

	c.run("director2", "nft add table ip t; add chain ip t c { type filter hook input priority 0; }; add rule ip t c ip saddr 192.0.2.1 ip daddr 192.0.2.2 meta l4proto tcp drop")
	pager.has("OPENED service_empty", "RESOLVED service_empty", "OPENED director_silent", "OPENED director_silent")
}
