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

// A guest is a session that another server has opened.
type guest struct {
	*codec
	link     *link // our outgoing link to that server
	tree     *tree
	delivers bool
}

func (p *part) serve(conn net.Conn) {
	defer conn.Close()
	heard := &listener{Reader: conn}
	in := bufio.NewReader(heard)
	server, _ := in.ReadString('\n')
	var first [len(magic)]byte
	if _, err := io.ReadFull(in, first[:]); err != nil || string(first[:]) != magic {
		return
	}
	g := &guest{codec: newCodec(in, conn)}
	var hello greeting
	if g.receive(&hello) != nil {
		return
	}
	if err := p.welcome(g, strings.TrimSpace(server), hello); err != nil {
		_ = g.send(reply{Error: err.Error()})
		return
	}
	defer context.AfterFunc(g.tree.ctx, func() { conn.Close() })()
	if g.delivers {
		heard.link = g.link
		defer g.link.seat.take(conn)()
	}
	g.link.retry() // the peer is reachable again
	for err := g.reply(reply{}, nil); err == nil; {
		var r request
		if err = g.receive(&r); err == nil {
			err = g.reply(g.answer(r))
		}
	}
}

func (p *part) welcome(g *guest, server string, hello greeting) (err error) {
	if hello.Protocol != protocol {
		return fmt.Errorf("its Drover speaks version %d of the protocol, not %d: upgrade the older one", protocol, hello.Protocol)
	}
	if g.tree, err = p.tree(hello.Tree); err != nil {
		return err
	}
	if g.link, err = g.tree.link(server); err != nil {
		return err
	}
	if hello.To != g.tree.self {
		return fmt.Errorf("its address leads to %s", g.tree.self)
	}
	if terms := g.tree.terms(); hello.Terms != terms {
		return fmt.Errorf("drover.conf differs: %s has %s, and %s has %s", g.tree.self, terms, server, hello.Terms)
	}
	g.delivers = hello.Delivers
	return nil
}

func (g *guest) reply(r reply, err error) error {
	if r.Status = g.tree.replica.Status(); err != nil {
		r.Error = err.Error()
	}
	return g.send(r)
}

func (g *guest) answer(r request) (reply, error) {
	from, here := replica.Sender{Name: g.link.Name, Claim: r.Claim}, g.tree.replica
	if err := here.Meet(from); err != nil {
		return reply{}, err
	}
	switch {
	case r.Op == opRecords:
		before := here.Expiry()
		all, err := here.Records()
		if here.Expiry() != before { // the two must belong together
			return g.answer(r)
		}
		last, err := g.list(all, err)
		last.Expiry = before
		return last, err
	case r.Op == opPrepare:
		return reply{}, g.tree.prepareExpiry(r.Round)
	case r.Op == opExpire:
		return reply{}, here.Expire(r.Round, r.Offers)
	case r.Op == opOnDisk:
		if err := here.Reread(g.tree.ctx, nil); err != nil {
			return reply{}, err
		}
		return g.list(here.OnDisk())
	case r.Op == opMove:
		return reply{}, g.tree.handOver(g.tree.ctx, r.Server, nil)
	case r.Op == opOpinion:
		return reply{Opinion: g.tree.opinion(g.tree.claim())}, nil
	case !g.delivers:
	case r.Op == opCanary && r.Link != nil:
		g.link.update(func() { g.link.view, g.link.viewAt = *r.Link, time.Now() })
		if r.Link.Queue == 0 {
			here.Tidy(from.Name)
		}
		wanted, err := here.Wanted(from)
		if err == nil && r.Proof.Set {
			g.takeProof(from, r.Proof)
			err = here.Rejoined(from)
		}
		return reply{Paths: wanted}, err
	case r.Op == opForget:
		return reply{}, here.Forget(from, r.Paths)
	case r.Op == opOffer && r.Expiry.Missed(here.Expiry()):
		return reply{}, fmt.Errorf("%s may have files that were deleted while it was away; if this lasts, upgrade Drover there", from.Name)
	case r.Op == opOffer:
		return g.take(from, r.Offers)
	}
	return reply{}, errors.New("unknown request")
}

// list sends the peer our records of some paths (offers), in replies of at most batchNames records. It returns the last
// reply for the caller to send.
func (g *guest) list(all []replica.Offer, err error) (reply, error) {
	for ; err == nil && len(all) > batchNames; all = all[batchNames:] {
		err = g.reply(reply{Offers: all[:batchNames], More: true}, nil)
	}
	return reply{Offers: all}, err
}

func (g *guest) take(from replica.Sender, offers []replica.Offer) (reply, error) {
	d, err := g.tree.replica.Expect(from, offers)
	if err != nil {
		return reply{}, err
	}
	defer d.Abandon()
	var fetchErr error
	if len(d.Needs) > 0 {
		if err := g.reply(reply{Paths: d.Needs}, nil); err != nil {
			return reply{}, err
		}
		s := &stream{codec: g.codec}
		if fetchErr = rsync.Receive(g.tree.ctx, s, d.Folder, d.Basis, d.Sparse); s.cut.Load() {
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

// take acquires the right to deliver a peer's files for that peer's session on conn. It closes the connection of the peer's
// previous session, and waits until that session has given up the right. The returned function gives it up.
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
