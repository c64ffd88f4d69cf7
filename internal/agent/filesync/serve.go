package filesync

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/agent/filesync/rsync"
)

// A peerSession is a session that another server has opened.
type peerSession struct {
	*codec
	link     *link // our outgoing link to that server
	tree     *tree
	delivers bool
}

func (p *part) serve(conn net.Conn) {
	defer conn.Close()

	received := &listener{Reader: conn}
	in := bufio.NewReader(received)
	server, _ := in.ReadString('\n')

	var first [len(magic)]byte
	if _, err := io.ReadFull(in, first[:]); err != nil || string(first[:]) != magic {
		return
	}

	s := &peerSession{codec: newCodec(in, conn)}
	var hello greeting
	if s.receive(&hello) != nil {
		return
	}

	if err := p.greet(s, strings.TrimSpace(server), hello); err != nil {
		_ = s.send(reply{Error: err.Error()})
		return
	}
	defer context.AfterFunc(s.tree.ctx, func() { conn.Close() })()

	if s.delivers {
		received.link = s.link
		defer s.link.seat.take(conn)()
	}

	s.link.retry() // the peer is reachable again

	for err := s.reply(reply{}, nil); err == nil; {
		var r request
		err = s.receive(&r)
		if err == nil {
			err = s.reply(s.answer(r))
		}
	}
}

func (p *part) greet(s *peerSession, server string, hello greeting) (err error) {
	if hello.Protocol != protocol {
		return fmt.Errorf("its Drover speaks version %d of the protocol, not %d: upgrade the older one",
			protocol, hello.Protocol)
	}

	if s.tree, err = p.tree(hello.Tree); err != nil {
		return err
	}

	if s.link, err = s.tree.link(server); err != nil {
		return err
	}

	if hello.To != s.tree.self {
		return fmt.Errorf("its address leads to %s", s.tree.self)
	}

	if terms := s.tree.terms(); hello.Terms != terms {
		return fmt.Errorf("drover.conf differs: %s has %s, and %s has %s", s.tree.self, terms, server, hello.Terms)
	}

	s.delivers = hello.Delivers
	return nil
}

func (s *peerSession) reply(r reply, err error) error {
	r.Status = s.tree.replica.Status()
	if err != nil {
		r.Error = err.Error()
	}
	return s.send(r)
}

func (s *peerSession) answer(r request) (reply, error) {
	from := replica.Sender{Name: s.link.Name, Claim: r.Claim}
	here := s.tree.replica
	if err := here.Meet(from); err != nil {
		return reply{}, err
	}

	switch {
	case r.Op == opRecords:
		before := here.Expiry()
		all, err := here.Records()

		if here.Expiry() != before { // the two must belong together
			return s.answer(r)
		}

		last, err := s.list(all, err)
		last.Expiry = before
		return last, err

	case r.Op == opPrepare:
		return reply{}, s.tree.prepareExpiry(r.Round)

	case r.Op == opExpire:
		return reply{}, here.Expire(r.Round, r.Offers)

	case r.Op == opOnDisk:
		if err := here.Reread(s.tree.ctx, nil); err != nil {
			return reply{}, err
		}
		return s.list(here.OnDisk())

	case r.Op == opMove:
		return reply{}, s.tree.handOver(s.tree.ctx, r.Server, nil)

	case r.Op == opOpinion:
		return reply{Opinion: s.tree.opinion(s.tree.claim())}, nil

	case !s.delivers:

	case r.Op == opCanary && r.Link != nil:
		s.link.update(func() {
			s.link.view = *r.Link
			s.link.viewAt = time.Now()
		})

		if r.Link.Queue == 0 {
			here.Tidy(from.Name)
		}

		wanted, err := here.Wanted(from)
		if err == nil && r.Proof.Set {
			s.takeProof(from, r.Proof)
			err = here.Rejoined(from)
		}

		return reply{Paths: wanted}, err

	case r.Op == opForget:
		return reply{}, here.Forget(from, r.Paths)

	case r.Op == opOffer && r.Expiry.Missed(here.Expiry()):
		return reply{}, fmt.Errorf("%s may have files that were deleted while it was away; if this lasts, upgrade Drover there", from.Name)

	case r.Op == opOffer:
		return s.take(from, r.Offers)
	}

	return reply{}, errors.New("unknown request")
}

// list sends the peer our records of some paths (offers), in replies of at most batchNames records. It returns the last
// reply for the caller to send.
func (s *peerSession) list(all []replica.Offer, err error) (reply, error) {
	for ; err == nil && len(all) > batchNames; all = all[batchNames:] {
		err = s.reply(reply{Offers: all[:batchNames], More: true}, nil)
	}
	return reply{Offers: all}, err
}

func (s *peerSession) take(from replica.Sender, offers []replica.Offer) (reply, error) {
	d, err := s.tree.replica.Expect(from, offers)
	if err != nil {
		return reply{}, err
	}
	defer d.Abandon()

	var fetchErr error
	if len(d.Needs) > 0 {
		if err := s.reply(reply{Paths: d.Needs}, nil); err != nil {
			return reply{}, err
		}

		data := &stream{codec: s.codec}
		fetchErr = rsync.Receive(s.tree.ctx, data, d.Folder, d.Basis, d.Sparse)

		if data.cut.Load() {
			return reply{}, errLost
		}
	}

	failures, err := d.Commit(fetchErr)
	return reply{Failures: failures}, err
}

// A seat is a lock that lets only one session of a peer deliver files at a time. A new session closes the previous one,
// which may still look alive after a network failure.
type seat struct {
	taken  sync.Mutex
	mu     sync.Mutex // protects newest
	newest net.Conn
}

// take acquires the right to deliver a peer's files for that peer's session on conn. It closes the
// connection of the peer's previous session, and waits until that session has given up the right.
// The returned function gives it up.
func (s *seat) take(conn net.Conn) (leave func()) {
	s.mu.Lock()
	if s.newest != nil {
		s.newest.Close()
	}

	s.newest = conn
	s.mu.Unlock()

	s.taken.Lock()
	return s.taken.Unlock
}
