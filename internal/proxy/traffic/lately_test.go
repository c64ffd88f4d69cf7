package traffic

import (
	"testing"
	"time"
)

func TestHadRequests(t *testing.T) {
	m := newMeter()
	had := func(at time.Duration) bool { return m.HadRequests(epoch.Add(at), 5*time.Minute) }
	expect(t, "at the start", had(0), false)

	observe(m, 1, time.Minute, "/", 404, time.Millisecond)
	expect(t, "at once", had(time.Minute+time.Second), true)
	expect(t, "four minutes later", had(5*time.Minute+time.Second), true)
	expect(t, "five minutes later", had(6*time.Minute+time.Second), false)
	expect(t, "an hour later", had(61*time.Minute), false)
}
