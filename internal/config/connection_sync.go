package config

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A ConnectionSync is the connection_sync block: how directors exchange their connection tables.
type ConnectionSync struct {
	At        syntax.Position
	Interface string           // for multicast; may be empty with Peers
	Group     netip.Addr       // the multicast group
	Peers     []netip.AddrPort // replace multicast; all of one address family
	Port      uint16
	KeyFile   string // holds the key that all directors share
	NoKey     bool   // only the directors use the interface's link
}

const connectionSyncPort = 8849

var connectionSyncGroup = netip.AddrFrom4([4]byte{224, 0, 0, 81})

func connectionSync(b *builder) *ConnectionSync { return drover(b).Sync }

var connectionSyncBlock = &blockKind{name: "connection_sync", rows: []row{
	{"interface", Acted, "interface towards the other directors; without peers, messages go by multicast", func(b *builder, s *syntax.Statement) {
		connectionSync(b).Interface = b.text(s)
	}},
	{"group", Acted, "multicast address; 224.0.0.81 by default", func(b *builder, s *syntax.Statement) {
		if a, ok := b.multicast(s, b.text(s)); ok {
			connectionSync(b).Group = a
		}
	}},
	{"peer", Acted, "ADDRESS [PORT] of another director, one line for each; replaces multicast", (*builder).readSyncPeer},
	{"port", Acted, "UDP; 8849", func(b *builder, s *syntax.Statement) {
		if n, ok := b.numberIn(s, b.text(s), 1, 65535); ok {
			connectionSync(b).Port = uint16(n)
		}
	}},
	{"key_file", Acted, "file with the key that all directors share; messages not signed with it are ignored", func(b *builder, s *syntax.Statement) {
		connectionSync(b).KeyFile = b.text(s)
	}},
	{"no_key", Acted, "no key is needed, because only the directors use the interface's link", func(b *builder, _ *syntax.Statement) {
		connectionSync(b).NoKey = true
	}},
}}

func (b *builder) readConnectionSync(s *syntax.Statement) {
	if drover(b).Sync != nil {
		b.Errorf(s, "it is already set: this one is ignored")
		return
	}
	c := &ConnectionSync{At: s.At, Group: connectionSyncGroup, Port: connectionSyncPort}
	drover(b).Sync = c
	opens(connectionSyncBlock)(b, s)
	for i, p := range c.Peers {
		if p.Port() == 0 {
			c.Peers[i] = netip.AddrPortFrom(p.Addr(), c.Port)
		}
	}
	reason := ""
	switch {
	case c.Interface == "" && len(c.Peers) == 0:
		reason = "expected an interface, or peers"
	case c.KeyFile == "" && len(c.Peers) > 0:
		reason = "expected a key_file: without it, anyone who reaches the port could add connections"
	case c.KeyFile == "" && !c.NoKey:
		reason = "expected a key_file, or no_key if only the directors use the interface's link"
	}
	if reason != "" {
		b.Errorf(s, "%s: connection sync is off", reason)
		drover(b).Sync = nil
	}
}

func (b *builder) readSyncPeer(s *syntax.Statement) {
	values := s.Values()
	if len(values) < 1 || len(values) > 2 {
		b.Errorf(s, "expected ADDRESS [PORT]")
		return
	}
	a, ok := parseAddress(values[0])
	c, port := connectionSync(b), 0
	if len(values) == 2 {
		var fits bool
		if port, fits = b.numberIn(s, values[1], 1, 65535); !fits {
			return
		}
	}
	switch {
	case !ok || a.IsMulticast() || a.IsUnspecified():
		b.Errorf(s, "%q: expected the address of a director", values[0])
	case len(c.Peers) > 0 && c.Peers[0].Addr().Is4() != a.Is4():
		b.Errorf(s, "%s: expected the same address family as the peers before it", a)
	default:
		c.Peers = append(c.Peers, netip.AddrPortFrom(a, uint16(port)))
	}
}
