package slots

import (
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

var addresses = map[rune]string{
	'a': "192.0.2.1", 'm': "::ffff:192.0.2.1", 'b': "192.0.2.2", 'c': "192.0.2.3",
	'x': "2001:db8::1", 'y': "2001:db8::8000:0:0:2", 'z': "2001:db8:0:1::1",
}

// A rig is a full Limiter. A letter stands for a connection from one of the addresses, and a capital for a busy one.
type rig struct {
	Limiter
	t      *testing.T
	slots  []*Slot
	closed []int // indexes in slots
	stop   chan struct{}
}

type closer func()

func (c closer) Close() error {
	c()
	return nil
}
func (closer) Sending() bool { return false }

type sending struct{ Conn }

func (sending) Sending() bool { return true }

func whenFull(t *testing.T, name, letters string, test func(*rig)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := &rig{t: t, stop: make(chan struct{})}
			defer time.AfterFunc(time.Minute, func() { close(r.stop) }).Stop()

			r.SetLimit(len(letters))
			for _, letter := range letters {
				time.Sleep(time.Microsecond)
				r.connect(string(letter))
			}

			test(r)
		})
	})
}

// connect returns how long the connections have waited.
func (r *rig) connect(letters string) time.Duration {
	began := time.Now()

	for _, letter := range letters {
		s := new(Slot)
		i := len(r.slots)
		r.slots = append(r.slots, s)
		s.SetClient(netip.MustParseAddr(addresses[letter|0x20]))

		r.Acquire(s, closer(func() {
			r.closed = append(r.closed, i)
			r.Release(s)
		}), r.stop)

		if letter < 'a' {
			s.Begin()
		}
	}

	return time.Since(began)
}

func (r *rig) check(what string, got, want any) {
	r.t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		r.t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func TestHeaviestAddressLosesFirst(t *testing.T) {
	for _, row := range []struct {
		name, open, more string
		want             []int
	}{
		{"until it is level", "baaa", "CCCC", []int{1, 2, 0, 3}},
		{"also to itself", "baa", "aaa", []int{1, 2, 3}},
		{"IPv6 by /64", "zxy", "C", []int{1}},
		{"a mapped address", "bam", "C", []int{1}},
		{"a CDN", "BBBBbaa", "B", []int{5}},
	} {
		whenFull(t, row.name, row.open, func(r *rig) {
			time.Sleep(grace)
			r.connect(row.more)
			r.check("evicted", r.closed, row.want)
		})
	}
}

func TestResponseOnItsWayIsNotCutOff(t *testing.T) {
	whenFull(t, "the oldest", "abc", func(r *rig) {
		r.slots[0].conn = sending{r.slots[0].conn}
		r.connect("C")
		r.check("evicted", r.closed, []int{1})
	})

	whenFull(t, "up to half of the slots", "aaaa", func(r *rig) {
		for _, s := range r.slots {
			s.conn = sending{s.conn}
		}
		r.connect("C")
		r.check("evicted", r.closed, []int{2})
	})
}

func TestGrace(t *testing.T) {
	for open, want := range map[string]time.Duration{"aabc": grace, "AAAB": time.Minute} {
		whenFull(t, open, open, func(r *rig) {
			r.check("wait", r.connect("C").Round(time.Millisecond), want)
			r.check("last full", r.Status(time.Time{}).LastFull, time.Now())
		})
	}

	whenFull(t, "begins after the response", "bAAC", func(r *rig) {
		time.Sleep(5 * grace)
		r.slots[1].End(true)
		time.Sleep(grace / 2)
		r.slots[2].End(true)
		r.check("wait", r.connect("C"), grace/2)
		r.check("evicted", r.closed, []int{1})
	})

	for name, change := range map[string]func(*Slot){
		"a request arrives": (*Slot).Begin, "a PROXY header arrives": func(s *Slot) { s.SetClient(netip.IPv6Loopback()) },
	} {
		whenFull(t, name, "baaC", func(r *rig) {
			first := r.slots[1]
			time.AfterFunc(grace/2, func() { change(first) })
			r.connect("C")
			r.check("evicted", r.closed, []int{0})
		})
	}
}

func TestRankingIsRenewed(t *testing.T) {
	whenFull(t, "after its share", strings.Repeat("a", 4000), func(r *rig) {
		time.Sleep(grace)
		r.check("wait", r.connect(strings.Repeat("C", 250)), time.Duration(0))
		r.check("status", r.Status(time.Now()), Status{Open: 4000, Limit: 4000, Evicted: 250})
		r.Release(r.slots[250])
		r.check("wait for the next", r.connect("CC"), 20*time.Millisecond)
	})

	whenFull(t, "when it is old", strings.Repeat("aB", 20), func(r *rig) {
		r.connect("C")

		for _, s := range r.slots {
			if s.busy() {
				s.End(true)
				time.Sleep(grace)
			}
		}

		r.connect("C")
		r.check("evicted", r.closed, []int{0, 1})
	})
}

func TestHeaviestYieldsWhileAClientWaits(t *testing.T) {
	for name, makeRoom := range map[string]func(*rig){
		"release": func(r *rig) { r.Release(r.slots[2]) }, "higher limit": func(r *rig) { r.SetLimit(4) },
	} {
		whenFull(t, name, "BAA", func(r *rig) {
			yielding := func() []bool {
				synctest.Wait()
				return []bool{r.MustYield(r.slots[0]), r.MustYield(r.slots[1])}
			}

			go r.connect("c")
			r.check("while it waits", yielding(), []bool{false, true})
			r.check("status", r.Status(time.Now()), Status{Open: 3, Limit: 3, LastFull: time.Now()})
			makeRoom(r)
			r.check("afterwards", yielding(), []bool{false, false})
		})
	}
}
