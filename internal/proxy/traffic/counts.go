package traffic

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/forward"
)

// Classes names the classes of status codes. 499 is a request whose client left before the response began.
var Classes = [...]string{"1xx", "2xx", "3xx", "4xx", "5xx", "499"}

const class5xx, classLeft = 4, 5

func classOf(status int) int {
	if status == forward.StatusClientLeft {
		return classLeft
	}
	return min(max(status/100-1, 0), class5xx)
}

// bounds are the upper bounds of the latency buckets: six in each decade, from 0.1 ms to 70 s. One
// more bucket takes the rest.
var bounds = func() (b [36]time.Duration) {
	unit := 10 * time.Microsecond
	for i := range b {
		b[i] = unit * [...]time.Duration{10, 15, 20, 30, 50, 70}[i%6]
		if i%6 == 5 {
			unit *= 10
		}
	}

	return b
}()

// A sample is what the statistics keep of one request.
type sample struct {
	at, latency   time.Duration // at is when the request ended, since the Meter's start
	class, bucket int
	in, out       int64
	unanswered    bool // a server accepted it, and the client got the proxy's 502 or 504, or an error page for that
	masked        bool // it failed with a 5xx, and the client got another status
	cut           bool // its response broke off
}

func sampleOf(r *forward.Record, started time.Time) sample {
	// A long download or a WebSocket is no slow answer, so the time of a server's first byte counts if there is one.
	s := sample{
		at:      max(r.Start.Sub(started)+r.Total, 0),
		latency: r.FirstByte,
		class:   classOf(r.Status),
		in:      r.BytesIn,
		out:     r.BytesOut,
		cut:     r.Cut,
	}

	s.masked = r.Masked && s.class != class5xx && s.class != classLeft
	s.unanswered = (s.class == class5xx || s.masked) && r.Err != nil && r.Connect > 0

	if s.latency == 0 {
		s.latency = r.Total
	}

	s.bucket, _ = slices.BinarySearch(bounds[:], s.latency)
	return s
}

// counts sums up requests. Short periods use 32 bits, to keep a site small.
type counts[N uint32 | uint64] struct {
	classes [len(Classes)]N
	buckets [len(bounds) + 1]N
	in, out int64

	unanswered, masked, cut N
}

func (c *counts[N]) add(s *sample) {
	c.classes[s.class]++
	c.buckets[s.bucket]++
	c.in += s.in
	c.out += s.out

	if s.unanswered {
		c.unanswered++
	}
	if s.masked {
		c.masked++
	}
	if s.cut {
		c.cut++
	}
}

func merge[N uint32 | uint64](sum *counts[uint64], c *counts[N]) {
	for i, n := range c.classes {
		sum.classes[i] += uint64(n)
	}

	for i, n := range c.buckets {
		sum.buckets[i] += uint64(n)
	}

	sum.in += c.in
	sum.out += c.out
	sum.unanswered += uint64(c.unanswered)
	sum.masked += uint64(c.masked)
	sum.cut += uint64(c.cut)
}

func (c *counts[N]) requests() (sum N) {
	for _, n := range c.classes {
		sum += n
	}
	return sum
}

// quantile estimates the latency in seconds that the share q of the requests stays within. It
// returns 0 without requests.
func (c *counts[N]) quantile(q float64) float64 {
	rank := q * float64(c.requests())
	lower := 0.0

	if rank == 0 {
		return 0
	}

	for i, bound := range bounds {
		n := float64(c.buckets[i])
		if rank <= n {
			return lower + (bound.Seconds()-lower)*rank/n
		}
		rank -= n
		lower = bound.Seconds()
	}

	return lower
}
