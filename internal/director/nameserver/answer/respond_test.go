package answer

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/miekg/dns"

	"github.com/drover-lvs/drover/internal/config/parts/zoneconf"
)

const (
	east Sites = 1 << iota
	west
	south
	large
	everywhere = east | west | south | large
)

func parseAll[T any](parse func(string) T, texts string) (all []T) {
	for text := range strings.FieldsSeq(texts) {
		all = append(all, parse(text))
	}
	return all
}

func testZone() *zoneconf.Zone {
	site := func(addresses, networks string) *zoneconf.Site {
		return &zoneconf.Site{Addresses: parseAll(netip.MustParseAddr, addresses), Networks: parseAll(netip.MustParsePrefix, networks)}
	}
	many := site("", "")
	for i := range 50 {
		many.Addresses = append(many.Addresses, netip.AddrFrom4([4]byte{203, 0, 113, byte(i)}), netip.MustParseAddr(fmt.Sprint("2001:db8::", i)))
	}

	three := []zoneconf.SiteShare{{Site: 0, Weight: 3}, {Site: 1, Weight: 1}, {Site: 2, Weight: 2}}
	return &zoneconf.Zone{
		Name: "sites.example", TTL: 30 * time.Second,
		NameServers: []zoneconf.NameServer{{Name: "ns.sites.example", Addresses: parseAll(netip.MustParseAddr, "192.0.2.53")}, {Name: "ns.example"}},
		Sites: []*zoneconf.Site{
			site("192.0.2.1 2001:db8::1", "198.51.100.128/26"), site("192.0.2.2 2001:db8::2", "198.51.100.0/24 2001:db8:2::/48"), site("192.0.2.3", ""), many,
		},
		Names: []*zoneconf.ZoneName{
			{Name: "www.eu.sites.example", Sites: three},
			{Name: "shop.sites.example", Failover: true, Sites: three},
			{Name: "old.sites.example", Failover: true, Sites: []zoneconf.SiteShare{three[2], three[0]}},
			{Name: "near.sites.example", ByNetwork: true, Failover: true, Sites: []zoneconf.SiteShare{three[2], three[0], three[1]}},
			{Name: "large.sites.example", Sites: []zoneconf.SiteShare{{Site: 3, Weight: 1}}},
		},
	}
}

type change func(*dns.Msg, *Request)

// request returns a query for "NAME TYPE". A name without a last dot is below the zone.
func request(t testing.TB, question string, changes ...change) *Request {
	t.Helper()

	name, kind, _ := strings.Cut(question, " ")
	if !dns.IsFqdn(name) {
		name += ".sites.example."
	}

	m := new(dns.Msg).SetQuestion(name, dns.StringToType[kind])
	r := &Request{From: netip.MustParseAddr("203.0.113.200"), Health: Health{Up: everywhere}}
	for _, c := range changes {
		c(m, r)
	}

	var err error
	if r.Message, err = m.Pack(); err != nil {
		t.Fatal(err)
	}

	return r
}

func noQuestion(m *dns.Msg, _ *Request) { m.Question = nil }

func health(up, disabled Sites) change {
	return func(_ *dns.Msg, r *Request) { r.Health = Health{up, disabled} }
}

func from(a string) change         { return func(_ *dns.Msg, r *Request) { r.From = netip.MustParseAddr(a) } }
func opcode(code int) change       { return func(m *dns.Msg, _ *Request) { m.Opcode = code } }
func edns(size uint16) change      { return func(m *dns.Msg, _ *Request) { m.SetEdns0(size, false) } }
func byTCP(_ *dns.Msg, r *Request) { r.TCP = true }

func option(o dns.EDNS0) change {
	return func(m *dns.Msg, _ *Request) { m.SetEdns0(4096, false).IsEdns0().Option = []dns.EDNS0{o} }
}

func subnet(text string) change {
	p := netip.MustParsePrefix(text)
	return option(&dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: uint16(1 + familyOf(p.Addr())), SourceNetmask: uint8(p.Bits()), Address: net.IP(p.Addr().AsSlice())})
}

func rawSubnet(data ...byte) change {
	return option(&dns.EDNS0_LOCAL{Code: dns.EDNS0SUBNET, Data: data})
}

