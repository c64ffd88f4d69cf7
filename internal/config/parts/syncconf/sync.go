// Package syncconf reads the block connection_sync.
package syncconf

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// Part defines the block connection_sync.
var Part = &config.Part{
	Keyword: "connection_sync",
	Help:    "sends connections to the other directors, so that they survive a failover",
	Sections: func() []keyword.Section {
		return []keyword.Section{
			connectionSyncKeywords.Section("connection_sync"),
		}
	},
	Begin: func(b *config.Builder) config.PartBuilder { return &builder{Builder: b} },
	Write: write,
}

// Of returns the connection_sync block of a configuration, or nil.
func Of(c *config.Config) *ConnectionSync { return config.Get[*ConnectionSync](c) }

type builder struct {
	*config.Builder
	sync *ConnectionSync // of the latest block
}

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

var connectionSyncKeywords = keyword.Table[builder]{
	parse.Once("interface", "interface towards the other directors; without peers, messages go by multicast",
		func(b *builder, s *syntax.Statement) {
			b.sync.Interface = b.Text(s)
		}),
	parse.Once("group", "multicast address; 224.0.0.81 by default", func(b *builder, s *syntax.Statement) {
		if a, ok := b.Multicast(s, b.Text(s)); ok {
			b.sync.Group = a
		}
	}),
	parse.Row("peer", "ADDRESS [PORT] of another director, one line for each; replaces multicast",
		(*builder).readSyncPeer),
	parse.Once("port", "the UDP port of the messages; default: 8849", func(b *builder, s *syntax.Statement) {
		if n, ok := b.NumberIn(s, b.Text(s), 1, 65535); ok {
			b.sync.Port = uint16(n)
		}
	}),
	parse.Once("key_file", "file with the key that all directors share; messages not signed with it are ignored",
		func(b *builder, s *syntax.Statement) {
			b.sync.KeyFile = b.Text(s)
		}),
	parse.Row("no_key", "no key is needed, because only the directors use the interface's link",
		func(b *builder, _ *syntax.Statement) {
			b.sync.NoKey = true
		}),
}

// Read implements config.PartBuilder.
func (b *builder) Read(s *syntax.Statement) {
	if Of(b.Config) != nil {
		b.Errorf(s, "it is already set: this one is ignored")
		return
	}

	c := &ConnectionSync{At: s.At, Group: connectionSyncGroup, Port: connectionSyncPort}
	b.sync = c
	parse.Block(b, "connection_sync", connectionSyncKeywords, s)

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
		return
	}

	config.Set(b.Config, c)
	b.SyncsConnections = true
	b.Config.Drover.KeyFiles = append(b.Config.Drover.KeyFiles, c.KeyFile)
}

// Finish does nothing: Read has checked the block.
func (*builder) Finish(config.Stage) {}

func (b *builder) readSyncPeer(s *syntax.Statement) {
	values := s.Values()
	if len(values) < 1 || len(values) > 2 {
		b.Errorf(s, "expected ADDRESS [PORT]")
		return
	}

	a, ok := parse.Addr(values[0])
	c := b.sync

	port := 0
	if len(values) == 2 {
		var fits bool
		port, fits = b.NumberIn(s, values[1], 1, 65535)
		if !fits {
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

func write(p *config.Writer, file *config.Config) {
	if c := Of(file); c != nil {
		p.Block("connection sync", "", func() { c.write(p) })
	}
}

func (c *ConnectionSync) write(p *config.Writer) {
	p.Value("interface", c.Interface)
	if len(c.Peers) == 0 {
		p.Value("group", c.Group.String())
	}

	for _, peer := range c.Peers {
		p.Each("peer", peer.String())
	}

	p.Value("port", int(c.Port))
	p.Value("key file", c.KeyFile)
	p.Value("no key", c.NoKey)
}
