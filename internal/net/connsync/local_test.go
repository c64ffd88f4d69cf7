package connsync

import (
	"log/slog"
	"net/netip"
	"slices"
	"testing"
	"time"

	"go4.org/netipx"
)

func TestLocalAddresses(t *testing.T) {
	t.Parallel()

	now := time.Now()
	both := []netipx.IPRange{netipx.MustParseIPRange("192.0.2.8-192.0.2.11"), netipx.MustParseIPRange("2001:db8::1-2001:db8::1")}
	many := slices.Repeat(both, maxLocalRanges)
	for _, row := range []struct {
		name       string
		peer       remote
		sent, want []netipx.IPRange
	}{
		{"both families", remote{verified: true}, both, both},
		{"too many", remote{verified: true}, many, many[:maxLocalRanges]},
		{"none", remote{verified: true}, nil, nil},
		{"to 0.3.0", remote{verified: true, old: true}, both, nil},
		{"to a stranger", remote{}, both, nil},
	} {
		from := newNode(now, nil, random, &Stats{}, slog.New(slog.DiscardHandler))
		to := newNode(now, nil, random, &Stats{}, slog.New(slog.DiscardHandler))
		from.remotes[to.id] = &row.peer
		to.remotes[from.id] = &remote{verified: true}
		from.local = func() []netipx.IPRange { return row.sent }
		from.send = func(_ netip.AddrPort, b []byte) { to.receive(now, netip.AddrPort{}, b) }
		from.sendHello(now)

		got := to.status(now.Add(peerTimeout - 1)).Peers[0].Local
		if sent := from.stats.sent.Load(); !slices.Equal(got, row.want) || (sent == 1) != (row.want == nil) {
			t.Errorf("%s: got %v in %d datagrams, want %v", row.name, got, sent, row.want)
		}
		if got := to.status(now.Add(peerTimeout)).Peers[0].Local; got != nil {
			t.Errorf("%s: %v outlives the peer's silence", row.name, got)
		}
	}

	if new(remote).takeLocal(now, make([]byte, localRangeSize+1)) == nil {
		t.Error("a cut range was taken")
	}
}
