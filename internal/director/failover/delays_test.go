package failover

import (
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// TestDelays: an interface change takes effect only if it outlasts its delay.
func TestDelays(t *testing.T) {
	t.Parallel()

	up := vrrp.Link{Up: true}
	down := vrrp.Link{Reason: "is down"}
	gone := vrrp.Link{Reason: vrrp.LinkGone}
	d := delays{all: []vrrpconf.InterfaceDelay{{Name: "eth0", Down: 2 * time.Second, Up: time.Second}}}
	begin := time.Now()
	for _, c := range []struct {
		at    time.Duration
		link  vrrp.Link
		want  bool
		waits bool
	}{
		{0, up, true, false},
		{time.Second, down, true, true},
		{2 * time.Second, up, true, false},
		{3 * time.Second, down, true, true},
		{4 * time.Second, down, true, true},
		{5 * time.Second, down, false, false},
		{6 * time.Second, up, false, true},
		{7 * time.Second, up, true, false},
		{8 * time.Second, gone, false, false},
	} {
		got, until := d.debounce("eth0", c.link, begin.Add(c.at))
		if got.Up != c.want || until.IsZero() == c.waits {
			t.Errorf("after %v: up %v, waits until %v; want %v, %v", c.at, got.Up, until, c.want, c.waits)
		}
	}
}

// TestProcessDelays: a process change must outlast fork_delay or terminate_delay, depending on its direction.
func TestProcessDelays(t *testing.T) {
	t.Parallel()

	tr := &trackers{processes: map[string]trackState{}}
	p := &vrrpconf.TrackProcess{Name: "p", ForkDelay: time.Second, TerminateDelay: 2 * time.Second}
	begin := time.Now()
	for _, c := range []struct {
		at     time.Duration
		number int
		want   bool
	}{{0, 1, true}, {time.Second, 0, true}, {2 * time.Second, 1, true}, {3 * time.Second, 0, true}, {5 * time.Second, 0, false}, {6 * time.Second, 1, false}, {7 * time.Second, 1, true}} {
		tr.updateProcess(p, trackState{healthy: c.number > 0, number: c.number}, begin.Add(c.at))
		if got := tr.processes["p"].healthy; got != c.want {
			t.Errorf("after %v: %v, want %v", c.at, got, c.want)
		}
	}
}

func TestNewQuorumNeedsNoDelay(t *testing.T) {
	t.Parallel()

	tr := &trackers{processes: map[string]trackState{}}
	p := &vrrpconf.TrackProcess{Name: "p", ForkDelay: time.Second, TerminateDelay: time.Second}
	now := time.Now()

	for _, healthy := range []bool{false, true, false} {
		tr.updateProcess(p, trackState{healthy: healthy, number: 1}, now)
		if got := tr.processes["p"].healthy; got != healthy {
			t.Errorf("healthy is %v, want %v", got, healthy)
		}
	}
}
