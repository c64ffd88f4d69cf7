package status

import (
	"net/netip"
	"time"
)

// An Outage says that this director can't serve some VIPs, because it lacks their real servers. It concerns either VRRP
// instances with FULLNAT, or one VIP that BGP announces.
type Outage struct {
	Instances []string   `json:"instances,omitempty"` // they move together
	VIP       netip.Addr `json:"vip,omitzero"`
	Since     time.Time  `json:"since"`
	Services  []string   `json:"virtual_servers"` // those that it can't serve
	Link      DeadLink   `json:"link,omitzero"`   // absent if only the health checks fail
	// GivesWay means that the instances leave their VIPs to any other director. A MASTER first waits for the others' checks.
	GivesWay bool `json:"gives_way,omitempty"`
}

// A DeadLink is an interface that led to real servers, and can't carry packets.
type DeadLink struct {
	Interface string    `json:"interface"`
	State     LinkState `json:"state" jsonschema:"enum=down,enum=no_carrier,enum=gone"`
}

// A LinkState says why an interface can't carry packets.
type LinkState string

// The values of LinkState.
const (
	LinkDown      LinkState = "down"
	LinkNoCarrier LinkState = "no_carrier"
	LinkGone      LinkState = "gone"
)

// String returns a clause such as "eth1 has no carrier".
func (l DeadLink) String() string {
	return l.Interface + map[LinkState]string{
		LinkDown:      " is down",
		LinkNoCarrier: " has no carrier",
		LinkGone:      " does not exist",
	}[l.State]
}

// Reason returns the cause of the outage as a clause.
func (o *Outage) Reason() string {
	if o.Link.Interface != "" {
		return o.Link.String()
	}
	return "its real servers fail their checks here"
}
