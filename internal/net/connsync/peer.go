package connsync

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"log/slog"
	"net/netip"
	"sync/atomic"
	"time"

	"go4.org/netipx"
)

// PeerPort is the default UDP port of Drover's own sync protocol.
const PeerPort = 8849

// PeerOptions holds the dependencies and settings of a Peer.
type PeerOptions struct {
	Table     Table
	Log       *slog.Logger
	Interface string           // for multicast; may be empty if Peers is set
	Group     netip.Addr       // 224.0.0.81 by default
	Peers     []netip.AddrPort // unicast peers of one address family, instead of multicast; port 0 means Port
	Port      uint16           // PeerPort by default
	Key       []byte           // shared by all directors: see ReadKey
	// KeyFile, if set, is the file that Key is from. The Peer follows its rotation.
	KeyFile string
	// NoKey permits an empty Key. Anyone who can send on the interface can then inject connections, so the link must be
	// reserved for directors. NoKey requires multicast, which routers don't forward onto that link.
	NoKey bool
	// Count returns the current number of connections, which peers show in their status. It must not block, and may be
	// called concurrently with Table's methods. If it is nil, the count from the last full scan is sent.
	Count func() int
	// Unserved returns the number of local virtual servers without quorum. A peer checks it before
	// it hands over to this director. If it is nil, 0 is sent.
	Unserved func() int
	// Withdrawn reports whether this director has a VIP that it does not announce by BGP. It may be nil.
	Withdrawn func() bool
	// Local returns the local addresses of FULLNAT that this director announces by BGP. It may be
	// nil, and must not block.
	Local func() []netipx.IPRange
	// Overrides returns all known overrides, set here or on a peer. OnOverrides receives the overrides that a peer
	// sends, and must not block. Leave both nil to share no overrides.
	Overrides   func() *Overrides
	OnOverrides func([]Override)
}

// A Peer synchronizes this host's connection table with other Drover directors. Each director sends its own changes
// and adopts the changes of the others.
type Peer struct {
	options          PeerOptions
	keys             atomic.Pointer[[][]byte] // from KeyFile; the first signs
	status           atomic.Pointer[Status]
	open             func() (transport, error)
	overridesChanged chan struct{}
}

// A transport is the socket of a Peer. Receive returns os.ErrDeadlineExceeded after one second without a datagram.
type transport interface {
	sender
	SendTo(b []byte, to netip.AddrPort) error
	Receive(b []byte) (int, netip.AddrPort, error)
	Pending() bool   // whether Receive would return a datagram at once
	MaxPayload() int // in bytes
	Close() error
}

// NewPeer validates the options and fills in defaults. It opens no socket.
func NewPeer(o PeerOptions) (*Peer, error) {
	if o.Port == 0 {
		o.Port = PeerPort
	}
	if !o.Group.IsValid() {
		o.Group = DefaultGroup
	}

	switch {
	case len(o.Key) == 0 && !o.NoKey:
		return nil, errors.New("connection sync: expected a key_file, or no_key for a link that only directors use")
	case len(o.Key) == 0 && len(o.Peers) > 0:
		return nil, errors.New("connection sync: expected a key_file: no_key is only for multicast on a link that only directors use")
	case len(o.Peers) == 0 && o.Interface == "":
		return nil, errors.New("connection sync: expected an interface for multicast, or the addresses of peers")
	case len(o.Peers) == 0 && !o.Group.IsMulticast():
		return nil, errors.New("connection sync: group " + o.Group.String() + ": expected a multicast address")
	}

	others := make([]netip.AddrPort, len(o.Peers))
	for i, a := range o.Peers {
		if a.Addr().Is4() != o.Peers[0].Addr().Is4() {
			return nil, errors.New("connection sync: expected peers of one address family, got IPv4 and IPv6")
		}

		others[i] = a
		if a.Port() == 0 {
			others[i] = netip.AddrPortFrom(a.Addr(), o.Port)
		}
	}

	o.Peers = others
	p := &Peer{options: o, overridesChanged: make(chan struct{}, 1)}
	p.open = func() (transport, error) { return openPeer(&p.options) }
	p.status.Store(&Status{})

	return p, nil
}

