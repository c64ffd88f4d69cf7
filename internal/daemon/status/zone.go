package status

import (
	"net/netip"
	"time"
)

// A Zone is the state of the director's name server.
type Zone struct {
	Name string `json:"name"`
	TTL  int    `json:"ttl_seconds"`
	// Waiting is since when a new configuration has waited for the first results of its checks. Meanwhile the previous one is
	// in effect. If there is none, nothing is answered and Listeners is empty.
	Waiting   time.Time      `json:"waiting_since,omitzero"`
	Listeners []ZoneListener `json:"listeners"`
	Sites     []ZoneSite     `json:"sites"`
	Names     []ZoneName     `json:"names"`
}

// A ZoneListener is an address on which the name server answers by UDP and TCP.
type ZoneListener struct {
	Address netip.AddrPort `json:"address"`
	// Standby means that the address is a VIP which this director does not hold. Absent means that it is no VIP, and that this
	// host lacks it.
	State string    `json:"state" jsonschema:"enum=listening,enum=standby,enum=absent,enum=failed"`
	Error string    `json:"error,omitempty"` // why it has failed
	Since time.Time `json:"since,omitzero"`
}

// The states of a ZoneListener.
const (
	ListenerOpen    = "listening"
	ListenerStandby = "standby"
	ListenerAbsent  = "absent"
	ListenerFailed  = "failed"
)

// A ZoneSite is a site whose addresses the name server can answer with.
type ZoneSite struct {
	Name      string        `json:"name"`
	Addresses []netip.Addr  `json:"addresses"`
	State     string        `json:"state" jsonschema:"enum=up,enum=down,enum=disabled,enum=unknown"`
	Reason    string        `json:"reason,omitempty"` // why it is down or disabled
	Since     time.Time     `json:"since,omitzero"`   // absent if it has been up from the start
	Checks    []CheckStatus `json:"checks"`
}

// The states of a ZoneSite.
const (
	SiteUp       = "up"
	SiteDown     = "down"
	SiteDisabled = "disabled" // by its disable_file
	SiteUnknown  = "unknown"  // a check has no result yet
)

// A ZoneName is a name of the zone.
type ZoneName struct {
	Name    string   `json:"name"`   // in full, without the last dot
	Policy  string   `json:"policy"` // weight, failover, network, or network failover
	Sites   []string `json:"sites"`
	Answers []string `json:"answers"` // the sites that are in answers at present
	// AllDown means that none of its sites is up, so that answers have the addresses of sites that are not.
	AllDown bool `json:"all_down,omitempty"`
}
