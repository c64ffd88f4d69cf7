package checker

import (
	"sync/atomic"
	"time"
)

// A switchover and the writer checks of all directors talk through two of MariaDB's user locks, which end with their
// sessions. internal/agent/mariadb has the other side.
//
//   - The switchover takes drover_hold on the primary, to have new connections wait.
//   - A check has drover_open_ID, with its session's ID, until its director has confirmed that they do.
const (
	holdAskedSQL = `IS_USED_LOCK('drover_hold') IS NOT NULL`
	openLockSQL  = `CONCAT('drover_open_', CONNECTION_ID())`
	markOpenSQL  = `IFNULL(IS_USED_LOCK(` + openLockSQL + `), GET_LOCK(` + openLockSQL + `, 0))`
	markHeldSQL  = `RELEASE_LOCK(` + openLockSQL + `)`
)

// DefaultMaxWait is how long new connections wait for a primary, unless the Role says otherwise.
const DefaultMaxWait = 20 * time.Second

// Wait returns how long new connections wait for a primary before they are refused. It is 0 for a reader.
func (r *Role) Wait() time.Duration {
	switch {
	case !r.Writer:
		return 0
	case r.MaxWait == nil:
		return DefaultMaxWait
	}

	return *r.MaxWait
}

// Any account can take a user lock. So a primary gets at most holdBudget of holds in each holdPeriod.
const (
	holdBudget = 15 * time.Second
	holdPeriod = time.Minute
)

// A hold tracks a primary's requests to have new connections wait.
type hold struct {
	confirmed atomic.Bool // the director has applied the hold

	active bool
	epoch  uint64
	period time.Time // when the current period began
	last   time.Time // of the previous update
	spent  time.Duration
}

// update records whether the primary of the given epoch asks for a hold, and reports whether it gets one.
func (h *hold) update(now time.Time, epoch uint64, asked bool) bool {
	if h.active {
		h.spent += now.Sub(h.last)
	} else if asked && (epoch != h.epoch || now.Sub(h.period) >= holdPeriod) {
		h.epoch = epoch
		h.period = now
		h.spent = 0
	}

	was := h.active
	h.last = now
	h.active = asked && h.spent < holdBudget
	if !h.active || !was {
		h.confirmed.Store(false)
	}

	return h.active
}

// columns returns the two columns that a probe selects: whether a hold is asked for, and the check's answer.
func (h *hold) columns(r *Role) string {
	switch {
	case r.Wait() == 0:
		return "0, 0"
	case h.confirmed.Load():
		return holdAskedSQL + ", " + markHeldSQL
	}

	return holdAskedSQL + ", " + markOpenSQL
}

// ConfirmHold lets a check report to its primary that new connections wait. Call it once Result.Holds has taken effect.
func (r *Runner) ConfirmHold(key Key) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if run := r.running[key]; run != nil {
		run.hold.confirmed.Store(true)
	}
}