// Status returns the latest status. It is safe for concurrent use.
func (p *Peer) Status() Status { return *p.status.Load() }

// OverridesChanged makes the Peer send the newest overrides right away. It does not block.
func (p *Peer) OverridesChanged() {
	select {
	case p.overridesChanged <- struct{}{}:
	default:
	}
}

// Run synchronizes the tables until ctx ends. It opens its socket in the network namespace of the calling goroutine. It
// returns an error only if the first open fails; if the interface disappears later, Run waits for it to return.
func (p *Peer) Run(ctx context.Context) error {
	log := p.options.Log
	stats := &Stats{}
	n := newNode(time.Now(), p.options.Key, random, stats, log)
	if p.options.Count != nil {
		n.count = p.options.Count
	}
	if p.options.Unserved != nil {
		n.unserved = p.options.Unserved
	}

	n.overrides = p.options.Overrides
	n.onOverrides = p.options.OnOverrides
	n.withdrawn = p.options.Withdrawn
	n.local = p.options.Local

	socket, end := lingering(ctx) // it stays open for the last changes
	defer end()

	go p.followKeys(socket)
	return withSocket(socket, log, p.open, func(c transport) error {
		err := p.serve(ctx, c, n)
		if ctx.Err() != nil {
			end()
		}
		return err
	})
}

func random() uint64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // crypto/rand never fails
	return binary.BigEndian.Uint64(b[:])
}

// serve runs the sync protocol's state machine n until the socket fails or ctx ends. It feeds n the
// time and the received datagrams, sends n's datagrams, and does n's work on the connection table
// in another goroutine.
func (p *Peer) serve(ctx context.Context, c transport, n *node) error {
	n.send = func(to netip.AddrPort, b []byte) {
		err := error(nil)
		if to.IsValid() {
			err = c.SendTo(b, to)
		} else {
			err = c.Send(b)
		}
		if err != nil { // the protocol recovers from lost datagrams
			n.stats.unsent.Add(1)
			n.warn.warn("send to peers", err)
		}
	}

	n.maxBody = c.MaxPayload() - frameOverhead
	incoming := make(chan []inbound, 4)
	failed := make(chan error, 1)
	closing := make(chan struct{})
	go func() { failed <- receiveLoop(c, incoming, closing) }()

	tasks, done := make(chan *task, 1), make(chan *task, 1)
	table := &adopter{table: p.options.Table, stats: n.stats, log: newRateLogger(p.options.Log)}
	go func() {
		defer close(done)
		for t := range tasks {
			t.run(table, c.MaxPayload()-frameOverhead)
			done <- t
		}
	}()

	err := p.loop(ctx, n, incoming, failed, tasks, done)
	close(tasks)

	for t := range done {
		n.finishTask(time.Now(), t)
	}
	if err == nil {
		n.sendLast(table)
	}

	close(closing)
	return err
}

func (p *Peer) loop(ctx context.Context, n *node, incoming <-chan []inbound, failed <-chan error, tasks chan<- *task, done <-chan *task) error {
	timer := time.NewTimer(0)
	defer timer.Stop()

	shown := time.Time{}
	for {
		now := time.Now()
		if keys := p.keys.Load(); keys != nil {
			n.key = (*keys)[0]
			n.otherKeys = (*keys)[1:]
		}

		n.tick(now)
		if t := n.nextTask(now); t != nil {
			tasks <- t // never blocks: a node has one task at a time
		}

		if now.Sub(shown) >= statusInterval {
			shown = now
			p.status.Store(n.status(now))
		}

		timer.Reset(time.Until(n.nextTick()))

		select {
		case <-ctx.Done():
			return nil
		case err := <-failed:
			return err
		case batch := <-incoming:
			for _, d := range batch {
				n.receive(time.Now(), d.from, d.b)
			}
		case t := <-done:
			n.finishTask(time.Now(), t)
		case <-p.overridesChanged:
			n.overridesChanged()
		case <-timer.C:
		}
	}
}

const statusInterval = 20 * time.Millisecond
