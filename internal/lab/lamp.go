package lab

import (
	"cmp"
	"fmt"
	"net/netip"

	"github.com/drover-lvs/drover/internal/lab/debian"
)

// LAMP configures a lab of Debian machines that serve a web site with MariaDB. Such a lab always
// forwards by DR, uses IPv4, and has the layout Router: directors and servers share one network,
// with a router between it and the client.
type LAMP struct {
	Servers  int  `json:"servers"`  // 2 or 3
	Combined bool `json:"combined"` // the first two servers are the directors too
	App      App  `json:"app,omitempty"`

	Debian debian.Release `json:"debian,omitempty"` // 0 means 12

	// Bare leaves the set-up to `drover deploy`. Such a lab has 2 to 6 servers, and no machines for directors.
	Bare bool `json:"bare,omitempty"`
}

// maxBare is the most servers that a bare lab has: enough for the largest tested site, and a spare.
const maxBare = 6

// Release returns the Debian that the machines run.
func (s LAMP) Release() debian.Release { return cmp.Or(s.Debian, debian.Bookworm) }

// An App is what a LAMP lab serves. The zero value means Shop.
type App string

// The web applications that a LAMP lab can serve.
const (
	Shop      App = "shop"      // the example in Drover's package
	WordPress App = "wordpress" // Debian's, beside the shop
)

// ServerNodes returns the nodes with a web server and a database.
func (s LAMP) ServerNodes() []string {
	nodes := make([]string, s.Servers)
	for i := range nodes {
		nodes[i] = fmt.Sprint("rs", i+1)
	}
	return nodes
}

// DirectorNodes returns the two nodes that run a director.
func (s LAMP) DirectorNodes() []string {
	if s.Combined || s.Bare {
		return Servers[:2:2]
	}
	return Directors
}

func (c Config) completeLAMP() (Config, error) {
	c.Mode = DR
	c.Layout = Router
	c.Family = V4
	c.MTU = defaultMTU
	c.Directors = len(Directors)

	if c.Server != Apache && c.Server != Nginx {
		return c, fmt.Errorf("%w: server %q: expected apache or nginx", ErrConfig, c.Server)
	}
	if c.LAMP.Bare && (c.LAMP.Servers < 2 || c.LAMP.Servers > maxBare) {
		return c, fmt.Errorf("%w: %d servers: expected 2 to %d", ErrConfig, c.LAMP.Servers, maxBare)
	}
	if !c.LAMP.Bare && (c.LAMP.Servers < 2 || c.LAMP.Servers > len(Servers)) {
		return c, fmt.Errorf("%w: %d servers: expected 2 or %d", ErrConfig, c.LAMP.Servers, len(Servers))
	}

	if app := c.LAMP.App; app != "" && app != Shop && app != WordPress {
		return c, fmt.Errorf("%w: app %q: expected shop or wordpress", ErrConfig, app)
	}

	if !c.LAMP.Release().RunsLAMP() {
		return c, fmt.Errorf("%w: %s: expected 12 or 13", ErrConfig, c.LAMP.Debian)
	}

	return c, CheckName(c.Name)
}

func (s LAMP) plan() *Topology {
	clients, front := clientsNet.only(V4), frontNet.only(V4)
	web := host(front.Prefixes[0], vipHost)
	t := &Topology{
		Networks:  []Network{clients, front},
		VIPs:      []netip.Addr{web, web.Next(), web.Next().Next()}, // then the database's writer and readers
		Path:      "client > router > director > server, server > router > client",
		forwards:  map[string]bool{},
		directors: s.DirectorNodes(),
	}

	t.attachRouter(clients, front)
	if !s.Combined && !s.Bare {
		t.attachDirectors(front)
		t.directorRoutes(front, Gate)
	}

	for i, rs := range s.ServerNodes() {
		t.attach(rs, front, serverHost+1+i)
		t.defaultRoute(rs, front, Gate)
	}

	return t
}
