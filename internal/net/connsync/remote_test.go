package connsync

import (
	"net/netip"
	"testing"
	"time"
)

// TestWholeTable: a peer counts as synced only if every datagram of its full table has arrived.
func TestWholeTable(t *testing.T) {
	t.Parallel()

	const (
		plain = mark(0)
		lost  = mark(0x80)
	)

	for _, row := range []struct {
		name   string
		stream []mark
		want   bool
	}{
		{"all", []mark{plain, markBegin, plain, markEnd, plain}, true},
		{"in one", []mark{markBegin | markEnd}, true},
		{"no end yet", []mark{markBegin, plain}, false},
		{"came in the middle", []mark{plain, markEnd}, false},
		{"a part is lost", []mark{markBegin, plain, lost, markEnd}, false},
		{"a change is lost later", []mark{markBegin, markEnd, lost, plain}, false},
		{"another table after a loss", []mark{markBegin, lost, markEnd, markBegin, markEnd}, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			o := &remote{}
			o.verify(time.Time{}, 10)

			for i, marks := range row.stream {
				if marks != lost {
					o.insert(uint64(11+i), segment{marks: marks})
				} else {
					o.skipTo(uint64(12 + i)) // the sender can no longer resend it
				}
				o.apply(o.received)
			}

			if o.synced != row.want || o.received != uint64(10+len(row.stream)) {
				t.Errorf("whole %v, want %v; received up to %d", o.synced, row.want, o.received)
			}
		})
	}
}

// TestNeedsTable: we need a peer's full table if it has dropped us, since we missed its changes
// meanwhile, or if it can't resend lost datagrams.
func TestNeedsTable(t *testing.T) {
	t.Parallel()

	now := time.Now()
	for _, row := range []struct {
		name              string
		challenge, oldest uint64
		needs             bool
		lost              uint64
	}{
		{"all is well", 7, 1, false, 0},
		{"we were forgotten", 8, 1, true, 0},
		{"what is missing is gone", 7, 101, true, 100},
	} {
		t.Run(row.name, func(t *testing.T) {
			n := newNode(now, nil, random, &Stats{}, logTo(t))
			o := &remote{id: 5, challenge: 6, answer: 7, lastSeen: now}
			o.verify(now, 0)
			o.synced = true
			n.remotes[o.id] = o

			h := hello{oldest: row.oldest, peers: []helloEntry{{id: n.id, challenge: row.challenge, answer: 6}}}
			f := frame{kind: kindHello, sender: o.id, number: 1, sequence: row.lost, at: now, body: h.marshal()}
			n.receive(now, netip.AddrPort{}, f.seal(nil))
			if lost := n.stats.Counts().Lost; o.needsFullTable() != row.needs || lost != row.lost {
				t.Errorf("needs the whole table: %v, want %v; %d lost, want %d",
					o.needsFullTable(), row.needs, lost, row.lost)
			}
		})
	}
}

// TestBehind: our lag behind a peer is measured by the peer's clock.
func TestBehind(t *testing.T) {
	t.Parallel()

	theirs := time.Unix(1000, 0)
	o := &remote{}
	o.verify(time.Time{}, 10)
	o.advance(10, theirs)
	o.advance(12, theirs.Add(time.Minute))
	o.advance(13, theirs.Add(time.Minute+time.Second))

	want := Lag{3, time.Second}
	if got := o.lag(); got != want {
		t.Errorf("behind by %v, want %v", got, want)
	}

	for seq := uint64(11); seq < 14; seq++ {
		o.insert(seq, segment{})
	}

	o.apply(13)
	if o.lag() != (Lag{}) {
		t.Errorf("behind by %v with everything there", o.lag())
	}
}
