package connsync

import "time"

// A chunk is one datagram's worth of connections from our table.
type chunk struct {
	marks       mark
	body        []byte
	connections int
	at          time.Time // when it was queued, and then when it was first sent
}

// A stream is the sequence of chunks that we send to peers, numbered from 1. A sent chunk is
// retained for resends until all peers have acknowledged it, or more than maxRetained pile up.
type stream struct {
	queue       []chunk // not sent or numbered yet
	sent        []chunk
	last        uint64 // sequence number of the last chunk sent
	tableEnd    uint64 // sequence number that ended the last full table
	tableQueued bool   // the end of a full table is still in the queue
}

const (
	maxRetained = 8192            // datagrams retained for resends
	maxInFlight = maxRetained / 2 // datagrams sent but not acknowledged
)

func (s *stream) oldest() uint64 { return s.last - uint64(len(s.sent)) + 1 }

// add appends chunks, each one datagram's worth of connections, to the send queue.
func (s *stream) add(now time.Time, chunks []chunk) {
	for i := range chunks {
		chunks[i].at = now
	}

	s.queue = append(s.queue, chunks...)
	if n := len(chunks); n > 0 && chunks[n-1].marks&markEnd != 0 {
		s.tableQueued = true
	}
}

// next takes the next datagram of connections off the send queue, gives it a sequence number, and
// keeps it for resending.
func (s *stream) next(now time.Time) (seq uint64, p chunk) {
	p = s.queue[0]
	s.queue[0] = chunk{}
	s.queue = s.queue[1:]
	ageRecords(p.body, now.Sub(p.at))
	p.at = now
	s.last++
	s.sent = append(s.sent, p)
	if len(s.sent) > maxRetained {
		s.discard(s.oldest())
	}

	if p.marks&markEnd != 0 {
		s.tableEnd = s.last
		s.tableQueued = false
	}

	return s.last, p
}

// at returns the sent datagram of connections with the given sequence number, if we still keep it for resending.
func (s *stream) at(seq uint64) (chunk, bool) {
	if seq < s.oldest() || seq > s.last {
		return chunk{}, false
	}
	return s.sent[seq-s.oldest()], true
}

// discard drops the sent datagrams that we keep for resending, up to and including sequence number seq.
func (s *stream) discard(seq uint64) {
	for s.oldest() <= min(seq, s.last) {
		s.sent[0] = chunk{} // free the body now; the backing array lives longer
		s.sent = s.sent[1:]
	}
}