// summary decodes a response with another library, and describes it in a line.
func summary(t *testing.T, r *Request, wire []byte) string {
	t.Helper()

	var m dns.Msg
	err := m.Unpack(wire)
	if err != nil || !m.Response || m.RecursionAvailable || m.Id != be.Uint16(r.Message) {
		t.Fatalf("%v in %v", err, &m)
	}

	words := []string{dns.RcodeToString[m.Rcode]}
	if m.Authoritative {
		words = append(words, "aa")
	}
	if m.Truncated {
		words = append(words, "tc")
	}

	if len(m.Answer) > 9 {
		words = append(words, fmt.Sprint(len(m.Answer), " records"))
		m.Answer = nil
	}

	for _, record := range m.Answer {
		words = append(words, strings.TrimPrefix(record.String(), record.Header().String()))
		if record.Header().Name != m.Question[0].Name {
			t.Errorf("%v answers %v", record, m.Question)
		}
	}

	for _, record := range m.Ns {
		words = append(words, fmt.Sprint("soa=", record.Header().Name, record.Header().Ttl, "/", record.(*dns.SOA).Minttl))
	}

	if opt := m.IsEdns0(); opt != nil {
		words = append(words, fmt.Sprint("opt=", opt.UDPSize()))
		for _, o := range opt.Option {
			words = append(words, o.String())
		}
	}

	return strings.Join(words, " ")
}

