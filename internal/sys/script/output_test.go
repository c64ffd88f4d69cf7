package script

import (
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// TestLateReader: a program's output is kept even if the deadline passes before anything was read.
func TestLateReader(t *testing.T) {
	t.Parallel()

	o, err := newOutput()
	must.NoError(t, err)
	must.NoError(t, o.reader.SetReadDeadline(time.Unix(1, 0)))
	o.done <- <-o.done // waits until the reading goroutine has given up
	if _, err := o.writer.WriteString("broken\n"); err != nil {
		t.Fatal(err)
	}
	if got := o.finish(); got != "broken" {
		t.Errorf("got %q, want %q", got, "broken")
	}
}
