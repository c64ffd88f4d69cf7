package connsync

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// compareAddrs makes cmp compare addresses with ==.
var compareAddrs = cmp.Comparer(func(a, b netip.AddrPort) bool { return a == b })

// recorded returns a datagram captured from ip_vs on Linux 6.1.
func recorded(t testing.TB, version int) []byte {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("testdata/ipvs-version%d.hex", version))
	must.NoError(t, err)
	b, err := hex.DecodeString(strings.Join(strings.Fields(string(text)), ""))
	must.NoError(t, err)
	return b
}

func line(c lvs.SyncedConnection) string {
	kind := map[bool]string{true: "template", false: "connection"}[c.Template]
	return fmt.Sprintf("%d %s -> %s -> %s %s state %d, %v, inactive %v, %s",
		c.Protocol, c.Client, c.Virtual, c.Destination, c.Forwarding, c.State, c.Timeout, c.Inactive, kind)
}

// TestKernelsMessages parses messages captured from ip_vs, and encodes them to the same bytes.
func TestKernelsMessages(t *testing.T) {
	t.Parallel()

	for _, row := range []struct {
		version, connections int
		some                 map[int]string
	}{
		{1, 26, map[int]string{
			0:  "6 10.1.0.2:30000 -> 10.9.9.9:80 -> 10.2.0.2:80 Masq state 7, 1m0s, inactive true, connection",
			6:  "6 10.1.0.2:0 -> 10.9.9.9:81 -> 10.2.0.3:80 Masq state 0, 1m40s, inactive true, template",
			7:  "6 10.1.0.2:0 -> 10.9.9.9:81 -> 10.2.0.3:80 Masq state 1, 1m40s, inactive true, template",
			21: "17 10.1.0.2:30021 -> 10.9.9.9:53 -> 10.2.0.1:53 Masq state 0, 5m0s, inactive true, connection",
			25: "6 [fd01::2]:30031 -> [fd09::9]:80 -> [fd02::1]:80 Masq state 5, 2m0s, inactive true, connection",
		}},
		{0, 16, map[int]string{
			0:  "6 10.1.0.2:31000 -> 10.9.9.9:80 -> 10.2.0.1:80 Masq state 7, 1m0s, inactive true, connection",
			7:  "6 10.1.0.2:0 -> 10.9.9.9:81 -> 10.2.0.3:80 Masq state 1, 3m0s, inactive true, template",
			15: "17 10.1.0.2:31021 -> 10.9.9.9:53 -> 10.2.0.1:53 Masq state 0, 5m0s, inactive true, connection",
		}},
	} {
		t.Run(fmt.Sprint("version ", row.version), func(t *testing.T) {
			b := recorded(t, row.version)
			m, err := Parse(b)
			must.NoError(t, err)
			if m.Version != row.version || m.SyncID != 7 || len(m.Connections) != row.connections || m.LeftOut != 0 {
				t.Errorf("version %d, sync id %d, %d connections, %d left out",
					m.Version, m.SyncID, len(m.Connections), m.LeftOut)
			}

			got := map[int]string{}
			for i := range row.some {
				got[i] = line(m.Connections[i])
			}

			if diff := cmp.Diff(row.some, got); diff != "" {
				t.Errorf("connections (-want +got):\n%s", diff)
			}

			again := pack(row.version, 7, 1472, m.Connections)
			if len(again) != 1 || !bytes.Equal(again[0], b) {
				t.Errorf("made again:\n%x\nwant\n%x", again, b)
			}
		})
	}
}

func pack(version int, syncID uint8, maxLen int, connections []lvs.SyncedConnection) [][]byte {
	p := packer{version: version, syncID: syncID, maxLen: maxLen}
	for _, c := range connections {
		p.add(c)
	}
	return p.messages
}

// TestCutMessages: a message that is truncated, or longer than its header says, is refused as a whole.
func TestCutMessages(t *testing.T) {
	t.Parallel()

	for version := range 2 {
		b := recorded(t, version)
		for n := range len(b) {
			cut := bytes.Clone(b[:n])
			if m, err := Parse(cut); err == nil {
				t.Fatalf("version %d, cut to %d bytes: %+v", version, n, m)
			}
			if n < header0 {
				continue
			}

			// Make the length field match.
			cut[2] = byte(n >> 8)
			cut[3] = byte(n)
			if m, err := Parse(cut); err == nil {
				t.Fatalf("version %d, cut to %d bytes and says so: %+v", version, n, m)
			}
		}
	}
}

func end(text string) netip.AddrPort { return netip.MustParseAddrPort(text) }

func as(texts ...string) (ends []netip.AddrPort) {
	for _, text := range texts {
		ends = append(ends, end(text))
	}
	return ends
}

var connection = lvs.SyncedConnection{
	Protocol: lvs.TCP, Client: end("198.51.100.7:40000"), Virtual: end("192.0.2.1:80"), Destination: end("203.0.113.5:8080"),
	Forwarding: lvs.Tunnel, State: lvs.StateEstablished, Timeout: 900 * time.Second, NoOutput: true, Mark: 3,
}

