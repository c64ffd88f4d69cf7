package lvs

import (
	"net/netip"
	"time"
)

// SyncedConnection is a connection as the IPVS sync protocol carries it between directors.
type SyncedConnection struct {
	Protocol    Protocol // ProtocolNone for a firewall-mark template
	Client      netip.AddrPort
	Virtual     netip.AddrPort // for a firewall-mark template: the mark as an address, port 0
	Destination netip.AddrPort // the real server
	Local       netip.AddrPort // FULLNAT: the source that the server sees; the zero value for a template
	Splice      Splice         // the zero value: both sides use the same numbers
	Mark        uint32         // the mark of its firewall-mark service, or 0
	Forwarding  Forwarding
	State       State
	Timeout     time.Duration // time left without another packet, in whole seconds
	Template    bool          // a persistence template
	Inactive    bool          // counted in InActConn
	NoOutput    bool          // replies do not pass the director
	Copy        bool          // of an ECMP service: the sender only repeats what it has heard, or has sent before
}

// A Splice holds what the director needs to translate between the two sides of a TCP connection whose handshake the SYN
// proxy has answered. Sync carries it unchanged.
type Splice struct {
	Seq, Timestamp           uint32 // the differences between the server's numbers and the numbers that the client sees
	ClientShift, ServerShift int8   // corrections of the window scale
	MSS                      uint16 // never 0, except in the zero value
}
