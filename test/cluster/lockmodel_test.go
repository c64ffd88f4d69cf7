package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

// A grant is one contender's time with the lock. Its times count from the start of the history.
//
// A refusal is not recorded: a waiter, or the lease of a dead holder, is reason enough for one.
type grant struct {
	contender int
	shared    bool
	token     int64
	asked     time.Duration
	got       time.Duration
	// held is the last time at which the contender could rely on the lock: its release, or the expiry that it was
	// promised if that came first. It is before got if the grant arrived too late.
	held time.Duration
}

func (g grant) String() string {
	return fmt.Sprintf("contender %d, shared %t, token %d: asked at %s, held from %s to %s",
		g.contender, g.shared, g.token, g.asked, g.got, g.held)
}

// A lockStep takes the lock, frees it, or does both at once.
type lockStep struct {
	grant
	take, free bool
}

type lockState struct {
	readers, writers   int
	token, writerToken int64 // the highest so far: of all holders, and of the exclusive ones
}

func (s lockState) apply(step lockStep) (ok bool, _ lockState) {
	holders := &s.writers
	if step.shared {
		holders = &s.readers
	}

	if step.take {
		if s.writers > 0 || step.token <= s.writerToken || (!step.shared && (s.readers > 0 || step.token <= s.token)) {
			return false, s
		}

		*holders++
		s.token = max(s.token, step.token)
		if !step.shared {
			s.writerToken = step.token
		}
	}

	if step.free {
		*holders--
	}

	return *holders >= 0, s
}

// checkLocks checks a history against a readers-writer lock whose tokens grow, and are all above floor.
func checkLocks(history []grant, floor int64) porcupine.CheckResult {
	var operations []porcupine.Operation
	for _, g := range history {
		late := g.held <= g.got
		operations = append(operations, porcupine.Operation{Input: lockStep{g, true, late}, Call: int64(g.asked), Return: int64(g.got)})
		if !late {
			operations = append(operations, porcupine.Operation{Input: lockStep{g, false, true}, Call: int64(g.held), Return: int64(g.held)})
		}
	}

	return porcupine.CheckOperationsTimeout(porcupine.Model{
		Init: func() any { return lockState{token: floor, writerToken: floor} },
		Step: func(state, step, _ any) (bool, any) { return state.(lockState).apply(step.(lockStep)) },
	}, operations, limit)
}

func TestLockModel(t *testing.T) {
	writer := func(token int64, asked, got, held time.Duration) grant {
		return grant{token: token, asked: asked, got: got, held: held}
	}
	reader := func(token int64, asked, got, held time.Duration) grant {
		return grant{shared: true, token: token, asked: asked, got: got, held: held}
	}
	for want, histories := range map[porcupine.CheckResult]map[string][]grant{
		porcupine.Ok: {
			"a writer waits for a writer":   {writer(5, 0, 1, 4), writer(6, 2, 5, 6)},
			"readers overlap, in any order": {reader(6, 0, 1, 5), reader(5, 0, 2, 4), writer(7, 0, 6, 7)},
			"a grant arrives after expiry":  {writer(5, 0, 6, 3), writer(6, 1, 4, 8)},
		},
		porcupine.Illegal: {
			"two writers":                        {writer(5, 0, 1, 4), writer(6, 0, 3, 6)},
			"a reader beside a writer":           {writer(5, 0, 1, 4), reader(6, 0, 2, 3)},
			"a writer beside a reader":           {reader(5, 0, 1, 6), reader(6, 0, 1, 2), writer(7, 0, 3, 4)},
			"a token is repeated":                {writer(5, 0, 1, 2), writer(5, 0, 3, 4)},
			"a writer's token below a reader's":  {reader(6, 0, 1, 2), writer(5, 0, 3, 4)},
			"a reader's token below a writer's":  {writer(6, 0, 1, 2), reader(5, 0, 3, 4)},
			"a token from before the history":    {writer(4, 0, 1, 2)},
			"a late grant within another's hold": {writer(5, 0, 1, 9), writer(6, 2, 4, 3)},
		},
	} {
		for name, history := range histories {
			if got := checkLocks(history, 4); got != want {
				t.Errorf("%s: got %s, want %s", name, got, want)
			}
		}
	}
}
