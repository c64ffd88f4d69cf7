package forward

import "testing"

// An early answer ends the watch before the attempt does. A second call of the function would block.
func TestScriptStopsWatchingOnce(t *testing.T) {
	calls := 0
	body := scriptBody{stopWatching: func() { calls++ }}

	body.unwatch()
	body.unwatch()

	if calls != 1 {
		t.Errorf("got %d calls, want 1", calls)
	}
}
