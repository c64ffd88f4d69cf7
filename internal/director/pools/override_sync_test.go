package pools

import (
	"bytes"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/connsync"
	"github.com/drover-lvs/drover/test/must"
)

// A fakeSync forwards one director's overrides to another, while the two are connected.
type fakeSync struct {
	mu    sync.Mutex // protects what follows
	last  *connsync.Overrides
	other *scene
}

func (f *fakeSync) Say(w *connsync.Overrides) { f.change(func() { f.last = w }) }
func (f *fakeSync) apart()                    { f.change(func() { f.other = nil }) }
func (f *fakeSync) together(other *scene)     { f.change(func() { f.other = other }) }
func (f *fakeSync) change(edit func()) {
	f.mu.Lock()
	defer f.mu.Unlock()

	edit()
	if f.other != nil && f.last != nil {
		f.other.director.ReceiveOverrides(f.last.All())
	}
}

// twoScenes returns two directors that share overrides. The second one's clock is ahead by the given time.
func twoScenes(t *testing.T, ahead time.Duration) (a, b *scene, meet func(bool)) {
	a = newScene(t, virtual(1, 11, 12))
	b = newScene(t, virtual(1, 11, 12))
	a.config.Global.RouterID = "lvs1"
	b.config.Global.RouterID = "lvs2"
	b.now = func() time.Time { return time.Now().Add(ahead) }

	of := [2]*fakeSync{{}, {}}
	a.share = of[0].Say
	b.share = of[1].Say
	a.run()
	b.run()

	meet = func(yes bool) {
		if yes {
			of[0].together(b)
			of[1].together(a)
		} else {
			of[0].apart()
			of[1].apart()
		}

		synctest.Wait()
	}

	meet(true)
	return a, b, meet
}

func (s *scene) say(o status.Override) {
	s.t.Helper()
	_, err := s.director.Override(s.t.Context(), status.ServerQuery{RealServer: "198.51.100.11"}, status.Cause{}, func(status.Override) status.Override { return o })
	must.NoError(s.t, err)
	synctest.Wait()
}

// TestTwoOperators: the newest override wins on both directors, whatever their clocks say, even if it is an enable. An
// override expires on both.
func TestTwoOperators(t *testing.T) {
	t.Parallel()

	const free, taken = "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=1", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=0 198.51.100.12:80=1"
	out := status.Override{Disabled: true}
	for _, ahead := range []time.Duration{0, 30 * time.Second, -30 * time.Second} {
		t.Run(ahead.String(), func(t *testing.T) {
			t.Parallel()

			synctest.Test(t, func(t *testing.T) {
				a, b, meet := twoScenes(t, ahead)
				both := func(when, want string) {
					t.Helper()
					a.wants(when+": here", want)
					b.wants(when+": there", want)
				}

				a.say(out)
				both("disabled here", taken)

				s, err := b.daemon.Snapshot(t.Context())
				if err != nil || s.VirtualServers[0].Servers[0].Override.Director != "lvs1" {
					t.Errorf("the override comes from %+v, %v", s.VirtualServers[0].Servers[0].Override, err)
				}

				b.say(status.Override{})
				both("enabled there", free)
				a.say(out)
				both("disabled here again", taken)
				a.say(status.Override{})

				meet(false)
				a.say(out)
				sleepAll([]*scene{a, b}, time.Minute)
				b.say(status.Override{}) // it was never disabled on b, and this must still win
				meet(true)
				both("apart, enabled last", free)
				meet(false)
				b.say(status.Override{})
				sleepAll([]*scene{a, b}, time.Minute)
				a.say(out)
				meet(true)
				both("apart, disabled last", taken)

				hour := out
				hour.Until = time.Now().Add(time.Hour)
				a.say(hour)
				meet(false)
				sleepAll([]*scene{a, b}, time.Hour+time.Minute)
				both("when its time is up", free)
				meet(true)
				both("and they have met", free)
				a.end()
				b.end()
				a.run()
				a.wants("after a restart", free)
				a.end()
			})
		})
	}
}

// TestWarnNoSync: without connection_sync, the log warns once that an override stays local.
func TestWarnNoSync(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		s := newScene(t, virtual(1, 11, 12))
		s.log = slog.NewTextHandler(&log, nil)
		s.config.VRRP.Instances = []vrrpconf.Instance{{Name: "VI_1"}}
		s.run()
		s.say(status.Override{Disabled: true})
		s.say(status.Override{})
		s.end()
		if n := strings.Count(log.String(), "this override applies only here"); n != 1 {
			t.Errorf("it is said %d times:\n%s", n, &log)
		}
	})
}

// TestOverrideRetention: an override survives a reload that removes its server and one that adds it
// back, but not for ever. Cleared overrides are eventually deleted too.
func TestOverrideRetention(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12))
		var later atomic.Int64 // advances the clock, because a month of ticks would be slow
		s.now = func() time.Time { return time.Now().Add(time.Duration(later.Load())) }
		s.run()
		s.say(status.Override{Disabled: true})

		reload := func(servers ...int) {
			t.Helper()
			s.config = &config.Config{File: "test.conf", VirtualServers: []config.VirtualServer{virtual(1, servers...)}}
			must.NoError(t, s.daemon.Reload(t.Context(), status.Cause{}))
		}

		reload(12)
		reload(11, 12)
		s.wants("it is back at once", "TCP 192.0.2.1:80 wrr: 198.51.100.12:80=1 198.51.100.11:80=0")
		later.Add(int64(overrideRetention + time.Hour))
		reload(11, 12)
		s.wants("much later", "TCP 192.0.2.1:80 wrr: 198.51.100.12:80=1 198.51.100.11:80=0")
		reload(12)
		reload(11, 12)
		s.wants("it was away much later", "TCP 192.0.2.1:80 wrr: 198.51.100.12:80=1 198.51.100.11:80=1")
		s.say(status.Override{})
		later.Add(int64(overrideRetention + time.Hour))
		reload(11, 12)
		s.end()
		if n := len(s.director.overrides); n != 0 {
			t.Errorf("%d words are remembered for ever", n)
		}
	})
}
