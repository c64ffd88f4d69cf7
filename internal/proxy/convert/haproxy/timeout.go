package haproxy

import (
	"cmp"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// timeouts holds a proxy's timeouts. 0 means that a timeout is not set.
type timeouts struct {
	connect, client, server, tunnel, queue, request, keepAlive time.Duration
}

const (
	longestConnect = 4294 * time.Second // the checks count microseconds in 32 bits
	usualTimeout   = time.Minute        // Drover's default
)

func (p *proxy) setTimeout(l *line, name, value string) error {
	field := map[string]*time.Duration{
		"connect":         &p.connect,
		"client":          &p.client,
		"server":          &p.server,
		"tunnel":          &p.tunnel,
		"queue":           &p.queue,
		"http-request":    &p.request,
		"http-keep-alive": &p.keepAlive,
		"check":           &p.check.timeout,
	}[name]

	t, err := duration(value)
	most := longest
	if has("connect check", name) {
		most = longestConnect
	}

	switch {
	case field == nil:
		return fmt.Errorf("the proxy has no timeout like %q", name)
	case err != nil:
		return err
	case t > most, t == 0 && has("connect client server", name): // for the others, 0 is the same as no line
		l.Note(fmt.Sprintf("Drover waits %.0f seconds at most", most.Seconds()))
		t = most
	}

	*field = t
	return nil
}

// setTimeouts copies to the actions the frontend's timeout for clients and the backend's timeout for servers. A server
// timeout that a rule has set stays.
func setTimeouts(a *model.Actions, frontend, backend *proxy) {
	server := cmp.Or(a.Timeout, backend.server)
	client := frontend.client

	// Without timeout tunnel, the side with the shorter timeout ends a silent tunnel.
	a.Transfer.Tunnel = cmp.Or(a.Transfer.Tunnel, backend.tunnel, min(cmp.Or(client, server), cmp.Or(server, client)))
	if !backend.http {
		return
	}

	a.Timeout = server
	client = cmp.Or(client, usualTimeout)
	if client != cmp.Or(server, usualTimeout) {
		a.Transfer.ClientWrite = client
	}

	// Once a server has the request, its timeout also bounds a pause in the upload.
	buffers := a.Transfer.BufferRequests != nil
	if server == 0 || buffers && client > server {
		a.Transfer.ClientRead = a.Transfer.ClientWrite
	}
}

// limitClients sets what HAProxy has for each frontend and Drover once, so that no site gets less than it had.
func (im *importer) limitClients() {
	var header, idle time.Duration
	connections := 0
	limited := true
	for _, p := range im.served {
		connections += p.maxConn
		limited = limited && p.maxConn > 0
		if p.http {
			header = max(header, cmp.Or(p.request, p.client))
			idle = max(idle, p.idleTimeout())
		}

		// Without timeout client, HAProxy has no timer for the other two.
		if p.http && p.client == 0 {
			header = max(header, im.Config.HeaderTimeout)
			idle = max(idle, im.Config.IdleTimeout)
		}
	}

	c := im.Config
	c.HeaderTimeout = cmp.Or(header, c.HeaderTimeout)
	c.IdleTimeout = cmp.Or(idle, c.IdleTimeout)

	if limited {
		c.MaxConnections = cmp.Or(c.MaxConnections, min(connections, maxConnections))
	}

	for _, p := range im.served {
		for keyword, differs := range map[string]bool{"timeout+http-request": p.request < header, "timeout+http-keep-alive": p.keepAlive < idle} {
			if l := p.last(keyword); l != nil && p.http && differs {
				l.Note("Drover has one such timeout for all sites, and takes the longest")
			}
		}
	}
}

const maxConnections = 10_000_000

// idleTimeout returns how long a client's connection may wait for its next request. The client's timeout runs meanwhile too.
func (t timeouts) idleTimeout() time.Duration {
	idle := cmp.Or(t.keepAlive, t.request, t.client)
	return min(idle, cmp.Or(t.client, idle))
}
