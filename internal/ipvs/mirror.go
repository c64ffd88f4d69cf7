package ipvs

import (
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A Mirror gives Drover's own connection sync access to the connections of ip_vs. It reads them from the kernel's
// listing, and adds them through the kernel's backup daemon. It is not safe for concurrent use, except for Len.
type Mirror struct {
	connect func() (kernel, error)
	send    func([]lvs.SyncedConnection) error

	entries   map[flow]*entry
	pass      int
	timeouts  lvs.Timeouts
	directory *directory
	listedAt  time.Time
	count     atomic.Int64
	inlet     inlet
}

// An entry is what a Mirror remembers of a connection.
type entry struct {
	shared  lvs.SyncedConnection // as the peers have it
	peerEnd time.Time            // when it expires there
	ownEnd  time.Time            // and here
	pass    int                  // the last scan that found it
}

const (
	directoryLife = 5 * time.Second
	// slack covers the listing's rounding to seconds.
	slack = 2 * time.Second
)

// NewMirror returns a Mirror for the network namespace of the threads that call it.
func NewMirror() *Mirror {
	m := &Mirror{
		connect:  func() (kernel, error) { return dial() },
		entries:  map[flow]*entry{},
		timeouts: lvs.DefaultTimeouts,
	}

	m.send = m.inlet.send
	return m
}

// Len returns the number of connections and templates at the last scan.
func (m *Mirror) Len() int { return int(m.count.Load()) }

// Close stops the backup daemon if the Mirror has started it.
func (m *Mirror) Close() error { return m.inlet.close() }

// Changes calls f for each connection that is new, has changed, or is in use and would soon expire on the peers.
func (m *Mirror) Changes(f func(lvs.SyncedConnection)) error { return m.scan(false, f) }

// Page calls f for every connection. The kernel's listing can't be resumed, so there is only one page.
func (m *Mirror) Page(_ int, f func(lvs.SyncedConnection)) (int, error) { return 0, m.scan(true, f) }

func (m *Mirror) scan(all bool, f func(lvs.SyncedConnection)) error {
	k, err := m.connect()
	if err != nil {
		return err
	}
	defer k.close() //nolint:errcheck // only read

	if m.timeouts, err = k.timeouts(); err != nil {
		return err
	}

	m.pass++

	var due []lvs.Connection
	var count int64
	err = k.connections(func(c lvs.Connection) bool {
		count++
		if m.see(&c, time.Now()) || all && isWorthSharing(&c) {
			due = append(due, c)
		}
		return true
	})
	if err != nil {
		return err
	}

	m.count.Store(count)
	for id, e := range m.entries {
		if e.pass < m.pass-1 { // the kernel adds an adopted connection a moment later
			delete(m.entries, id)
		}
	}

	return m.share(k, due, f)
}

// isWorthSharing leaves out half-open connections, so that a SYN flood does not reach the peers.
func isWorthSharing(c *lvs.Connection) bool {
	if c.Protocol == lvs.SCTP && !c.Template {
		return lvs.SCTPSynced(c.State)
	}
	halfOpen := c.State == lvs.StateSynRecv || c.State == lvs.StateSynSent || c.State == lvs.StateNone
	return c.Template || c.Protocol != lvs.TCP || !halfOpen
}

// see records a connection, and reports whether the peers need an update on it.
func (m *Mirror) see(c *lvs.Connection, now time.Time) bool {
	e := m.entries[flowOf(c)]
	if e == nil {
		return isWorthSharing(c)
	}

	e.ownEnd = now.Add(c.Expires)
	e.pass = m.pass
	stateChanged := c.Protocol != lvs.UDP && !c.Template && e.shared.State != c.State
	changed := e.shared.Destination != c.Destination || stateChanged

	return changed || e.ownEnd.Sub(e.peerEnd) > max(c.Expires/4, slack)
}

// share reports connections with their forwarding method and mark. It skips those whose server is deleted.
func (m *Mirror) share(k kernel, due []lvs.Connection, f func(lvs.SyncedConnection)) error {
	fresh := false
	for i := range due {
		c := &due[i]
		var s *lvs.ServiceState
		if m.directory != nil {
			s = m.directory.resolve(c)
		}

		if age := time.Since(m.listedAt); !fresh && (age > directoryLife || s == nil && age > time.Second) {
			services, err := k.services()
			if err != nil {
				return err
			}

			m.directory = directoryOf(services)
			m.listedAt = time.Now()
			fresh = true
			s = m.directory.resolve(c)
		}

		if s == nil {
			continue
		}

		shared := lvs.SyncedConnection{
			Protocol:    c.Protocol,
			Client:      c.Client,
			Virtual:     c.Virtual,
			Destination: c.Destination,
			Mark:        s.Mark,
			Forwarding:  c.Forwarding,
			State:       c.State,
			Timeout:     max(c.Expires, time.Second),
			Template:    c.Template,
			Inactive:    !c.Active,
			NoOutput:    c.Forwarding != lvs.Masquerade,
		}

		m.remember(shared)
		f(shared)
	}

	return nil
}

func (m *Mirror) remember(c lvs.SyncedConnection) {
	end := time.Now().Add(c.Timeout)
	m.entries[flow{c.Protocol, c.Client, c.Virtual}] = &entry{shared: c, peerEnd: end, ownEnd: end, pass: m.pass}
}

// Adopt passes the connections of other directors to the kernel, and returns how many. It skips a copy
// whose last packet is older than the local entry's last packet. The kernel binds a connection to its
// server when the server appears.
func (m *Mirror) Adopt(connections []lvs.SyncedConnection) (int, error) {
	var news []lvs.SyncedConnection
	for _, c := range connections {
		e := m.entries[flow{c.Protocol, c.Client, c.Virtual}]
		if e == nil || m.isNewer(&c, e) {
			news = append(news, c)
		}
	}

	if len(news) == 0 {
		return 0, nil
	}

	if err := m.send(news); err != nil {
		return 0, err
	}

	for _, c := range news {
		m.remember(c)
	}

	return len(news), nil
}

// isNewer reports whether a peer's copy has seen a later packet than the entry here. In doubt, a change of state or
// server counts as later.
func (m *Mirror) isNewer(c *lvs.SyncedConnection, e *entry) bool {
	gain := c.Timeout - time.Until(e.ownEnd)
	if c.Protocol != lvs.UDP && !c.Template {
		gain -= m.timeoutOf(c.Protocol, c.State) - m.timeoutOf(c.Protocol, e.shared.State)
	}
	if c.State != e.shared.State || c.Destination != e.shared.Destination {
		return gain > -slack
	}

	return gain > 0
}

func (m *Mirror) timeoutOf(p lvs.Protocol, s lvs.State) time.Duration {
	switch {
	case p == lvs.SCTP:
		return lvs.SCTPTimeout(s)
	case s == lvs.StateEstablished:
		return m.timeouts.TCP
	case s == lvs.StateFinWait:
		return m.timeouts.TCPFin
	case int(s) < lvs.TCPStates:
		return lvs.DefaultTCPTimeouts[s]
	}

	return 0
}
