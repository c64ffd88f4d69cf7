package connsync

import (
	"errors"
	"net/netip"
	"time"
)

// receive handles a datagram from a peer, and counts it as received or as refused. It may keep the datagram.
func (n *node) receive(now time.Time, from netip.AddrPort, datagram []byte) {
	err := n.handle(now, from, datagram)
	if refusal := (*Refusal)(nil); errors.As(err, &refusal) {
		n.stats.refused[refusal.Reason].Add(1)
		if refusal.Reason != ReasonStranger { // these are normal whenever a peer starts
			n.warn.warn("drop a datagram: "+refusal.Reason.String(), err)
		}
		return
	}

	n.stats.received.Add(1)
}

func (n *node) handle(now time.Time, from netip.AddrPort, datagram []byte) error {
	f, err := openFrame(datagram, n.key)
	for i := 0; err != nil && i < len(n.otherKeys); i++ {
		f, err = openFrame(datagram, n.otherKeys[i])
	}
	if err != nil {
		return err
	}

	o, err := n.lookupRemote(now, f)
	if err != nil {
		return err
	}
	if !o.seen.accept(f.number) {
		return refuse(ReasonReplayed, "datagram %d of %s came again, or too late", f.number, from)
	}

	switch f.kind {
	case kindHello:
		o.lastSeen = now
		o.address = from
		return n.handleHello(now, o, f)
	case kindNack:
		if !o.verified {
			return refuse(ReasonStranger, "%s asks before it was greeted", from)
		}
		return n.handleNack(o, f.body)
	}

	if !o.verified {
		return refuse(ReasonStranger, "%s tells something before it was greeted", from)
	}

	o.lastSeen = now
	if f.kind == kindLocal {
		return o.takeLocal(now, f.body)
	}

	if f.kind == kindOverrides {
		overrides, err := parseOverrides(f.body)
		if err == nil && n.onOverrides != nil {
			n.onOverrides(overrides)
		}
		return err
	}

	o.insert(f.sequence, segment{f.marks, f.body})
	n.advance(now, o, f.sequence, f.at)
	return nil
}

// lookupRemote returns our state for the director that sent datagram f. It registers an unknown
// sender only if f is a hello, the datagram by which a director announces itself.
func (n *node) lookupRemote(now time.Time, f *frame) (*remote, error) {
	if f.sender == n.id {
		return nil, refuse(ReasonReplayed, "a datagram of our own")
	}

	if o := n.remotes[f.sender]; o != nil {
		return o, nil
	}

	if f.kind != kindHello {
		return nil, refuse(ReasonStranger, "its sender is unknown")
	}
	if len(n.remotes) >= maxPeers && !n.evictUnverified() {
		return nil, refuse(ReasonCrowd, "more than %d peers", maxPeers)
	}

	o := &remote{id: f.sender, challenge: n.random() | 1, lastSeen: now}
	n.remotes[o.id] = o
	n.helloSoon(now)

	return o, nil
}

// evictUnverified makes room for a new peer by dropping one that has not echoed our challenge, and whose hello may
// therefore have been a replay. It reports whether it found one.
func (n *node) evictUnverified() bool {
	for id, o := range n.remotes {
		if !o.verified {
			delete(n.remotes, id)
			return true
		}
	}

	return false
}

func (n *node) handleHello(now time.Time, o *remote, f *frame) error {
	h, err := parseHello(f.body)
	if err != nil {
		return err
	}

	o.connections = h.connections
	o.unserved = h.unserved

	for _, us := range h.peers {
		if us.id != n.id {
			continue
		}

		if o.answer != us.challenge { // it has only now learned of us, so we may have missed earlier changes
			o.answer = us.challenge
			o.requestFullTable()
			n.helloSoon(now)
		}

		if !o.verified && us.answer == o.challenge {
			n.verify(now, o, f.sequence)
		}

		if us.received != o.acked || us.received == n.stream.last {
			o.acked = us.received
			o.ackedAt = now
		}

		o.needsOurTable = us.needsTable
		o.hasOurTable = us.hasTable
		o.withdrawn = us.withdrawn
		o.acceptsOverrides = us.acceptsOverrides
		o.checksum = us.checksum
		o.old = !us.knowsOptions
	}

	if !o.verified {
		return nil
	}

	if h.oldest > o.received+1 {
		n.stats.lost.Add(h.oldest - o.received - 1)
		n.log.Warn("changes from a peer were lost: asking for its whole table",
			"peer", o.address, "datagrams", h.oldest-o.received-1)
		o.skipTo(h.oldest)
		n.helloSoon(now)
	}

	n.advance(now, o, f.sequence, f.at)
	n.trim()
	return nil
}

// verify starts syncing with a peer that has echoed our random challenge, and so is not a replay.
// It drops any verified peer with the same address, because that is the same director before a
// restart.
func (n *node) verify(now time.Time, o *remote, at uint64) {
	for id, old := range n.remotes {
		if old.verified && old.address == o.address {
			n.drop(id, "it was restarted")
		}
	}

	o.verify(now, at)
	n.log.Info("found a peer", "peer", o.address)
	n.scanAt = now.Add(scanInterval)
	n.helloSoon(now)
}

// advance records that a peer has sent its datagrams up to sequence number seq. If that is the
// first sign that we lack some, it schedules a NACK. The NACK waits briefly, since the missing
// datagrams may still be in flight.
func (n *node) advance(now time.Time, o *remote, seq uint64, at time.Time) {
	complete := o.received >= o.last
	o.advance(seq, at)
	if complete && o.received < o.last {
		o.nackAt = now.Add(nackDelay)
	}
}

// handleNack queues the datagrams that a peer has asked us to resend.
func (n *node) handleNack(o *remote, body []byte) error {
	of, lost, err := parseNack(body)
	if err != nil || of != n.id {
		return err
	}

	for _, s := range lost {
		for seq := max(s.first, n.stream.oldest()); seq <= min(s.last, n.stream.last) && len(n.resends) < 4*burstSize; seq++ {
			n.resends = append(n.resends, resend{seq, o.address})
		}
	}

	return nil
}
