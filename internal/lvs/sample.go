package lvs

import (
	"net/netip"
	"time"
)

// A Sample is what a director has seen of the first seconds of one TCP or UDP connection.
type Sample struct {
	Protocol                     Protocol
	Client, Virtual, Destination netip.AddrPort
	Forwarding                   Forwarding
	Began                        time.Time
	Left                         bool // the connection went on, and was followed no further
	FromClient                   Side
	FromServer                   Side // empty with DR and TUN
}

// A Side is what one end of a sampled connection has sent, until the first FIN or RST that closed it.
// With UDP it has only Packets, LastAt, and the data and the repeats of the first datagram.
type Side struct {
	Packets, SYNs int
	BareSYN       bool // its SYN had fewer options than an operating system sends
	ACK, FIN, RST bool // ACK counts only in a packet without SYN and RST

	Bytes       uint32    // of data, without repeats; its sequence numbers also show data that was lost on the way
	FirstFlight uint32    // how many of those it had sent when it first acknowledged data
	Opening     string    // up to twelve of the first bytes, without zeros at the end; "" if its first segment was very short
	SentAt      time.Time // its last data; zero if none has arrived

	// Repeats is how often it has sent the same segment again since its last new data. RepeatSize
	// is that segment's size.
	Repeats, RepeatSize int
	Resent              int // all segments that it has sent again

	Acked   uint32        // how many of the other end's bytes it has acknowledged; a FIN counts as one
	AckedAt time.Time     // when that number last grew
	Gap     bool          // its last ACK had SACK blocks, so it misses data that lies before other data
	Gaps    int           // how many different gaps its ACKs have shown
	Waited  time.Duration // from its last data to the first byte that it acknowledged
	Greeted bool          // it had acknowledged data before it sent any

	LastAt time.Time
}