func change(c lvs.SyncedConnection, f func(*lvs.SyncedConnection)) lvs.SyncedConnection {
	f(&c)
	return c
}

// TestRecords encodes and parses every kind of connection, and corrupted versions of their records.
func TestRecords(t *testing.T) {
	t.Parallel()

	six := change(connection, func(c *lvs.SyncedConnection) {
		c.Client = end("[2001:db8::7]:40000")
		c.Virtual = end("[2001:db8::1]:80")
		c.Destination = end("[2001:db8::5]:80")
	})

	for _, row := range []struct {
		name string
		c    lvs.SyncedConnection
		size int
	}{
		{"IPv4", connection, recordSize4},
		{"IPv6", six, recordSize6},
		{"IPv4 in an IPv6 tunnel", change(connection, func(c *lvs.SyncedConnection) { c.Destination = six.Destination }), recordSize6},
		{"a firewall mark's template", change(connection, func(c *lvs.SyncedConnection) {
			c.Protocol = lvs.ProtocolNone
			c.Template = true
			c.Client = end("198.51.100.0:0")
			c.Virtual = end("0.0.0.3:0")
		}), recordSize4},
	} {
		t.Run(row.name, func(t *testing.T) {
			b := appendRecord(nil, &row.c)
			got, size, known, err := parseRecord(b)
			if err != nil || !known || size != row.size || len(b) != size {
				t.Errorf("%d bytes of %d, known %v: %v", size, len(b), known, err)
			}
			if diff := cmp.Diff(row.c, got, compareAddrs); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// TestOptions: depending on the option, it is skipped, its connection is left out, or the whole message is refused.
func TestOptions(t *testing.T) {
	t.Parallel()

	for _, row := range []struct {
		name, options string
		want          string
	}{
		{"sequence data", "0118" + strings.Repeat("00", 24), "taken"},
		{"persistence engine", "0303736970" + "0205" + "6162636465", "taken"},
		{"unknown, may be passed over", "4a0101", "taken"},
		{"unknown", "0a0101", "left out"},
		{"sequence data too short", "0104" + "00000000", "connection"},
		{"name too long", "0311" + strings.Repeat("61", 17), "connection"},
		{"longer than its connection", "02056162", "connection"},
		{"empty", "0200", "connection"},
		{"cut", "02", "connection"},
	} {
		t.Run(row.name, func(t *testing.T) {
			options, err := hex.DecodeString(row.options)
			must.NoError(t, err)

			b := append(pack(1, 0, 1472, []lvs.SyncedConnection{connection})[0], options...)
			b[header1+3] += byte(len(options))
			for len(b)%4 != 0 {
				b = append(b, 0)
			}

			b = appendRecord(b, &connection)
			b[2], b[3], b[4] = byte(len(b)>>8), byte(len(b)), 2

			m, err := Parse(b)
			got := "taken"
			if refusal := (*Refusal)(nil); errors.As(err, &refusal) {
				got = refusal.Reason.String()
			} else if m.LeftOut == 1 && len(m.Connections) == 1 {
				got = "left out"
			}

			if got != row.want {
				t.Errorf("%s, want %s: %+v, %v", got, row.want, m, err)
			}
		})
	}
}

// TestPacking: messages are filled up to the limits on size and on the number of connections.
func TestPacking(t *testing.T) {
	t.Parallel()

	many := make([]lvs.SyncedConnection, 600)
	for i := range many {
		many[i] = connection
	}

	for _, row := range []struct {
		name            string
		version, maxLen int
		want            []int
	}{
		{"by bytes", 1, 8 + 250*36 + 35, []int{250, 250, 100}},
		{"by number", 1, 65000, []int{255, 255, 90}},
		{"version 0", 0, 4 + 200*24, []int{200, 200, 200}},
	} {
		t.Run(row.name, func(t *testing.T) {
			var got []int
			for _, b := range pack(row.version, 0, row.maxLen, many) {
				m, err := Parse(b)
				must.NoError(t, err)
				got = append(got, len(m.Connections))
			}

			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("connections in each (-want +got):\n%s", diff)
			}
		})
	}
}

// FuzzParse: every message that parses survives a round trip unchanged.
func FuzzParse(f *testing.F) {
	f.Add(recorded(f, 0))
	f.Add(recorded(f, 1))

	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := Parse(b)
		if refusal := (*Refusal)(nil); err != nil && !errors.As(err, &refusal) {
			t.Fatalf("%T: %v", err, err)
		}
		if err != nil {
			return
		}

		var got []lvs.SyncedConnection
		for _, c := range m.Connections {
			again, size, known, err := parseRecord(appendRecord(nil, &c))
			if err != nil || !known || size%4 != 0 {
				t.Fatalf("%+v: %d bytes, known %v: %v", c, size, known, err)
			}
			got = append(got, again)
		}

		if diff := cmp.Diff(m.Connections, got, compareAddrs); diff != "" {
			t.Fatalf("(-want +got):\n%s", diff)
		}
	})
}
