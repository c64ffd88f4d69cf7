package connsync

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

var testKey = []byte("0123456789abcdef")

func sealed(k kind, body []byte) []byte {
	f := frame{kind: k, marks: markEnd, sender: 1 << 63, number: 2, at: time.Unix(3, 4), sequence: 5, body: body}
	return f.seal(testKey)
}

// TestFrames signs and verifies a datagram, and corrupts each of its bytes in turn.
func TestFrames(t *testing.T) {
	t.Parallel()

	b := sealed(kindConnections, appendRecord(nil, &connection))
	f, err := openFrame(b, testKey)
	must.NoError(t, err)

	m, err := parseConnections(nil, f.body)
	diff := cmp.Diff([]lvs.SyncedConnection{connection}, m.Connections, compareAddrs)
	if diff != "" || err != nil {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}

	f.body = nil
	want := frame{kind: kindConnections, marks: markEnd, sender: 1 << 63, number: 2, at: time.Unix(3, 4), sequence: 5}
	if diff := cmp.Diff(want, *f, cmp.AllowUnexported(frame{})); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	for i := range b {
		changed := bytes.Clone(b)
		changed[i] ^= 0x10
		if _, err := openFrame(changed, testKey); err == nil {
			t.Errorf("byte %d was changed, and nobody noticed", i)
		}
		if _, err := openFrame(b[:i], testKey); err == nil {
			t.Errorf("cut to %d bytes, and nobody noticed", i)
		}
	}

	if _, err := openFrame(b, []byte("another key")); err == nil || err.(*Refusal).Reason != ReasonForged {
		t.Errorf("another key: %v", err)
	}
}

// FuzzBodies parses arbitrary bodies, as a holder of the key could send them, and encodes them again.
func FuzzBodies(f *testing.F) {
	h := hello{oldest: 1, connections: 2, peers: []helloEntry{{3, 4, 5, 6, true, false, true, 11, false, true}, {7, 8, 9, 10, false, true, false, 0, true, false}}}
	f.Add(byte(kindHello), h.marshal())
	f.Add(byte(kindOverrides), appendOverride(appendOverride(nil, Override{Key: "a"}), Override{"b", time.Unix(1, 2), []byte("c")}))
	f.Add(byte(kindNack), marshalNack(1, []span{{2, 3}, {5, 5}}))
	f.Add(byte(kindConnections), appendRecord(appendRecord(nil, &connection), &connection))

	f.Fuzz(func(t *testing.T, k byte, body []byte) {
		var first, second any
		var err error
		switch kind(k) {
		case kindHello:
			var a, b *hello
			a, err = parseHello(body)
			if err == nil {
				b, err = parseHello(a.marshal())
			}
			first, second = a, b

		case kindNack:
			var of uint64
			var a, b []span
			of, a, err = parseNack(body)
			if err == nil {
				_, b, err = parseNack(marshalNack(of, a))
			}

			first, second = a, b

		case kindOverrides:
			var a, b []Override
			a, err = parseOverrides(body)
			if err == nil {
				var again []byte
				for _, w := range a {
					again = appendOverride(again, w)
				}
				b, err = parseOverrides(again)
			}

			first, second = a, b

		case kindConnections:
			var a, b Message
			a, err = parseConnections(nil, body)
			if err == nil {
				var again []byte
				for _, c := range a.Connections {
					again = appendRecord(again, &c)
				}
				b, err = parseConnections(nil, again)
			}

			first, second = a.Connections, b.Connections
		}

		if refusal := (*Refusal)(nil); errors.As(err, &refusal) {
			return
		}

		diff := cmp.Diff(first, second, cmp.AllowUnexported(hello{}, helloEntry{}, span{}), compareAddrs)
		if diff != "" || err != nil {
			t.Fatalf("%v (-first +again):\n%s", err, diff)
		}
	})
}

// TestWindow compares replayWindow with an unbounded set.
func TestWindow(t *testing.T) {
	t.Parallel()

	w := &replayWindow{}
	seen := map[uint64]bool{}
	highest := uint64(0)
	state := uint64(1)
	for range 200000 {
		state = state*6364136223846793005 + 1442695040888963407 // Knuth's MMIX
		n := highest + 40 - min(state>>50, highest+40)          // near the highest, or up to two windows back
		if state>>33&0xfff == 0 {
			n = highest + windowBits*3/2
		}

		want := n != 0 && !seen[n] && n+windowBits > highest
		if got := w.accept(n); got != want {
			t.Fatalf("%d after %d: first %v, want %v", n, highest, got, want)
		}

		seen[n] = true
		highest = max(highest, n)
	}
}

func TestReadKey(t *testing.T) {
	t.Parallel()

	for _, row := range []struct {
		name, content string
		mode          os.FileMode
		want, err     string
	}{
		{"good", " 0123456789abcdef\n", 0o600, "0123456789abcdef", ""},
		{"short", "0123\n", 0o600, "", "key file FILE: 4 bytes, expected at least 16"},
		{"open to others", "0123456789abcdef\n", 0o640, "", "key file FILE: mode 0640 lets others read it, expected 0600"},
		{"missing", "", 0, "", "key file: stat FILE: no such file or directory"},
	} {
		t.Run(row.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "key")
			if row.mode != 0 {
				must.NoError(t, os.WriteFile(path, []byte(row.content), row.mode))
			}

			key, err := ReadKey(path)
			text := ""
			if err != nil {
				text = strings.ReplaceAll(err.Error(), path, "FILE")
			}
			if string(key) != row.want || text != row.err {
				t.Errorf("%q, %q, want %q, %q", key, text, row.want, row.err)
			}
		})
	}
}

// TestPeerOptions: unsafe or unworkable options are refused.
func TestPeerOptions(t *testing.T) {
	t.Parallel()

	for _, row := range []struct {
		name, want string
		o          PeerOptions
	}{
		{"no key", "connection sync: expected a key_file, or no_key for a link that only directors use", PeerOptions{Interface: "sync"}},
		{"named peers without a key", "connection sync: expected a key_file: no_key is only for multicast on a link that only directors use", PeerOptions{NoKey: true, Peers: as("192.0.2.1:1")}},
		{"no way", "connection sync: expected an interface for multicast, or the addresses of peers", PeerOptions{Key: testKey}},
		{"two families", "connection sync: expected peers of one address family, got IPv4 and IPv6", PeerOptions{Key: testKey, Peers: as("192.0.2.1:1", "[2001:db8::1]:1")}},
		{"no group", "connection sync: group 192.0.2.1: expected a multicast address", PeerOptions{Key: testKey, Interface: "sync", Group: end("192.0.2.1:1").Addr()}},
	} {
		t.Run(row.name, func(t *testing.T) {
			if _, err := NewPeer(row.o); err == nil || err.Error() != row.want {
				t.Errorf("%v, want %s", err, row.want)
			}
		})
	}
}
