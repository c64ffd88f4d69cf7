package reach

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

// A director is a part with one FULLNAT service, whose checks run every 5 s, and all that the part sees.
type director struct {
	*Part
	servers, state string
	eth1           status.LinkState
	givesWay       bool
}

func newDirector(t *testing.T) *director {
	d := &director{servers: "PP", state: "MASTER"}
	d.Part = New(Options{
		Pools: func() any {
			return status.Section(func(s *status.Snapshot) {
				s.VirtualServers = []status.VirtualStatus{*poolOf("[192.0.2.1]:tcp:80", d.servers)}
			})
		},
		Routers: func() any {
			return status.Section(func(s *status.Snapshot) { s.VRRP = []status.RouterStatus{{Name: "VI_1", State: d.state}} })
		},
		SetCutOff: func(names map[string]bool) { d.givesWay = names["VI_1"] },
	})

	d.readNetwork = func() (network, error) { return twoLinks(d.eth1), nil }
	d.Set(load(t, instance(1)+virtual("192.0.2.1 80", "FNAT", "")))
	return d
}

func (d *director) shown() []status.Outage {
	var s status.Snapshot
	d.Status().(status.Section)(&s)
	return s.Outages
}

func TestWhenItGivesWay(t *testing.T) {
	t.Parallel()

	// Each letter is a second. The faults are failed checks and a dead link, and the states are MASTER and BACKUP.
	for name, row := range map[string]struct{ faults, states, want string }{
		"a MASTER waits for the others' checks": {".ccccccccc..", "MMMMMMMMMMMM", "........xx.."},
		"a MASTER waits less for a link":        {".llllcc.....", "MMMMMMMMMMMM", "...xxxx....."},
		"a short fault starts the wait again":   {"cccccc.ccccc", "MMMMMMMMMMMM", "............"},
		"a BACKUP is slow to recover":           {".cc.........", "BBBBBBBBBBBB", ".xxxxxxxx..."},
		"a link that flaps":                     {"l....l....l.", "BBBBBBBBBBBB", "xxxxxxxxxxxx"},
		"a BACKUP that has to take over":        {"cccc........", "BBMMBBMMMMMM", "xxxxxx......"},
		"a MASTER that was replaced in time":    {"cc..........", "MMBBBBBBBBBB", "............"},
	} {
		d := newDirector(t)
		got := ""
		began := time.Now()
		for i, fault := range row.faults {
			d.servers = map[rune]string{'.': "PP", 'l': "PP", 'c': "FF!"}[fault]
			d.eth1 = map[rune]status.LinkState{'l': status.LinkNoCarrier}[fault]
			d.state = map[byte]string{'M': "MASTER", 'B': "BACKUP"}[row.states[i]]
			must.NoError(t, d.round(began.Add(time.Duration(i)*time.Second), *d.units.Load()))
			got += map[bool]string{false: ".", true: "x"}[d.givesWay]

			shown := d.shown()
			if (len(shown) > 0) != (fault != '.') || len(shown) > 0 && shown[0].GivesWay != d.givesWay {
				t.Errorf("%s: second %d shows %+v", name, i, shown)
			}
		}

		if got != row.want {
			t.Errorf("%s: got %s, want %s", name, got, row.want)
		}
	}
}

func TestWaitIsLimited(t *testing.T) {
	t.Parallel()

	vrrp := &unit{instances: []string{"VI_1"}, lag: time.Hour}
	bgp := &unit{}
	began := time.Now()
	for _, u := range []*unit{vrrp, bgp} {
		var h hold
		for _, second := range []time.Duration{0, 16, 17} {
			h.update(began.Add(second*time.Second), u, &status.Outage{}, true)
			if h.outage.GivesWay != (u == vrrp && second == 17) {
				t.Errorf("%v after %d s: %+v", u.instances, second, h.outage)
			}
		}
	}
}

func TestReloadWithoutFullNAT(t *testing.T) {
	t.Parallel()

	d := newDirector(t)
	d.servers = "FF!"
	d.state = "BACKUP"
	must.NoError(t, d.round(time.Now(), *d.units.Load()))
	d.Set(load(t, instance(1)))
	must.NoError(t, d.round(time.Now(), *d.units.Load()))
	if d.givesWay || len(d.shown())+len(d.holds) > 0 {
		t.Errorf("it gives way: %v, and shows %v", d.givesWay, d.shown())
	}
}

func TestEventsThatWake(t *testing.T) {
	t.Parallel()

	d := newDirector(t)
	wakes := func(kind status.Kind, state string) bool {
		d.wake = make(chan struct{}, 1)
		d.Emit(status.Event{Kind: kind, State: state})
		return len(d.wake) > 0
	}
	if !wakes(status.KindCheck, "DOWN") || wakes(status.KindCheck, "FAILED") || wakes(status.KindWeight, "1") {
		t.Error("want a wake-up only for a check that changes")
	}

	d.Set(load(t, instance(1)))
	if wakes(status.KindCheck, "DOWN") {
		t.Error("an unused part wakes")
	}
}

func TestFailedPartGivesNoWay(t *testing.T) {
	t.Parallel()

	d := newDirector(t)
	broken := errors.New("broken")
	d.servers = "FF!"
	d.state = "BACKUP"

	d.readNetwork = func() (network, error) {
		if d.givesWay {
			return network{}, broken
		}
		return twoLinks(""), nil
	}

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	if err := d.Run(ctx); !errors.Is(err, broken) || d.givesWay {
		t.Errorf("error %v, gives way: %v", err, d.givesWay)
	}
}
