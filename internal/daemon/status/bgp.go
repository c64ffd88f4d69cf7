package status

import (
	"net/netip"
	"time"
)

// BGP says which VIPs a director announces, and to which routers.
type BGP struct {
	AS              uint32        `json:"local_as"`
	GracefulRestart bool          `json:"graceful_restart,omitempty"`
	Drain           *BGPDrain     `json:"drain,omitempty"` // absent unless an operator has drained this director
	Neighbors       []BGPNeighbor `json:"neighbors"`
	Routes          []BGPRoute    `json:"routes"`
	Unused          []UnusedRoute `json:"unused_routes,omitempty"`
	Local           []BGPLocal    `json:"local_addresses,omitempty"`
	// Draining means that the director is drained, but that FULLNAT connections may still need it for their replies.
	Draining bool `json:"draining,omitempty"`
	// Left is the number of those connections. It is absent until they are counted.
	Left *int `json:"connections_left,omitempty"`
}

// A BGPLocal is the host route of one of FULLNAT's local addresses.
type BGPLocal struct {
	Address    netip.Addr `json:"address"`
	Announced  bool       `json:"announced"`            // to one router at least
	Reason     string     `json:"reason,omitempty"`     // why it is not announced, or only for its last connections
	SharedWith netip.Addr `json:"shared_with,omitzero"` // another director that announces it
}

// A BGPDrain is an operator's order to announce no VIP.
type BGPDrain struct {
	Since  time.Time `json:"since,omitzero"`
	By     string    `json:"by,omitempty"`
	Reason string    `json:"reason,omitempty"`
}

// A BGPNeighbor is the session with one router.
type BGPNeighbor struct {
	Address netip.Addr `json:"address"`
	AS      uint32     `json:"remote_as"`
	Up      bool       `json:"up"` // the session is established
	Since   time.Time  `json:"since"`
	Reason  string     `json:"reason,omitempty"` // why it is down
	BFD     string     `json:"bfd,omitempty"`    // the name of its BFD session
	Routes  int        `json:"routes"`           // how many it was sent; its own policy may reject them
	Falls   uint64     `json:"falls"`            // how often the session was lost
}

// A BGPRoute is the host route of one VIP.
type BGPRoute struct {
	VIP       netip.Addr `json:"vip"`
	Announced bool       `json:"announced"` // to one router at least
	Since     time.Time  `json:"since"`
	Reason    string     `json:"reason,omitempty"` // why it is not announced, or only as a last resort
	Falls     uint64     `json:"falls"`            // how often it was withdrawn
	// LastResort means that the route is announced with attributes that make routers prefer any other.
	LastResort bool `json:"last_resort,omitempty"`
}

// PeerBGP says what another director announced when it last answered.
type PeerBGP struct {
	Announced []netip.Addr `json:"announced,omitempty"`
	Drained   bool         `json:"drained,omitempty"`
}

// Summary returns what other directors show of b. It is nil if b is.
func (b *BGP) Summary() *PeerBGP {
	if b == nil {
		return nil
	}

	s := &PeerBGP{Drained: b.Drain != nil}
	for _, r := range b.Routes {
		if r.Announced {
			s.Announced = append(s.Announced, r.VIP)
		}
	}

	return s
}

// An UnusedRoute is a route that was sent, and that a router seems not to use.
type UnusedRoute struct {
	VIP     netip.Addr `json:"vip"`
	Router  netip.Addr `json:"router,omitzero"` // absent if the sign does not name one
	Sign    RouteSign  `json:"sign" jsonschema:"enum=unreachable,enum=elsewhere,enum=vanished,enum=bypassed"`
	Since   time.Time  `json:"since"`
	Nowhere bool       `json:"nowhere,omitempty"` // each router reports the VIP as unreachable
}

// A RouteSign is the evidence for an UnusedRoute.
type RouteSign string

// The values of RouteSign.
const (
	SignUnreachable RouteSign = "unreachable" // the router answers a probe with an ICMP error
	SignElsewhere   RouteSign = "elsewhere"   // it passes the probe to another router
	SignVanished    RouteSign = "vanished"    // the probe does not come back, and there is no other director
	SignBypassed    RouteSign = "bypassed"    // other directors get many connections, and this one no packet
)
