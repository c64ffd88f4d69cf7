package machines

import (
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/trust"
)

// kindMachine is the kind of the events about an agent or a peer director. Their state is ANSWERS,
// SILENT or REFUSED when the contact changes, and LEAVING or SERVING when a drain that an agent
// asked for begins or ends.
const kindMachine status.Kind = "machine"

// silentAfter is how long after its last response a machine counts as silent. The delay covers a quick restart or a
// reload.
const silentAfter = 3 * time.Second

// A contact tracks whether an agent or a peer director answers our requests.
type contact struct {
	status.Contact
	role    trust.Role
	address netip.Addr
}

func newContact(role trust.Role, address netip.Addr) contact {
	return contact{status.Contact{State: status.Asking, Since: time.Now()}, role, address}
}

func (c *contact) at() netip.Addr { return c.address }

// note records the outcome (err) of a request to an agent or a peer director, sent at the given
// time. It returns an event if the machine has become silent, is refused, or answers after a
// failure.
func (c *contact) note(asked time.Time, err error) []status.Event {
	was := c.State
	e := status.Event{Kind: kindMachine, Level: slog.LevelWarn}
	switch {
	case err == nil:
		c.State = status.Answers
		c.LastSeen = asked
		e.State = "ANSWERS"
		e.Message = "answers"
		e.Level = slog.LevelInfo
	case errors.Is(err, trust.ErrOtherKey) || errors.Is(err, trust.ErrAnswer):
		c.State = status.Refused
		e.State = "REFUSED"
		e.Message = "is refused"
	case c.LastSeen.IsZero():
		c.State = status.Unheard
	case time.Since(c.LastSeen) < silentAfter:
		return nil
	default:
		c.State = status.Silent
		e.State = "SILENT"
		e.Message = "is silent"
	}

	c.Error = ""
	if err != nil {
		c.Error = err.Error()
	}

	if c.State == was {
		return nil
	}

	c.Since = asked
	if c.State == status.Unheard || was == status.Asking && err == nil {
		return nil
	}

	e.Message = fmt.Sprintf("The %s at %s %s", c.role, c.address, e.Message)
	e.Reason = c.Error
	return []status.Event{e}
}

// change calls f with p.mu held. It then unlocks, and publishes the events that f returned.
func (p *Part) change(f func() []status.Event) {
	p.mu.Lock()
	events := f()
	p.mu.Unlock()
	for _, e := range events {
		p.host.Emit(e)
	}
}
