package agentx

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

// sample has scalars around a table with gaps, and a second subtree.
func sample() MIB {
	table := NewTable(OID{1, 2, 1})
	for _, n := range []uint32{7, 3, 7} {
		table.Add(OID{n, 1}, func() Row { return Row{2: Gauge(n), 4: String("seven").If(n == 7), 5: {}} })
	}

	return MIB{
		{OID: OID{5}, Tables: func() []*Table { return []*Table{Scalars(OID{5}, Row{1: Counter64(1 << 40)})} }},
		{OID: OID{1}, Description: "first", Tables: func() []*Table {
			return []*Table{NewTable(OID{1, 0}), table, Scalars(OID{1}, Row{1: Integer(-1), 3: Truth(true)})}
		}},
	}
}

var sampleNames = []OID{{1, 1, 0}, {1, 2, 1, 2, 3, 1}, {1, 2, 1, 2, 7, 1}, {1, 2, 1, 4, 7, 1}, {1, 3, 0}, {5, 1, 0}}

// TestLookups compares Next and get with a search in a sorted list.
func TestLookups(t *testing.T) {
	mib := sample()
	oids := rapid.Custom(func(t *rapid.T) OID {
		base := rapid.SampledFrom(sampleNames).Draw(t, "base")
		return base[:rapid.IntRange(0, len(base)).Draw(t, "keep")].Child(rapid.SliceOfN(rapid.SampledFrom([]uint32{0, 1, 2, 3, 5, 6, 7, 1<<32 - 1}), 0, 2).Draw(t, "more")...)
	})

	check := func(t interface{ Errorf(string, ...any) }, start, end OID, include bool) {
		var want OID
		for _, name := range sampleNames {
			order := slices.Compare(name, start)
			if want == nil && (order > 0 || order == 0 && include) && (len(end) == 0 || slices.Compare(name, end) < 0) {
				want = name
			}
		}

		got, ok := mib.Next(start, include, end)
		if !slices.Equal(got.Name, want) || ok != (want != nil) || ok && got.Value != mib.get(want) {
			t.Errorf("next after %v before %v, include %v: %v, want %v", start, end, include, got, want)
		}
		if exists := slices.ContainsFunc(sampleNames, func(o OID) bool { return slices.Equal(o, start) }); exists != (mib.get(start).Type < noSuchObject) {
			t.Errorf("get %v: %v", start, mib.get(start))
		}
	}

	for _, start := range sampleNames {
		for _, end := range append(sampleNames, nil) {
			check(t, start, end, true)
			check(t, start, end, false)
		}
	}

	rapid.Check(t, func(t *rapid.T) {
		check(t, oids.Draw(t, "start"), oids.Draw(t, "end"), rapid.Bool().Draw(t, "include"))
	})

	for name, want := range map[string][2]any{
		"no such row": {OID{1, 2, 1, 2, 4, 1}, noSuchInstance}, "past the last column": {OID{1, 2, 1, 6, 3, 1}, noSuchInstance},
		"no table": {OID{1}, noSuchObject}, "no subtree": {OID{4, 1, 0}, noSuchObject},
	} {
		if got := mib.get(want[0].(OID)).Type; got != want[1] {
			t.Errorf("%s: %v, want %v", name, got, want[1])
		}
	}
}

// TestNextBuildsOnlyWhatItNeeds: a walk of the VRRP tables must not read thousands of real servers.
func TestNextBuildsOnlyWhatItNeeds(t *testing.T) {
	other := func() []*Table {
		t.Error("another subtree was built")
		return nil
	}

	mib := append(MIB{{OID: OID{0}, Tables: other}, {OID: OID{6}, Tables: other}}, sample()...)
	if v, ok := mib.Next(OID{5}, false, OID{6}); !ok || mib.get(v.Name) != v.Value {
		t.Errorf("got %v", v)
	}
}

func TestValues(t *testing.T) {
	v4 := netip.MustParseAddr("192.0.2.1")
	v6 := netip.MustParseAddr("2001:db8::1")
	got := []Value{Integer(-2), Counter(1<<32 + 5), Ticks(3 * time.Second), Truth(false), Address(v4), Address(netip.Addr{}), IPAddress(v4), IPAddress(v6)}

	want := []Value{
		{TypeInteger, 1<<32 - 2, ""},
		{TypeCounter32, 5, ""},
		{TypeTimeTicks, 300, ""},
		{TypeInteger, 2, ""},
		{TypeString, 0, "\xc0\x00\x02\x01"},
		{},
		{TypeIPAddress, 0, "\xc0\x00\x02\x01"},
		{TypeIPAddress, 0, "\x00\x00\x00\x00"},
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestParseSocket(t *testing.T) {
	for text, want := range map[string]string{
		"/var/agentx/master": "unix /var/agentx/master", "unix:/run/a:b": "unix /run/a:b", "tcp:localhost:705": "tcp4 localhost:705",
		"TCP:700": "tcp4 localhost:700", "udp:192.0.2.1": "udp4 192.0.2.1:705", "tcp6:[2001:db8::1]:7": "tcp6 [2001:db8::1]:7",
		"udpv6:[::1]": "udp6 [::1]:705", "tcpipv6:[::1]": "tcp6 [::1]:705", "192.0.2.1:706": "tcp4 192.0.2.1:706",
		"localhost:705": "tcp4 localhost:705",
		"":              "", "unix:": "", "tcp:host:0": "", "tcp:host:65536": "", "agentx/master": "", "ssh:host:22": "",
	} {
		network, address, err := ParseSocket(text)
		if got := fmt.Sprint(network, " ", address); err == nil && got != want || err != nil && want != "" {
			t.Errorf("%q: %s, %v; want %q", text, got, err, want)
		}
	}
}
