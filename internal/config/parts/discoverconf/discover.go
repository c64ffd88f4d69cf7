// Package discoverconf reads the discover blocks of the director and of the proxy, with their sources.
package discoverconf

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// Part defines the block discover.
var Part = &config.Part{
	Keyword: "discover",
	Help: "NAME { ... }: adds the servers that a source lists to virtual servers. Without a " +
		"source, it adds the cluster's servers whose agents offer NAME",
	Sections: func() []keyword.Section {
		return []keyword.Section{
			discoverKeywords.Section("discover"),
			urlSourceKeywords.Section("url of discover"),
			dnsSourceKeywords.Section("dns of discover"),
			zooKeeperKeywords.Section("zookeeper"),
			kubernetesKeywords.Section("kubernetes"),
			consulKeywords.Section("consul"),
		}
	},
	ShowErrors: true,
	Begin:      func(b *config.Builder) config.PartBuilder { return &builder{Builder: b} },
	Write:      write,
}

// Of returns the discover blocks of a configuration.
func Of(c *config.Config) []*Discover { return config.Get[[]*Discover](c) }

type builder struct {
	*config.Builder
	discover   *Discover // the current block
	badEntries int       // errors that cost only one entry of a list
}

// A Discover is a discover block: it adds the servers that a source lists to virtual servers of the file.
type Discover struct {
	At       syntax.Position
	Name     string
	Networks []netip.Prefix // a found server's address must be in one of them
	Max      int            // the most servers that it adds
	Source   Source
	Port     uint16 // after real_server: it replaces the ports that the source lists
	// BadEntries has a message for each network or host that a block of the proxy leaves out.
	BadEntries []string

	broken    bool           // its source has a mistake
	excepted  []netip.Prefix // after a ! on a line of networks
	vips      map[netip.Addr]bool
	direct    []directService
	needsPort bool // no service supplies one
	services  []syntax.Statement
	template  *config.Template // nil in the proxy
}

const defaultMaxFound = 50

// Warmup returns the longest wait for the first check of a found server, which serves no client until then. A source's
// change must be in force within a second.
func (d *Discover) Warmup() time.Duration {
	if d.Source.Kind != "" {
		return 250 * time.Millisecond
	}
	return time.Second
}

var discoverKeywords = append(keyword.Table[builder]{
	parse.Row("service",
		"ADDRESS PORT, fwmark N or group NAME of a virtual_server that gets the servers; may be repeated",
		(*builder).readDiscoverService),
	parse.Row("network", "ADDRESS/LENGTH...: servers at other addresses are refused; required",
		(*builder).readDiscoverNetwork),
	parse.Once("max", "the most servers that the block adds. Further servers are refused; default: 50",
		parse.Int(1, lvs.MaxServers, func(b *builder) *int { return &b.discover.Max })),
	parse.Once("real_server",
		"[PORT] { ... }: the weight and checks of found servers, as in a virtual_server; required",
		(*builder).readDiscoverServer),
}, discoverSourceRows...)

// Read implements config.PartBuilder.
func (b *builder) Read(s *syntax.Statement) {
	if len(s.Values()) != 1 || !config.ValidName(s.Words[1]) {
		b.Errorf(s, "expected one name of letters, digits, dots, dashes and underscores")
		return
	}

	d := &Discover{
		At:       s.At,
		Name:     s.Words[1],
		Max:      defaultMaxFound,
		template: &config.Template{At: s.At, Name: s.Words[1]},
	}
	if slices.ContainsFunc(Of(b.Config), func(o *Discover) bool { return o.Name == d.Name }) {
		b.Errorf(s, "there is a block for %s already: this one is ignored", d.Name)
		return
	}

	b.discover = d
	parse.BlockOrEmpty(b, "discover", discoverKeywords, s)
	d.Source.finish(d.Networks)

	if kind := misspeltSource(s.Block); d.Source.Kind == "" && kind != "" {
		d.Source.Kind = kind
		d.broken = true
	}

	if d.broken {
		b.Warn(d.At, "discover", "%s: its source has a mistake, so the block keeps its last list", d.Name)
		d.Source = Source{Kind: d.Source.Kind, Settings: d.Source.Settings, Broken: true}
	}

	switch server := d.template.Server; {
	case len(d.services) == 0:
		b.Errorf(s, "expected a service in it: the block is ignored")
	case len(d.Networks) == 0:
		b.Errorf(s, "expected a network in it, such as 192.0.2.0/24: the block is ignored")
	case server == nil || !slices.ContainsFunc(server.Drafts(), reachesServer):
		b.Errorf(s, "expected real_server { } in it, with a check that connects to the server: the block is ignored")
	case slices.ContainsFunc(server.Drafts(), func(c config.Draft) bool { return c.Role() != nil }):
		b.Errorf(s, "a check with a role needs its database servers in the file: the block is ignored")
	default:
		d.template.Networks = d.Networks
		d.template.Warmup = d.Warmup()
		config.Set(b.Config, append(Of(b.Config), d))
	}
}

