package vrrp

import (
	"testing"
	"time"
)

// TestGroup: either all members are MASTER or none.
func TestGroup(t *testing.T) {
	t.Parallel()

	settings := Settings{Version: 3, Priority: 100, Interval: 100 * time.Millisecond, DownAdverts: 3, Source: addr("192.0.2.1")}
	now := dawn
	a, b := NewMachine(settings), NewMachine(settings)
	g := NewGroup(a, b)

	drive := func(d time.Duration, each func()) {
		for end := now.Add(d); now.Before(end); now = now.Add(time.Millisecond) {
			each()
			a.Tick(now)
			b.Tick(now)
		}
	}

	expect := func(what string, want State) {
		t.Helper()
		if a.State() != want || b.State() != want || g.State() != want {
			t.Fatalf("%s: %s and %s, the group %s; want %s", what, a.State(), b.State(), g.State(), want)
		}
	}

	advert := &Advert{Version: 3, Priority: 200, Interval: settings.Interval}
	a.Start(now)
	b.Start(now)

	n := 0
	drive(2*time.Second, func() {
		n++
		if n%50 == 0 { // another router is MASTER for b only
			b.Receive(now, advert, addr("192.0.2.2"))
		}
	})

	expect("one would, the other not", Backup)
	drive(time.Second, func() {})
	expect("both would", Master)
	a.TakeActions()
	b.TakeActions()
	b.Receive(now, advert, addr("192.0.2.2"))
	expect("one has to give way", Backup)
	if actions := a.TakeActions(); len(actions) != 2 || actions[0].Kind != Send || actions[0].Priority != 0 {
		t.Errorf("the other does %+v, want an advert of priority 0 first", actions)
	}

	drive(time.Second, func() {})
	expect("both would, again", Master)
	a.setFault(now, true, "eth0 is down")
	expect("one has a fault", Failed)
	drive(time.Second, func() {})
	expect("it lasts", Failed)
	a.setFault(now, false, "eth0 is up")
	expect("it is over", Backup)
	drive(time.Second, func() {})
	expect("both would, once more", Master)
}

// setFault gives a machine a fault or clears it, as a Runner does.
func (m *Machine) setFault(now time.Time, failed bool, why string) {
	m.failed = failed
	for _, member := range m.group.membersOf(m) {
		member.applyFault(now, why)
	}
}
