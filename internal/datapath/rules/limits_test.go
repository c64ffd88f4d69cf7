package rules

import (
	"fmt"
	"io"
	"net/netip"
	"strings"
	"testing"
)

// documentation returns the nth address of 2001:db8::/32.
func documentation(n int) netip.Addr {
	return netip.AddrFrom16([16]byte{0x20, 0x01, 0x0d, 0xb8, 13: byte(n >> 16), byte(n >> 8), byte(n)})
}

func TestReadingStopsAtTheLimit(t *testing.T) {
	saved := func(r io.Reader) error {
		_, err := ReadSaved("f", r)
		return err
	}

	access := func(r io.Reader) error {
		_, err := ReadAccess("f", r)
		return err
	}

	for _, row := range []struct {
		name   string
		read   func(io.Reader) error
		format string
		lines  int
		want   string
	}{
		{"acl add", access, "deny %s", 131072, "too many access rules: expected at most 131071"},
		{"access rules", saved, "acl add deny %s", 131072, "too many access rules: expected at most 131071"},
		{"marks", saved, "mark add --mark 1 --src %s", 257, "257 mark rules: expected at most 256"},
		{"services", saved, "ipvsadm -A -t [%s]:80", 131073, "131073 services: expected at most 131072"},
		{"servers", saved, "ipvsadm -a -t [2001:db8::1]:80 -r [%s]:80", 131073, "131073 servers: expected at most 131072"},
		{"VIPs", saved, "datapath vip %s standby", 131073, "too many VIPs on standby: expected at most 131072"},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()

			var text strings.Builder
			for i := range row.lines + 10 {
				fmt.Fprintf(&text, row.format+"\n", documentation(i+1))
			}

			err := row.read(strings.NewReader(text.String()))
			if want := fmt.Sprintf("f:%d: %s", row.lines, row.want); fmt.Sprint(err) != want {
				t.Errorf("%v, want %s", err, want)
			}
		})
	}
}

// TestTallyInAFlood: a heavy client shows among more addresses than a tally remembers.
func TestTallyInAFlood(t *testing.T) {
	tally := newTally[netip.Addr]()
	heavy := netip.MustParseAddr("203.0.113.7")
	const flood, each = 4 * tallySize, 1000
	for i := range flood {
		tally.add(documentation(i))
		if i%each == 0 {
			tally.add(heavy)
		}
		if len(tally.counts) > tallySize {
			t.Fatalf("it remembers %d addresses", len(tally.counts))
		}
	}

	top := tally.top(1)[0]
	missed := flood/each - top.Connections
	if top.Address != heavy.String() || missed < 0 || missed > tally.margin || tally.margin > 4 {
		t.Errorf("%+v with a margin of %d, want %s with %d", top, tally.margin, heavy, flood/each)
	}
}