// reachesServer reports whether a check says anything about the address of its real server.
func reachesServer(c config.Draft) bool {
	return !c.ConnectIP.IsValid() &&
		c.Kind != checker.KindMisc &&
		c.Kind != checker.KindFile &&
		c.Kind != checker.KindBFD
}

func (b *builder) readDiscoverService(s *syntax.Statement) {
	if len(s.Values()) != 2 {
		b.leaveOut(s, "expected an address and a port, fwmark N, or group NAME")
		return
	}
	b.discover.services = append(b.discover.services, *s)
}

func (b *builder) readDiscoverNetwork(s *syntax.Statement) {
	if len(s.Values()) == 0 {
		b.Errorf(s, "expected a network, such as 192.0.2.0/24")
	}

	for _, text := range s.Values() {
		if p, err := netip.ParsePrefix(text); err != nil || p.Addr().Is4In6() {
			b.leaveOut(s, "%q: expected a network, such as 192.0.2.0/24", text)
		} else if lostDigit(p) {
			b.leaveOut(s, "%q would admit all of %v: expected a longer prefix", text, p.Masked())
		} else {
			b.discover.Networks = append(b.discover.Networks, p.Masked())
		}
	}

	for _, p := range s.Exceptions(b.discover.Networks) {
		b.Add(s.Advise("! begins a comment, but looks like an exception, so " + p.String() + " is refused: begin a comment with #"))
		b.discover.excepted = append(b.discover.excepted, p)
	}
}

func (b *builder) readDiscoverServer(s *syntax.Statement) {
	port := 0
	ok := true
	switch len(s.Values()) {
	case 0:
	case 1:
		port, ok = b.NumberIn(s, s.Words[1], 1, 65535)
	default:
		b.Errorf(s, "expected only a port, or nothing: the address is that of each found server")
		return
	}

	if ok {
		b.discover.template.Server = b.ReadServer(s, uint16(port))
		b.discover.Port = uint16(port)
	}
}

// Finish adds each block to the virtual servers that it names, and later takes its limits from them.
func (b *builder) Finish(stage config.Stage) {
	switch stage {
	case config.BeforeServers:
		for _, d := range Of(b.Config) {
			for i := range d.services {
				if s := &d.services[i]; !b.AddTemplate(d.template, s) {
					b.discover = d
					b.leaveOut(s, "%s: the file has no such virtual_server", strings.Join(s.Values(), " "))
				}
			}
		}

	case config.AfterParts:
		limit(b.Config)
	}
}

func write(p *config.Writer, file *config.Config) {
	for _, d := range Of(file) {
		p.Block("discover block", d.Name, func() { d.write(p) })
	}
}

func (d *Discover) write(p *config.Writer) {
	for i := range d.services {
		p.Each("service", strings.Join(d.services[i].Values(), " "))
	}

	for _, network := range d.Networks {
		p.Each("network", network.String())
	}

	p.Value("max", d.Max)
	for _, line := range d.Source.Settings {
		p.Each("source", line)
	}
}
