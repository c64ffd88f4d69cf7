package vrrp

import (
	"slices"
	"testing"
	"time"
)

// TestGroupAfterSplit: when two MASTERs meet again, the winner announces the addresses of every
// member of the group, whichever advert arrives first.
func TestGroupAfterSplit(t *testing.T) {
	t.Parallel()

	const interval = 100 * time.Millisecond
	now := dawn.Add(time.Second)
	masters := func(s Settings) []*Machine {
		s.Version = 3
		s.Interval = interval
		s.DownAdverts = 3
		s.HigherSend = true

		members := []*Machine{NewMachine(s), NewMachine(s)}
		NewGroup(members...)

		for _, m := range members {
			m.Start(dawn)
		}

		for at := dawn; at.Before(now); at = at.Add(time.Millisecond) {
			for _, m := range members {
				m.Tick(at)
				m.TakeActions()
			}
		}

		return members
	}

	high, low := addr("192.0.2.1"), addr("192.0.2.2")
	winners := masters(Settings{Priority: 150, Source: high})
	losers := masters(Settings{Priority: 100, Source: low})
	losers[0].Receive(now, &Advert{Version: 3, Priority: 150, Interval: interval}, high)

	for i, winner := range winners {
		for _, action := range losers[i].TakeActions() {
			if action.Kind == Send {
				winner.Receive(now, &Advert{Version: 3, Priority: action.Priority, Interval: interval}, low)
			}
		}

		if actions := winner.TakeActions(); !slices.Contains(actions, Action{Kind: Announce}) {
			t.Errorf("member %d does %+v, want it to announce its addresses", i, actions)
		}
	}
}
