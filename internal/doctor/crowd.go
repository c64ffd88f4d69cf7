package doctor

import (
	"net/netip"
	"time"
)

// A service has a crowd if each of its last steadyMinutes had so many sampled clients and connections.
const (
	steadyMinutes    = 10
	crowdClients     = 10
	crowdConnections = 120
)

// A crowd records whether a service's traffic is steady and comes from many clients. Such traffic does not stop by
// itself, as that of a job, a benchmark or a crawler does.
type crowd struct {
	minutes int                // in a row, that had a crowd
	began   time.Time          // of the current minute
	clients map[netip.Addr]int // the served samples of this minute
	counted time.Time          // when the last of them began
}

func (c *crowd) isSteady() bool { return c.minutes >= steadyMinutes }

// count notes the samples of a poll, oldest first.
func (c *crowd) count(samples []sample, now time.Time) {
	if now.Sub(c.began) >= time.Minute {
		c.minutes++
		if !c.isCrowded() {
			c.minutes = 0
		}

		c.began = now
		c.clients = map[netip.Addr]int{}
	}

	for _, v := range samples {
		decided := now.Sub(v.Began) >= answerTime
		if decided && v.Began.After(c.counted) && v.outcome == served {
			c.clients[v.Client.Addr()]++
			c.counted = v.Began
		}
	}
}

// isCrowded reports whether the current minute has had many clients, and none with over a third of the connections.
func (c *crowd) isCrowded() bool {
	all, most := 0, 0
	for _, n := range c.clients {
		all += n
		most = max(most, n)
	}
	return len(c.clients) >= crowdClients && all >= crowdConnections && 3*most <= all
}
