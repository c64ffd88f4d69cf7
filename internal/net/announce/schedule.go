package announce

import (
	"cmp"
	"errors"
	"slices"
	"time"
)

// An announcement is a scheduled round of gratuitous ARP or neighbour advertisements.
type announcement struct {
	at     time.Time
	repeat int
	done   int  // messages already sent
	waits  int  // how often it has waited for a full queue
	extra  bool // only for addresses marked Extra
}

// maxQueueWaits is how many times a round of announcements waits 1 ms because the interface's send queue is full. After
// that, it drops the messages that don't fit.
const maxQueueWaits = 1000

// A RateLimit is the minimum gap between announcements, for switches and hosts that can handle only so many.
type RateLimit struct {
	ARP, NA    time.Duration // 0 means no limit
	Interfaces []string      // these share the limit; if empty, it applies to each other interface separately
}

func newSchedule(t *Timing, now time.Time) []announcement {
	plan := []announcement{{at: now, repeat: t.Repeat}}
	if t.Delay > 0 {
		plan = append(plan, announcement{at: now.Add(t.Delay), repeat: t.Repeat})
	}
	if t.Refresh > 0 {
		plan = append(plan, announcement{at: now.Add(t.Refresh), repeat: t.RefreshRepeat})
	}
	if t.Extra > 0 {
		plan = append(plan, announcement{at: now.Add(t.Extra), repeat: 1, extra: true})
	}

	return plan
}

// announce sends the gratuitous ARP and neighbour advertisements that are due, for all virtual routers. It returns when
// the caller must wake up: at the next announcement, or at the time passed as next, whichever is earlier.
func (k *Manager) announce(now, next time.Time) time.Time {
	k.mu.Lock()
	once := k.once
	k.once = nil
	k.mu.Unlock()

	for _, a := range once {
		_ = k.options.Kernel.Announce(a) // it only saves the neighbours a request
	}

	for _, h := range k.routers {
		if !h.owned || !k.isAlive(h, now) {
			continue // after a stall, first find out whether another host has taken over
		}
		if at := k.announceDue(h, now); !at.IsZero() && at.Before(next) {
			next = at
		}
	}

	return next
}

// reannounce schedules up to two rounds of gratuitous ARP or neighbour advertisements for a virtual router's addresses,
// after another VRRP router has claimed them.
func (r *router) reannounce(now time.Time) {
	if r.Timing.LowerRepeat == 0 {
		return
	}

	r.schedule = append(r.schedule, announcement{at: now, repeat: r.Timing.LowerRepeat})
	if r.Timing.LowerDelay > 0 {
		r.schedule = append(r.schedule, announcement{at: now.Add(r.Timing.LowerDelay), repeat: r.Timing.LowerRepeat})
	}
}

// announceDue sends the announcements that are due, and returns the time of the next one, or zero.
func (k *Manager) announceDue(h *router, now time.Time) (next time.Time) {
	var left []announcement
	refreshes := false
	for _, t := range h.schedule {
		if !t.at.After(now) && !k.announceNow(h, &t, now) {
			if !t.extra {
				continue
			}
			t.at = now.Add(h.Timing.Extra) // repeats for as long as we hold the addresses
			t.done = 0
			t.waits = 0
		}

		left = append(left, t)
		refreshes = refreshes || !t.extra
	}

	if refresh := h.Timing.Refresh; h.owned && refresh > 0 && !refreshes {
		left = append(left, announcement{at: now.Add(refresh), repeat: h.Timing.RefreshRepeat})
	}

	h.schedule = left
	for _, t := range left {
		if next.IsZero() || t.at.Before(next) {
			next = t.at
		}
	}

	return next
}

// announceNow sends one gratuitous ARP or neighbour advertisement for each address, and reports
// whether round t has more to send. It leaves the repeats to later calls, so that every address has
// its first message before any has its second, and no address change has to wait for a whole round.
func (k *Manager) announceNow(h *router, t *announcement, now time.Time) (more bool) {
	var failed error
	all := t.repeat * len(h.Addresses)
	for end := min(all, t.done+len(h.Addresses)); t.done < end; t.done++ {
		a := h.Addresses[t.done%len(h.Addresses)]
		if t.extra && !a.Extra {
			continue
		}

		if at := k.reserveSlot(&a, now); at.After(now) {
			t.at = at
			return true
		}

		err := k.options.Kernel.Announce(a)
		if errors.Is(err, errQueueFull) && t.waits < maxQueueWaits {
			t.at = now.Add(time.Millisecond)
			t.waits++
			return true
		}

		failed = cmp.Or(failed, err)
	}

	k.record(&h.announceFailure, h.Name, failed, now)
	return t.done < all
}

// reserveSlot returns the earliest time at which the rate limit lets us announce an address. If
// that is now, it records the announcement as sent.
func (k *Manager) reserveSlot(a *Address, now time.Time) time.Time {
	var limit RateLimit
	name := a.Device
	for _, p := range k.activeLimits {
		if len(p.Interfaces) == 0 {
			limit = p
		} else if slices.Contains(p.Interfaces, a.Device) {
			limit = p
			name = "group of " + p.Interfaces[0]
		}
	}

	gap := limit.ARP
	if a.Prefix.Addr().Is6() {
		gap = limit.NA
		name = name + " of IPv6"
	}

	if gap <= 0 {
		return now
	}

	if next := k.lastSent[name].Add(gap); next.After(now) {
		return next
	}

	k.lastSent[name] = now
	return now
}
