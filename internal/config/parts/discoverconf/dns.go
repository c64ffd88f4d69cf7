package discoverconf

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

var dnsSourceKeywords = keyword.Table[builder]{
	parse.Once("type", "A, AAAA, A AAAA, or SRV. The default is SRV if the name begins with _. Otherwise "+
		"it is A, AAAA or both, as the discover block's networks need",
		(*builder).readRecordTypes),
	parse.Row("server", "ADDRESS [PORT] of a name server; may be repeated; default: the name servers of /etc/resolv.conf",
		(*builder).readNameServer),
	parse.Once("interval", "the time between two queries, unless the records' TTL is shorter; default: 30 s",
		storeInterval(func(b *builder) *time.Duration { return &sourceOf(b).DNS.Interval })),
}

func (b *builder) readDNSSource(s *syntax.Statement) {
	name := strings.TrimSuffix(strings.Join(s.Values(), " "), ".") + "."
	if valid, _ := regexp.MatchString(`^([\w-]{1,63}\.)+$`, name); !valid || len(name) > 254 {
		b.Errorf(s, "expected one DNS name, such as web.example.com or _http._tcp.example.com")
	}

	sourceOf(b).DNS = &DNSSource{Name: name, Interval: defaultDNSInterval}
	before := b.badEntries
	parse.Lines(b, "dns of discover", dnsSourceKeywords, s.Block)

	if len(sourceOf(b).DNS.Servers) == 0 && b.badEntries > before { // the name servers of resolv.conf may know other servers by this name
		b.discover.broken = true
	}
}

func (b *builder) readRecordTypes(s *syntax.Statement) {
	types := strings.Fields(strings.ToUpper(strings.Join(s.Values(), " ")))
	slices.Sort(types)

	if !slices.Contains([]string{"A", "AAAA", "A AAAA", "SRV"}, strings.Join(types, " ")) {
		b.Errorf(s, "expected A, AAAA, both, or SRV")
		return
	}

	sourceOf(b).DNS.Types = types
}

func (b *builder) readNameServer(s *syntax.Statement) {
	a, ok := parse.Addr(b.Text(s))
	if len(s.Values()) == 0 {
		return
	} else if !ok || len(s.Values()) > 2 {
		b.leaveOut(s, "expected an IP address, and perhaps a port")
		return
	}

	port := 53
	if len(s.Values()) == 2 {
		var err error
		if port, err = syntax.ParseNumber(s.Words[2], 1, 65535); err != nil {
			b.leaveOut(s, "%v", err)
			return
		}
	}

	sourceOf(b).DNS.Servers = append(sourceOf(b).DNS.Servers, netip.AddrPortFrom(a, uint16(port)))
}

// finish records the address families that the block's networks allow, and chooses the types if the file has none.
func (d *DNSSource) finish(ipv4, ipv6 bool) {
	if ipv4 {
		d.Families = append(d.Families, "A")
	}
	if ipv6 {
		d.Families = append(d.Families, "AAAA")
	}

	switch {
	case d.Types != nil:
	case strings.HasPrefix(d.Name, "_"):
		d.Types = []string{"SRV"}
	default:
		d.Types = d.Families
	}
}
