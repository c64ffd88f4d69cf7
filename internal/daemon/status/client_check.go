package status

import (
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/net/checker"
)

// A ClientCheck has the results of client_check for one service. Only a director that forwards the service has them.
type ClientCheck struct {
	Service netip.AddrPort `json:"service"`
	UDP     bool           `json:"udp,omitempty"` // the service is of UDP, and not of TCP
	URL     string         `json:"url"`
	Servers int            `json:"real_servers"`    // that get new connections
	Rounds  int            `json:"rounds"`          // of requests, since this director began to forward the service
	Passed  time.Time      `json:"passed,omitzero"` // when a request last succeeded through the VIP
	Ways    []RequestWay   `json:"ways"`
	// Timeout is connect_timeout: how long each step of a request may take.
	Timeout float64 `json:"timeout_seconds,omitempty"`
	// Mode is "dr" or "tun" if all real servers get their packets that way.
	Mode string `json:"mode,omitempty"`
	// Failures has the failures that have repeated and still last. A single one is not listed.
	Failures []RequestFailure `json:"failures,omitempty"`
	// Unreached has the servers that got requests, but have never answered one. They may filter the senders only.
	Unreached []netip.Addr `json:"unreached,omitempty"`
	// Unsent says why no request of the last round counts. It is absent if one does.
	Unsent string `json:"not_sent,omitempty"`
}

// Name returns the service's address for people. A service of TCP may have the same address as one of UDP.
func (c *ClientCheck) Name() string {
	if c.UDP {
		return "UDP " + c.Service.String()
	}
	return c.Service.String()
}

// A RequestWay is a machine that sends a client's request, and its route.
type RequestWay struct {
	From     string     `json:"from"`
	ByRouter bool       `json:"by_router"`
	Router   netip.Addr `json:"router,omitzero"`
	Worked   bool       `json:"worked"`             // a response has come this way
	Passed   time.Time  `json:"passed,omitzero"`    // when a request last succeeded this way
	Unsent   string     `json:"not_sent,omitempty"` // why its last request does not count
}

// A RequestFailure is a series of failed requests from one machine, on one route, to one real server.
type RequestFailure struct {
	From   string     `json:"from"`
	Router netip.Addr `json:"router,omitzero"` // absent if they went straight to the VIP
	Server netip.Addr `json:"server,omitzero"` // absent unless the connection table shows it
	Lost   bool       `json:"lost,omitempty"`  // the connection table shows that they did not arrive
	Count  int        `json:"count"`
	Since  time.Time  `json:"since"`
	// Progress is that of the last request.
	checker.Progress
}
