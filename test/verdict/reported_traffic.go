package verdict

import (
	"fmt"
	"time"
)

// drawIdle shortens the director's TCP timeout, and lets clients stay silent for longer before they send their request.
//
// https://github.com/cloudnativelabs/kube-router/issues/521
func drawIdle(d dice, _ Site) Change {
	seconds := d.between(1, 2)
	return script(onDirector, IdleTimeout, "drover ipvsadm --set %d 0 0", seconds).withIdle(seconds + d.between(2, 4))
}

func (c Change) withIdle(seconds int) Change {
	c.Idle = time.Duration(seconds) * time.Second
	c.Text = fmt.Sprintf("clients idle for %v; ", c.Idle)
	return c
}

// drawBacklog makes an application accept too slowly for its short accept queue.
//
// https://github.com/agentmail-to/agentmail-mcp/pull/46
func drawBacklog(d dice, s Site) Change {
	// Percent is 0: each accepted connection is served at once.
	a := Application{
		Does:    AcceptsSlowly,
		Backlog: pick(d, 1, 4, 16),
		Delay:   time.Duration(d.between(5, 30)) * 100 * time.Millisecond,
	}

	return Change{
		Machines:    d.servers(s),
		Fact:        FullQueue,
		Application: a,
		Text:        fmt.Sprintf("%s, one in %v, with a backlog of %d", a.Does, a.Delay, a.Backlog),
	}
}

// drawTruncation makes an application close in the middle of each answer that is larger than its buffer.
//
// https://github.com/nginx-proxy/nginx-proxy/issues/1
func drawTruncation(d dice, s Site) Change {
	a := Application{Does: Truncates, Percent: 100, Buffer: pick(d, 256, 4096, 8192, 16384)}
	return Change{
		Machines:    d.servers(s),
		Fact:        BadApplication,
		Application: a,
		Text:        fmt.Sprintf("%s after %d bytes", a.Does, a.Buffer),
	}
}

// drawRedirect makes an application redirect each request to the address that it asked for.
//
// https://github.com/kubernetes/ingress-nginx/issues/2724
func drawRedirect(d dice, s Site) Change {
	a := Application{Does: Redirects, Percent: 100, Status: pick(d, 301, 302, 307, 308)}
	return Change{
		Machines:    pick(d, s.Servers, d.servers(s)),
		Fact:        BadApplication,
		Application: a,
		Text:        fmt.Sprint(a.Does, ", with ", a.Status),
	}
}
