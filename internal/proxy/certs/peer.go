package certs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

const (
	syncInterval = 30 * time.Second
	syncRetry    = 3 * time.Second
	peerTimeout  = 3 * time.Second // a node that is down delays each step of an order by this
)

// A peer is another node behind the VIP. It keeps its state over reloads.
type peer struct {
	address netip.AddrPort
	key     trust.KeyFile
	client  *trust.Client

	mu      sync.Mutex // protects what follows
	syncing bool
	next    time.Time // of the next sync
	synced  time.Time
	trouble *trouble
	self    bool // the address has turned out to be this node's
}

// KeyOf returns the key that a proxy shares with its peers.
func KeyOf(settings model.Peers) trust.KeyFile {
	return trust.KeyFile{Path: cmp.Or(settings.KeyFile, trust.ProxyKeyFile), Role: trust.Proxy}
}

func (m *Manager) preparePeers(settings model.Peers, served roots) (peers []*peer, err error) {
	if !settings.Listen.IsValid() {
		return nil, nil
	}

	key := KeyOf(settings)
	old := m.config.Load().peers

	if _, err := trust.ReadKey(key.Path, key.Role); err != nil {
		return nil, err
	}

	if err := served.refuse(key.Path); err != nil {
		return nil, err
	}

	for _, address := range settings.Nodes {
		same := func(p *peer) bool { return p.address == address && p.key == key }
		if address == settings.Listen || slices.ContainsFunc(peers, same) {
			continue
		}

		if i := slices.IndexFunc(old, same); i >= 0 {
			peers = append(peers, old[i])
			continue
		}

		p := &peer{address: address, key: key, client: trust.NewClient(key, trust.Proxy, address, largestMessage)}
		p.client.Timeout = peerTimeout
		peers = append(peers, p)
	}

	return peers, nil
}

// call sends a message to a peer, and returns its answer. The answer is empty if the peer is this node.
func (m *Manager) call(ctx context.Context, c *Config, p *peer, question peerMessage) (answer peerMessage, err error) {
	question.Node = m.id
	question.Directory = c.directory()

	began := time.Now()
	err = p.client.Call(ctx, peerPath, question, &answer)
	if err != nil && ctx.Err() == nil && time.Since(began) < peerTimeout {
		err = p.client.Call(ctx, peerPath, question, &answer) // the peer may have closed an idle connection
	}

	switch {
	case errors.Is(err, trust.ErrOtherKey):
		return peerMessage{}, fmt.Errorf("%w than %s", trust.ErrOtherKey, p.key.Path)
	case err != nil:
		return peerMessage{}, err
	case answer.Directory != question.Directory:
		return peerMessage{}, fmt.Errorf("the peer uses the ACME server %s, but this node uses %s",
			cmp.Or(answer.Directory, "none"), cmp.Or(question.Directory, "none"))
	}

	return answer, nil
}

// broadcast sends a message to all peers. One that misses it catches up with its next sync.
func (m *Manager) broadcast(ctx context.Context, c *Config, news peerMessage) {
	var all sync.WaitGroup
	for _, p := range c.peers {
		all.Go(func() { _, _ = m.call(ctx, c, p, news) })
	}
	all.Wait()
}

// claim fetches the peers' certificates for a name, and reports whether this node may order a new one.
// The caller holds the name's lock, and a peer answers Busy while it holds its own. So if two nodes
// claim a name at once and reach each other, at least one of them yields.
func (m *Manager) claim(ctx context.Context, c *Config, a *auto) bool {
	ctx, yield := context.WithCancel(ctx) // a node that yields must not hold its lock while it waits for a dead one
	defer yield()

	question := peerMessage{Have: map[string]time.Time{a.name: a.have(c.directory())}, Claim: a.name}
	var all sync.WaitGroup
	for _, p := range c.peers {
		all.Go(func() {
			answer, _ := m.call(ctx, c, p, question) // a node that is down blocks nothing
			_ = m.receive(c, answer)                 // the next sync reports it
			if answer.Busy {
				yield()
			}
		})
	}

	all.Wait()
	return ctx.Err() == nil
}

// beginSync reports whether a sync is due. If so, the caller must run it.
func (p *peer) beginSync(now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.syncing || now.Before(p.next) {
		return false
	}

	p.syncing = true
	return true
}

// sync fetches the certificates of which a peer has newer ones.
func (m *Manager) sync(ctx context.Context, c *Config, p *peer) {
	question := peerMessage{Have: map[string]time.Time{}}
	for _, a := range c.autos {
		question.Have[a.name] = a.have(c.directory())
	}

	answer, err := m.call(ctx, c, p, question)
	if err == nil {
		err = m.receive(c, answer)
	}

	now := time.Now()

	p.mu.Lock()
	defer p.mu.Unlock()

	p.syncing = false
	p.next = now.Add(syncRetry)
	p.self = answer.Node == m.id
	if err != nil {
		p.trouble = &trouble{cmp.Or(p.trouble, &trouble{since: now}).since, oneLine(err.Error())}
		return
	}

	p.trouble = nil
	p.synced = now

	if len(answer.Records) < mostRecords {
		p.next = now.Add(syncInterval)
	}
}

// directory returns the authority's URL, or "" if no name is automatic.
func (c *Config) directory() string {
	if c.authority == nil {
		return ""
	}
	return c.authority.directory
}
