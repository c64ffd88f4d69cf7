package connsync

import (
	"fmt"
	"maps"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// A fakeOperator holds one host's overrides, and keeps the newest for each key.
type fakeOperator struct {
	mu     sync.Mutex // protects what follows
	all    map[string]Override
	is     *Overrides
	latest func()
}

func newOperator() *fakeOperator {
	return &fakeOperator{all: map[string]Override{}, is: NewOverrides(nil), latest: func() {}}
}

func (o *fakeOperator) words() *Overrides {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.is
}

func (o *fakeOperator) receive(overrides []Override) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for _, w := range overrides {
		if w.Updated.After(o.all[w.Key].Updated) {
			o.all[w.Key] = w
		}
	}

	var list []Override
	for _, w := range o.all {
		list = append(list, w)
	}

	o.is = NewOverrides(list)
}

func (o *fakeOperator) say(about, text string) {
	o.receive([]Override{{about, time.Now(), []byte(text)}})
	o.latest()
}

func (o *fakeOperator) len() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.all)
}

func (o *fakeOperator) texts() map[string]string {
	o.mu.Lock()
	defer o.mu.Unlock()

	texts := map[string]string{}
	for about, w := range o.all {
		texts[about] = string(w.Value)
	}

	return texts
}

// operated returns a site whose hosts share overrides, except for those listed as older.
func operated(t *testing.T, hosts int, older ...int) *site {
	tables := make([]*fakeTable, hosts)
	for i := range tables {
		tables[i] = newFakeTable()
	}

	s := newSite(t, tables...)
	s.operators = map[int]*fakeOperator{}
	for i := range tables {
		s.stops[i]()
		s.operators[i] = newOperator()
	}

	for _, i := range older {
		delete(s.operators, i)
	}

	for i := range tables {
		s.start(i)
	}

	return s
}

// agreed reports whether all hosts have the same overrides. Tests poll it, so it copies nothing
// while their numbers differ.
func (s *site) agreed() bool {
	for _, o := range s.operators {
		if o.len() != s.operators[0].len() {
			return false
		}
	}

	first := s.operators[0].texts()
	for _, o := range s.operators {
		if !maps.Equal(first, o.texts()) {
			return false
		}
	}

	return true
}

// agree waits until all hosts have the same overrides, and returns how long that took.
func (s *site) agree(limit time.Duration, when string) time.Duration {
	s.t.Helper()

	for began := time.Now(); ; time.Sleep(time.Millisecond) {
		if s.agreed() {
			return time.Since(began)
		}

		if time.Since(began) > limit {
			for i, o := range s.operators {
				s.t.Errorf("%s: after %v host %d has not heard what host 0 has (-want +got):\n%s",
					when, limit, i, cmp.Diff(s.operators[0].texts(), o.texts()))
			}
			s.t.FailNow()
		}
	}
}

// TestOverrides: an override reaches every director, even over a bad network, after an absence, or
// after a loss of state. The newest wins.
func TestOverrides(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := operated(t, 3)
		s.waitSynced(5*time.Second, "at the beginning")
		s.operators[1].say("rs1", "disabled")
		if took := s.agree(time.Second, "a word"); took > 20*time.Millisecond {
			t.Errorf("a word took %v", took)
		}
		s.network.set(0.3, 0.1, 10*time.Millisecond, nil)
		for n := range 600 {
			s.operators[n%3].say(fmt.Sprint("rs", n), fmt.Sprintf("weight %d of a server with a story that is as long as this", n))
		}
		t.Logf("600 words took %v", s.agree(time.Minute, "many words, over a bad network"))

		s.network.set(0, 0, time.Millisecond, func(from, to netip.AddrPort) bool { return from.Addr().As4()[3] != 1 && to.Addr().As4()[3] != 1 })
		s.operators[0].say("rs1", "older")
		s.operators[2].say("rs2", "older")
		time.Sleep(5 * time.Second)
		s.operators[1].say("rs1", "newer")
		s.operators[0].say("rs2", "newer")
		time.Sleep(time.Second)
		s.network.set(0, 0, time.Millisecond, nil)
		s.agree(10*time.Second, "after they were apart")
		if got := s.operators[2].texts(); got["rs1"] != "newer" || got["rs2"] != "newer" {
			t.Errorf("after they were apart: rs1 %s, rs2 %s", got["rs1"], got["rs2"])
		}

		s.stops[0]()
		s.operators[0] = newOperator()
		s.start(0)
		for !s.peers[0].Status().Synced {
			time.Sleep(time.Millisecond)
		}
		if n := len(s.operators[0].texts()); n != 600 {
			t.Errorf("who starts without a memory is in step, and has heard %d of 600 words", n)
		}
	})
}

// TestOlderPeer: a peer whose version lacks overrides is sent none, and stays synced.
func TestOlderPeer(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := operated(t, 3, 1)
		s.operators[0].say("rs1", "disabled")
		s.tables[1].set(numbered(1))
		s.waitSynced(5*time.Second, "with one older")
		s.agree(time.Second, "the newer two")
		time.Sleep(time.Minute)
		s.waitSynced(time.Second, "later")
		if refused := s.peers[1].Status().Counts.Refused; len(refused) > 0 {
			t.Errorf("the older one has refused %v", refused)
		}

		s.stops[2]()
		time.Sleep(2 * peerTimeout)
		before := s.network.kinds()[kindOverrides]
		s.operators[0].say("rs1", "enabled")
		time.Sleep(time.Second)
		if n := s.network.kinds()[kindOverrides] - before; before == 0 || n > 0 {
			t.Errorf("%d datagrams of words went to both, %d to the older one alone", before, n)
		}
	})
}

// kinds counts the recorded datagrams by kind.
func (n *fakeNetwork) kinds() map[kind]int {
	counts := map[kind]int{}
	for _, b := range n.recorded() {
		counts[kind(b[5])]++
	}
	return counts
}
