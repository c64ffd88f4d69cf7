package failover

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// delays implements interface_up_down_delays: an interface must stay down or up for a while before
// the change takes effect.
type delays struct {
	all   []vrrpconf.InterfaceDelay
	links map[string]linkState
}

// A linkState is an interface's state as the virtual routers see it, after
// interface_up_down_delays. While a change is being delayed, the field "since" holds when it
// happened; otherwise it is zero.
type linkState struct {
	link  vrrp.Link
	since time.Time
}

// debounce applies interface_up_down_delays to an interface's real state, and returns the state
// that the virtual routers should see. While a change is being delayed, it also returns when the
// delay ends.
func (d *delays) debounce(name string, link vrrp.Link, now time.Time) (effective vrrp.Link, until time.Time) {
	i := slices.IndexFunc(d.all, func(x vrrpconf.InterfaceDelay) bool { return x.Name == name })
	previous, known := d.links[name]

	// An interface that was deleted or created again gets no delay.
	sameDevice := known && previous.link.Index == link.Index && link.Reason != vrrp.LinkGone
	if i >= 0 && sameDevice && previous.link.Up != link.Up {
		delay := d.all[i].Down
		if link.Up {
			delay = d.all[i].Up
		}

		if previous.since.IsZero() {
			previous.since = now
		}

		if now.Sub(previous.since) < delay {
			d.links[name] = previous
			return previous.link, previous.since.Add(delay)
		}
	}

	if d.links == nil {
		d.links = map[string]linkState{}
	}
	d.links[name] = linkState{link: link}
	return link, time.Time{}
}
