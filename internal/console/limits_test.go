package console

import (
	"fmt"
	"testing"
	"time"
)

func TestOnlyFailuresCount(t *testing.T) {
	t.Parallel()

	var l limits
	now := time.Now()
	b := budget{perSource, "a"}
	for failures := range 10 {
		l.charge(now, b) // a right password
		l.refund(now, b)
		equal(t, fmt.Sprint("wait after failures: ", failures), 0, l.charge(now, b))
	}

	equal(t, "wait after 10", time.Minute, l.charge(now, b))
}

func TestQuota(t *testing.T) {
	t.Parallel()
	q := quota{each: 2}
	equal(t, "admitted", []bool{true, true, false, true}, []bool{q.enter("a"), q.enter("a"), q.enter("a"), q.enter("b")})
	q.leave("a")
	q.leave("b")
	equal(t, "open", map[string]int{"a": 2}, q.open)
}
