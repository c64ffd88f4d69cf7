package checker

import "net/netip"

// A Stage says how far a client's request has got.
type Stage string

// The values of Stage.
const (
	NotSent        Stage = "not_sent"
	Looped         Stage = "looped"  // the SYN or the datagram came back to its sender
	NoSYNACK       Stage = "silent"  // no SYN-ACK, or no reply to a datagram
	SYNRefused     Stage = "refused" // a reset in place of the SYN-ACK, or ICMP's "port unreachable"
	Stalled        Stage = "stalled" // after the handshake
	Closed         Stage = "closed"  // before the response was complete
	Garbled        Stage = "garbled" // the response is not of the URL's protocol, or is an alert of TLS
	WrongStatus    Stage = "status"
	WrongText      Stage = "text"
	BadCertificate Stage = "certificate"
	WrongSource    Stage = "source" // the reply to a datagram does not come from the VIP, so clients ignore it
	Passed         Stage = "passed"
)

// Stages lists the values of Stage.
var Stages = []Stage{
	NotSent, Looped, NoSYNACK, SYNRefused, Stalled, Closed, Garbled, WrongStatus, WrongText, BadCertificate, WrongSource, Passed,
}

// Responded reports whether the stage shows a server's response, which no filter or route can have made.
func (s Stage) Responded() bool {
	switch s {
	case Passed, WrongStatus, WrongText, Garbled, BadCertificate, WrongSource:
		return true
	default:
		return false
	}
}

// Progress is the outcome of a Visit. It has nothing of the server's text.
type Progress struct {
	Stage Stage `json:"stage"`
	// Status is HTTP's status, or the number of another protocol's refusal. It is 0 if none has arrived.
	Status int   `json:"status,omitempty"`
	Bytes  int64 `json:"bytes,omitempty"` // received, with the head
	// InTLSHandshake means that the request has failed before the handshake of TLS was complete.
	InTLSHandshake bool       `json:"in_tls_handshake,omitempty"`
	Flaw           Flaw       `json:"flaw,omitempty"`      // with BadCertificate
	ReplyFrom      netip.Addr `json:"reply_from,omitzero"` // with WrongSource
}