func TestRespond(t *testing.T) {
	const ok, empty = "NOERROR aa ", "NOERROR aa soa=sites.example.30/30"
	with := func(changes ...change) []change { return changes }
	z := New(testZone())
	for _, row := range []struct {
		name, question string
		changes        []change
		want           string
	}{
		{"IPv4", "shop A", nil, ok + "192.0.2.1"},
		{"IPv6", "shop AAAA", nil, ok + "2001:db8::1"},
		{"ANY", "shop ANY", nil, ok + "192.0.2.1"},
		{"another type", "shop MX", nil, empty},
		{"on the way to a name", "eu A", nil, empty},
		{"no such name", "x.shop A", nil, "NXDOMAIN aa soa=sites.example.30/30"},
		{"mixed case", "sHoP.SiTeS.eXaMpLe. A", nil, ok + "192.0.2.1"},
		{"SOA", "sites.example. SOA", nil, ok + "ns.sites.example. hostmaster.sites.example. 1 7200 900 1209600 30"},
		{"NS", "sites.example. NS", nil, ok + "ns.sites.example. ns.example."},
		{"NS below the apex", "shop NS", nil, empty},
		{"a name server", "ns A", nil, ok + "192.0.2.53"},
		{"the parent", "example. NS", nil, "REFUSED"},
		{"the root", ". NS", nil, "REFUSED"},
		{"the apex inside a label", `x\005sites.example. A`, nil, "REFUSED"},
		{"AXFR", "sites.example. AXFR", with(byTCP), "REFUSED"},
		{"IXFR", "sites.example. IXFR", with(func(m *dns.Msg, _ *Request) { m.SetIxfr("sites.example.", 1, "a.", "b.") }), "REFUSED"},
		{"CHAOS", "shop A", with(func(m *dns.Msg, _ *Request) { m.Question[0].Qclass = dns.ClassCHAOS }), "REFUSED"},
		{"NOTIFY", "sites.example. SOA", with(opcode(dns.OpcodeNotify)), "REFUSED"},
		{"UPDATE", "sites.example. SOA", with(opcode(dns.OpcodeUpdate)), "REFUSED"},
		{"only a header, with an unknown opcode", "x A", with(opcode(15), noQuestion), "NOTIMP"},
		{"no question", "x A", with(edns(1232), noQuestion), "FORMERR opt=1232"},
		{"STATUS", "sites.example. SOA", with(opcode(dns.OpcodeStatus)), "NOTIMP"},
		{"EDNS 1", "shop A", with(edns(4096), func(m *dns.Msg, _ *Request) { m.IsEdns0().SetVersion(1) }), dns.RcodeToString[dns.RcodeBadVers] + " opt=1232"},
		{"two OPT records", "shop A", with(edns(512), edns(512)), "FORMERR opt=1232"},
		{"an unknown option", "shop A", with(option(&dns.EDNS0_LOCAL{Code: 65001, Data: []byte{1}})), ok + "192.0.2.1 opt=1232"},

		{"over 512 bytes", "large A", nil, ok + "tc"},
		{"over the client's size", "large A", with(edns(600)), ok + "tc opt=1232"},
		{"within the client's size", "large A", with(edns(4096)), ok + "50 records opt=1232"},
		{"over 1232 bytes", "large AAAA", with(edns(4096)), ok + "tc opt=1232"},
		{"large by TCP", "large AAAA", with(byTCP), ok + "50 records"},

		{"failover", "shop A", with(health(west|south, 0)), ok + "192.0.2.2"},
		{"no IPv6 from a standby", "old AAAA", nil, empty},
		{"no IPv6 from a dead site", "www.eu AAAA", with(health(south, 0)), empty},
		{"all down", "shop A", with(health(large, 0)), ok + "192.0.2.1 192.0.2.2 192.0.2.3"},
		{"all down but the disabled", "shop A", with(health(0, west)), ok + "192.0.2.1 192.0.2.3"},
		{"all disabled", "shop A", with(health(0, everywhere)), ok + "192.0.2.1 192.0.2.2 192.0.2.3"},

		{"no network", "near A", nil, ok + "192.0.2.3"},
		{"the resolver's network", "near A", with(from("198.51.100.1")), ok + "192.0.2.2"},
		{"the longest network", "near A", with(from("198.51.100.129")), ok + "192.0.2.1"},
		{"its site is down", "near A", with(from("198.51.100.129"), health(west|south, 0)), ok + "192.0.2.2"},
		{"a subnet beside a hole", "near A", with(subnet("198.51.100.7/32")), ok + "192.0.2.2 opt=1232 198.51.100.7/32/25"},
		{"a subnet too short to decide", "near A", with(subnet("198.51.100.0/24")), ok + "192.0.2.2 opt=1232 198.51.100.0/24/25"},
		{"a subnet wins over the resolver", "near A", with(from("198.51.100.1"), subnet("192.0.2.0/24")), ok + "192.0.2.3 opt=1232 192.0.2.0/24/6"},
		{"a subnet of IPv6", "near A", with(subnet("2001:db8:2:300::/56")), ok + "192.0.2.2 opt=1232 [2001:db8:2:300::]/56/48"},
		{"a hidden subnet", "near A", with(from("198.51.100.1"), subnet("0.0.0.0/0")), ok + "192.0.2.2 opt=1232 0.0.0.0/0/0"},
		{"a subnet that does not matter", "shop A", with(subnet("198.51.100.0/24")), ok + "192.0.2.1 opt=1232 198.51.100.0/24/0"},
		{"a subnet in an empty answer", "near MX", with(subnet("198.51.100.0/24")), empty + " opt=1232 198.51.100.0/24/0"},
		{"bits beyond the subnet", "near A", with(rawSubnet(0, 1, 20, 0, 198, 51, 100)), "FORMERR opt=1232"},
		{"a subnet of 40 bits", "near A", with(rawSubnet(0, 1, 40, 0, 198, 51, 100, 0, 0)), "FORMERR opt=1232"},
		{"a subnet of family 3", "near A", with(rawSubnet(0, 3, 0, 0)), "FORMERR opt=1232"},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := request(t, row.question, row.changes...)
			wire, _ := z.Respond(nil, r)
			if diff := cmp.Diff(row.want, summary(t, r, wire)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestWeights(t *testing.T) {
	z := New(testZone())
	for _, row := range []struct {
		question string
		up       Sites
		want     [4]int // by the address's last byte
	}{{"www.eu A", everywhere, [4]int{0, 30, 10, 20}}, {"www.eu A", west | south, [4]int{0, 0, 20, 40}}, {"www.eu AAAA", everywhere, [4]int{0, 45, 15, 0}}} {
		var got [4]int
		for r := request(t, row.question, health(row.up, 0)); r.Random < 60; r.Random++ {
			wire, _ := z.Respond(nil, r)
			got[wire[len(wire)-1]]++
		}

		if got != row.want {
			t.Errorf("%s with sites %b: got %v, want %v", row.question, row.up, got, row.want)
		}
	}
}

// TestAnswersAreWhatClientsGet compares what the status shows with what is chosen, in every state of three sites.
func TestAnswersAreWhatClientsGet(t *testing.T) {
	c := testZone()
	z := New(c)
	for _, n := range c.Names {
		for up := range large {
			r := &Request{Health: Health{Up: up}}
			got := Sites(0)
			for _, client := range parseAll(netip.MustParsePrefix, "198.51.100.1/32 198.51.100.129/32 192.0.2.9/32") {
				for r.Random = range uint32(6) {
					four, _ := z.choose(n, ipv4, client, r)
					six, _ := z.choose(n, ipv6, client, r)
					got |= four | six
				}
			}

			if shown, _ := r.Health.Answers(c, n); shown != got {
				t.Errorf("%s with sites %b up: shown are %b, given are %b", n.Name, up, shown, got)
			}
		}
	}
}

// TestScope: all addresses within an answer's scope get the same site.
func TestScope(t *testing.T) {
	trie := newNetworks(testZone().Sites)
	var all []netip.Prefix
	for i := range 512 {
		all = append(all, netip.PrefixFrom(netip.AddrFrom4([4]byte{198, 51, byte(100 + i/256), byte(i)}), 32))
	}

	for _, client := range all {
		site, scope := trie.match(client, everywhere)
		for _, other := range all {
			got, _ := trie.match(other, everywhere)
			if got != site && netip.PrefixFrom(client.Addr(), scope).Contains(other.Addr()) {
				t.Fatalf("%v has scope %d, but %v gets another site", client, scope, other)
			}
		}
	}
}

func TestRateLimit(t *testing.T) {
	z := New(testZone())
	limiter := NewLimiter(10)
	limited := func(_ *dns.Msg, r *Request) { r.Limiter = limiter }

	flood := func(r *Request) (got [Outcomes]int) {
		for r.Random = range uint32(30) {
			wire, outcome := z.Respond(nil, r)
			got[outcome]++
			if outcome == Slipped && (len(wire) > len(r.Message) || summary(t, r, wire) != "NOERROR aa tc") {
				t.Errorf("a query of %d bytes slips with %d: %s", len(r.Message), len(wire), summary(t, r, wire))
			}
		}

		return got
	}

	for _, row := range []struct {
		name string
		r    *Request
		want [Outcomes]int
	}{
		{"random names", request(t, "x A", limited), [Outcomes]int{NoName: 10, Slipped: 10, Dropped: 10}},
		{"a real name has its own budget", request(t, "shop A", limited), [Outcomes]int{Answered: 10, Slipped: 10, Dropped: 10}},
		{"a neighbour shares it", request(t, "old A", limited, from("203.0.113.1")), [Outcomes]int{Slipped: 15, Dropped: 15}},
		{"TCP is free", request(t, "shop A", limited, byTCP), [Outcomes]int{Answered: 30}},
		{"half a second later", request(t, "shop A", limited, func(_ *dns.Msg, r *Request) { r.Now = time.Second / 2 }), [Outcomes]int{Answered: 5, Slipped: 13, Dropped: 12}},
	} {
		if got := flood(row.r); got != row.want {
			t.Errorf("%s: got %v, want %v", row.name, got, row.want)
		}
	}

	// Either may share the slot by chance, but hardly both.
	if !limiter.Allow(netip.MustParseAddr("192.0.2.1"), true, 0) && !limiter.Allow(netip.MustParseAddr("2001:db8::1"), true, 0) {
		t.Error("other networks are limited too")
	}
}

func TestMalformedGetsNothing(t *testing.T) {
	z := New(testZone())
	good := request(t, "near A", subnet("198.51.100.0/24")).Message
	set := func(at int, to byte) []byte { return slices.Replace(slices.Clone(good), at, at+1, to) }

	long := slices.Concat(good[:10], []byte{0, 0}, slices.Repeat([]byte{1, 'a'}, 128), []byte{0, 0, 1, 0, 1})
	bad := [][]byte{set(2, 0x80), set(5, 0), set(5, 2), set(6, 0xff), set(headerSize, 0xc0), set(headerSize, 64), long}
	for n := range good {
		bad = append(bad, good[:n])
	}

	for _, message := range bad {
		if wire, outcome := z.Respond(nil, &Request{Message: message}); wire != nil || outcome != Malformed {
			t.Errorf("%x gets %x, %v", message, wire, outcome)
		}
	}
}

func TestNoAllocation(t *testing.T) {
	z := New(testZone())
	buffer := make([]byte, 0, ednsSize)
	for _, r := range []*Request{request(t, "near A", subnet("198.51.100.0/24")), request(t, strings.Repeat("x", 60)+" A"), {Message: []byte("junk")}} {
		r.Limiter = NewLimiter(5)
		if n := testing.AllocsPerRun(10, func() { z.Respond(buffer, r) }); n > 0 {
			t.Errorf("%x: %v allocations", r.Message, n)
		}
	}
}

// FuzzRespond: each response can be decoded, fits UDP, repeats the question, and gets no response itself.
func FuzzRespond(f *testing.F) {
	z := New(testZone())
	for _, question := range []string{"near A", "www.eu AAAA", "large ANY", "sites.example. SOA", "x NS"} {
		f.Add(request(f, question).Message, uint8(15), uint32(0))
		f.Add(request(f, question, subnet("2001:db8:2::/56")).Message, uint8(2), uint32(7))
	}

	f.Fuzz(func(t *testing.T, message []byte, sites uint8, random uint32) {
		r := &Request{Message: message, From: netip.MustParseAddr("198.51.100.1"), Health: Health{Sites(sites & 15), Sites(sites >> 4)}, Random: random}
		wire, _ := z.Respond(nil, r)
		if wire == nil {
			return
		}

		summary(t, r, wire)
		end, _ := nameEnd(message, headerSize)
		if len(wire) > ednsSize || message[5] == 1 && !slices.Equal(wire[headerSize:end+4], message[headerSize:end+4]) {
			t.Errorf("got %x", wire)
		}
		if again, _ := z.Respond(nil, &Request{Message: wire, From: r.From}); again != nil {
			t.Errorf("the response %x gets %x", wire, again)
		}
	})
}
