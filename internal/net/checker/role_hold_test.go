package checker

import (
	"strings"
	"testing"
	"time"
)

func TestHoldIsBounded(t *testing.T) {
	for name, asks := range map[string]func(second int) bool{
		"without a break": func(int) bool { return true },
		"with breaks":     func(second int) bool { return second%5 != 4 },
	} {
		var h hold
		begin := time.Now()
		held := 0
		for second := range 120 {
			if h.update(begin.Add(time.Duration(second)*time.Second), 1, asks(second)) {
				held++
			}
		}

		if held != 30 {
			t.Errorf("%s: held for %d s of two minutes, want 30", name, held)
		}
		if !h.update(begin.Add(119*time.Second), 2, true) {
			t.Errorf("%s: the next primary gets no hold", name)
		}
	}
}

func TestEachHoldIsConfirmed(t *testing.T) {
	var h hold
	role := &Role{Writer: true}
	for i, step := range []struct{ asked, confirm, held bool }{
		{true, false, false},
		{true, true, true},
		{true, false, true},
		{false, true, true}, // the confirmation is late
		{true, false, false},
	} {
		h.update(time.Now(), 1, step.asked)
		if step.confirm {
			h.confirmed.Store(true)
		}
		if got := strings.Contains(h.columns(role), markHeldSQL); got != step.held {
			t.Errorf("step %d: reports a hold: %t", i, got)
		}
	}
}
