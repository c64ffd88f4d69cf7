package migrate

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
)

const (
	maxPasses  = 8
	settleTime = 50 * time.Millisecond // ip_vs takes connections in the background
	// An entry with less time left may expire between two listings, so it is copied but not waited for.
	shortLife = 2 * time.Second
)

// A flow identifies an entry of a connection table.
type flow struct {
	protocol        lvs.Protocol
	client, virtual netip.AddrPort
}

func flowOf(c *lvs.Connection) flow { return flow{c.Protocol, c.Client, c.Virtual} }

func byFlow(t Table) (map[flow]lvs.Connection, error) {
	all, err := t.Connections()
	found := make(map[flow]lvs.Connection, len(all))
	for i := range all {
		found[flowOf(&all[i])] = all[i]
	}
	return found, err
}

func isHalfOpen(c *lvs.Connection) bool {
	if c.Protocol == lvs.SCTP {
		return !c.Template && lvs.SCTPOpening(c.State)
	}
	return c.Protocol == lvs.TCP &&
		!c.Template &&
		slices.Contains([]lvs.State{lvs.StateNone, lvs.StateSynSent, lvs.StateSynRecv, lvs.StateSynAck}, c.State)
}

// isClosing reports whether a TCP connection has had a FIN or a RST, or an SCTP association a SHUTDOWN or an ABORT. It
// may still carry data in one direction.
func isClosing(c *lvs.Connection) bool {
	return c.Protocol != lvs.UDP && !c.Template && !isHalfOpen(c) && c.State != lvs.StateEstablished
}

// isActive reports whether an entry counts in its server's ActiveConn.
func isActive(c *lvs.Connection) bool {
	if c.Template || c.Protocol == lvs.UDP {
		return false
	}
	return c.State == lvs.StateEstablished || c.Protocol == lvs.TCP && isHalfOpen(c)
}

// A carrier copies connections and templates from one data path to the other. Unlike connection sync, it also copies
// half-open connections, and checks that each entry has arrived.
type carrier struct {
	host     Host
	from, to Table
	kind     active.Kind // of to
	services *index
	// seen has the entries of all listings of to. One listing of ip_vs skips some while others come and go.
	seen map[flow]lvs.Connection
}

// ahead copies the entries that match, before the other data path gets new connections. If that one has had no packets
// yet (idle), whatever it has is out of date, and is overwritten.
func (c *carrier) ahead(match func(*lvs.Connection) bool, idle bool) error {
	var all []lvs.Connection
	var err error
	if idle {
		all, err = c.from.Connections()
	} else {
		all, _, err = c.missing()
	}
	if err != nil {
		return err
	}

	return c.send(slices.DeleteFunc(all, func(e lvs.Connection) bool { return !match(&e) }), 0)
}

// rest copies until nothing is missing, and counts the entries. The old data path must get no new connections any more.
func (c *carrier) rest(r *Result) error {
	c.seen = nil // an entry that was copied ahead may have expired

	for pass := 0; ; pass++ {
		missing, count, err := c.missing()
		if err != nil {
			return err
		}

		if pass > 0 {
			missing = slices.DeleteFunc(missing, func(e lvs.Connection) bool {
				return e.Expires < shortLife && !e.Template
			})
		}

		if len(missing) == 0 {
			r.Connections = count.Connections
			r.Templates = count.Templates
			return nil
		}

		if pass == maxPasses {
			return fmt.Errorf("%s does not take %d of the connections, such as %s to %s",
				c.kind.Name(), len(missing), missing[0].Client, missing[0].Virtual)
		}

		if err := c.send(missing, pass); err != nil {
			return err
		}
	}
}

// missing returns the entries that the new data path lacks or has in an older state, and counts all
// that belong there. An entry whose server is deleted does not.
func (c *carrier) missing() (missing []lvs.Connection, count Result, err error) {
	all, err := c.from.Connections()
	if err != nil {
		return nil, count, err
	}

	there, err := byFlow(c.to)
	if err != nil {
		return nil, count, err
	}

	if c.seen == nil {
		c.seen = there
	} else {
		maps.Copy(c.seen, there)
	}

	for i := range all {
		e := &all[i]
		if s, _ := c.services.find(e); s == nil {
			continue
		}

		if e.Template {
			count.Templates++
		} else {
			count.Connections++
		}

		if other, found := c.seen[flowOf(e)]; !found || c.isNewer(e, &other) {
			missing = append(missing, *e)
		}
	}

	return missing, count, nil
}

// isNewer reports whether an entry must replace the one of its flow in the new data path. BPF gets the packets of each
// connection that it knows, so only ip_vs can have an entry from an earlier use of the client's port.
func (c *carrier) isNewer(e, there *lvs.Connection) bool {
	if e.Protocol == lvs.UDP || e.Template || isClosing(e) {
		return false
	}
	if c.kind == active.IPVS && (there.Destination != e.Destination || isClosing(there)) {
		return true
	}

	return there.Destination == e.Destination && isHalfOpen(there) && !isHalfOpen(e)
}

func (c *carrier) send(entries []lvs.Connection, pass int) error {
	var all []lvs.SyncedConnection
	for i := range entries {
		e := &entries[i]
		s, d := c.services.find(e)
		if s == nil {
			continue
		}

		synced := lvs.SyncedConnection{
			Protocol:    e.Protocol,
			Client:      e.Client,
			Virtual:     e.Virtual,
			Destination: e.Destination,
			Mark:        s.Mark,
			Forwarding:  d.Forwarding,
			State:       e.State,
			Timeout:     e.Expires.Truncate(time.Second) + time.Second,
			Template:    e.Template,
			Inactive:    !isActive(e),
			NoOutput:    d.Forwarding != lvs.Masquerade,
		}

		if e.Template { // its open connections don't keep it alive there
			synced.Timeout = max(synced.Timeout, s.Timeout)
		}

		all = append(all, synced)
	}

	if len(all) == 0 {
		return nil
	}

	if err := c.host.Adopt(c.kind, all); err != nil {
		return fmt.Errorf("copy the connections to %s: %w", c.kind.Name(), err)
	}

	if c.kind == active.BPF {
		return nil
	}

	return c.host.Sleep(context.Background(), settleTime<<pass)
}
