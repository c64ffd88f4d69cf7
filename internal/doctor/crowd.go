package doctor

import (
	"net/netip"
	"slices"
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
	shares  []float64          // the crowd's share of the connections, in the last minutes that had one without a break
	began   time.Time          // of the current minute
	clients map[netip.Addr]int // the served samples of this minute
	counted time.Time          // when the last of them began
}

func (c *crowd) isSteady() bool { return len(c.shares) == steadyMinutes }

// share returns the least part of the service's connections that a steady crowd has opened.
func (c *crowd) share() float64 { return slices.Min(c.shares) }

// count notes the samples of a poll, oldest first.
func (c *crowd) count(samples []sample, now time.Time) {
	if now.Sub(c.began) >= time.Minute {
		c.endMinute()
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

// endMinute notes whether the current minute has had a crowd. A client with over a fifth of the connections is no part
// of it.
func (c *crowd) endMinute() {
	all := 0
	for _, n := range c.clients {
		all += n
	}

	clients, connections := 0, 0
	for _, n := range c.clients {
		if 5*n <= all {
			clients++
			connections += n
		}
	}

	if clients < crowdClients || connections < crowdConnections {
		c.shares = nil
		return
	}

	c.shares = append(c.shares, float64(connections)/float64(all))
	c.shares = c.shares[max(len(c.shares)-steadyMinutes, 0):]
}
