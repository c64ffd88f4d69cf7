package announce

import (
	"net/netip"
	"strings"
	"time"
)

// An Address is an IP address that a Manager adds to and removes from an interface.
type Address struct {
	Prefix    netip.Prefix
	Device    string
	Label     string
	Broadcast netip.Addr   // optional
	Peer      netip.Prefix // optional; the address's route then leads to the peer
	Scope     int          // rtm_scope; 0 is global
	Flags     int          // IFA_F_HOMEADDRESS, IFA_F_NOPREFIXROUTE, ...
	Metric    int          // of the route to its network; if set, a VMAC gets that route even though its parent has one
	Expires   bool         // after Preferred, this host picks other source addresses (preferred_lft)
	Preferred time.Duration
	Extra     bool // announce it every Timing.Extra, because its interface carries no adverts
	Static    bool // if the host had it before we did, it is the host's own and is never deleted
	NoTrack   bool // add it when the virtual router becomes MASTER, but don't restore it
}

// key returns the address without the fields that the kernel doesn't see, for comparisons.
func (a Address) key() Address {
	a.Extra = false
	a.NoTrack = false
	return a
}

// A Route is a route or a policy routing rule. The ip command applies it, so all of its options work.
type Route struct {
	Rule     bool
	IPv6     bool
	Args     []string // of "ip route add" or "ip rule add", without protocol and Priority
	Verb     string   // how ip adds a route: "prepend", "append" or "add"; rules have "add"
	Protocol string   // empty for Drover's own
	Priority string   // of a rule whose Args have none
	NoTrack  bool     // as in Address
}

func (r Route) String() string {
	if r.Rule {
		return "rule " + strings.Join(r.Args, " ")
	}
	return "route " + strings.Join(r.Args, " ")
}

// Timing says when and how often addresses are announced with gratuitous ARP or neighbour advertisements.
type Timing struct {
	Repeat        int           // messages per address in each round
	Delay         time.Duration // until the second round; 0 for none
	Refresh       time.Duration // interval of later rounds; 0 for none
	RefreshRepeat int
	LowerRepeat   int           // messages per address after another router has claimed the addresses
	LowerDelay    time.Duration // until the second such round; 0 for none
	Extra         time.Duration // interval for addresses marked Extra; 0 for none
}

// Resources is everything that a virtual router has on this host while it is MASTER.
type Resources struct {
	Name      string
	Static    bool   // this host always holds them
	VMACs     []VMAC // interfaces to create for some of the addresses
	Addresses []Address
	Routes    []Route // and rules
	Timing    Timing
	NoAccept  bool // drop packets to the addresses, except those for Services
	Services  []Service
	Lasts     time.Duration // the addresses expire this long after this process dies; 0 means never
}
