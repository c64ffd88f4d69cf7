package monitor

import (
	"maps"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// mostRings is the maximum number of services, servers and machines in the history. It limits their
// ring buffers to 64 MiB.
const mostRings = 16384

// A Subject names the service, real server or machine that a series of the history describes. With
// no field set, it stands for the total of all services.
type Subject struct {
	Service string `json:"service,omitempty"`
	Server  string `json:"server,omitempty"` // of that service
	Machine string `json:"machine,omitempty"`
}

// A history stores the last hour of figures for each Subject, in steps of 10 s. It counts steps by the monotonic clock,
// so setting the system time does not disturb it.
type history struct {
	mu    sync.Mutex // protects what follows
	began time.Time  // the time of step 0
	at    time.Time  // the time of the last step
	last  int        // the number of the last step
	rings map[Subject]*ring
	full  bool // the last step skipped subjects because of mostRings
}

func newHistory() *history { return &history{rings: map[Subject]*ring{}} }

// stepAt returns the number of the history's 10 s step that contains the given time. It rounds to
// whole seconds, because a tick may come slightly early.
func (h *history) stepAt(now time.Time) int { return int(now.Sub(h.began).Round(time.Second) / step) }

// due reports whether the history needs new figures, because another 10 s step has begun since the last call of record.
func (h *history) due(now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.began.IsZero() || h.stepAt(now) > h.last
}

// record stores the traffic and the machines' loads for the current 10 s step. If the history is
// full (mostRings), machines and services have priority over real servers.
func (h *history) record(now time.Time, view *View, loads []status.Load) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if h.began.IsZero() {
		h.began = now
	}

	n := h.stepAt(now)
	elapsed := now.Sub(h.at)
	maps.DeleteFunc(h.rings, func(_ Subject, r *ring) bool { return n-r.seen >= steps || h.full && r.seen < h.last })
	h.full = false

	all := h.ringOf(Subject{}, n)
	for _, l := range loads {
		if r := h.ringOf(Subject{Machine: l.Machine}, n); r != nil {
			r.put(n, point{l.CPU, l.Memory, l.Received, l.Sent})
		}
	}

	total := point{float64(view.Total.Active)} // sum the services' rates, because the total's counters fall when a service is removed
	for name, service := range view.Services {
		p := h.count(Subject{Service: name}, &service.Traffic, n, elapsed)
		for i := 1; i < len(p); i++ {
			total[i] += p[i]
		}
	}

	if all.counted && view.TrafficError == "" && !h.full {
		all.put(n, total)
	}

	all.counted = view.TrafficError == ""
	for name, service := range view.Services {
		for server, t := range service.Servers {
			h.count(Subject{Service: name, Server: server}, t, n, elapsed)
		}
	}

	h.at = now
	h.last = n
}

// count stores the traffic of a service or real server in the history's 10 s step number n, and
// returns the stored figures. A rate needs two consecutive readings of the counters, so the first
// reading stores nothing.
func (h *history) count(s Subject, t *Traffic, n int, elapsed time.Duration) point {
	r := h.ringOf(s, n)
	if r == nil {
		return point{}
	}

	known := r.counted
	p := r.rates(t, elapsed)

	if !known {
		return point{}
	}

	r.put(n, p)
	return p
}

// ringOf returns the ring buffer with the history of a service, real server or machine, advanced to
// the 10 s step number n. It creates the buffer if needed, and returns nil if the history has no
// room for another.
func (h *history) ringOf(s Subject, n int) *ring {
	r := h.rings[s]
	if r == nil {
		if len(h.rings) >= mostRings && (s.Server != "" || !h.dropServer()) {
			h.full = true
			return nil
		}
		r = &ring{seen: n}
		h.rings[s] = r
	}

	r.counted = r.counted && r.seen == h.last
	r.advance(n)
	return r
}

// dropServer deletes the history of an arbitrary real server, to make room for the history of a service or machine.
// It reports whether it deleted one.
func (h *history) dropServer() bool {
	if h.full { // this step has searched in vain before
		return false
	}

	for s := range h.rings {
		if s.Server != "" {
			delete(h.rings, s)
			return true
		}
	}

	return false
}
