package connsync

import "sync/atomic"

// Stats holds the live counters of a sync daemon or Peer. It is safe for concurrent use.
type Stats struct {
	sent, sentConnections, unsent         atomic.Uint64
	received, receivedConnections         atomic.Uint64
	adopted, waiting, leftOut, tableFails atomic.Uint64
	nacks, resent, lost                   atomic.Uint64
	refused                               [reasons]atomic.Uint64
}

// Counts is a snapshot of the counters of connection sync: datagrams and connections sent, received and dropped.
type Counts struct {
	Sent, SentConnections         uint64 // datagrams, and the connections in them
	Unsent                        uint64 // datagrams that the kernel refused
	Received, ReceivedConnections uint64 // valid datagrams, and the connections in them
	Adopted                       uint64 // connections added to the table
	Waiting                       uint64 // connections not added at once: their server was missing, or the local entry was newer
	LeftOut                       uint64 // connections that the protocol or the table can't carry
	TableFailures                 uint64
	Nacks, Resent, Lost           uint64            // Drover's protocol only: NACKs sent, datagrams resent, datagrams lost for good
	Refused                       map[string]uint64 // datagrams by Reason
}

// Counts returns a snapshot of the counters.
func (s *Stats) Counts() Counts {
	c := Counts{
		Sent:                s.sent.Load(),
		SentConnections:     s.sentConnections.Load(),
		Unsent:              s.unsent.Load(),
		Received:            s.received.Load(),
		ReceivedConnections: s.receivedConnections.Load(),
		Adopted:             s.adopted.Load(),
		Waiting:             s.waiting.Load(),
		LeftOut:             s.leftOut.Load(),
		TableFailures:       s.tableFails.Load(),
		Nacks:               s.nacks.Load(),
		Resent:              s.resent.Load(),
		Lost:                s.lost.Load(),
		Refused:             map[string]uint64{},
	}

	for r := range reasons {
		if n := s.refused[r].Load(); n > 0 {
			c.Refused[r.String()] = n
		}
	}

	return c
}
