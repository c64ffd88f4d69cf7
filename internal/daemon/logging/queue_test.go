package logging

import (
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// TestBlockedReader: writing never waits. When the reader returns, it gets the queued lines and the
// number of the others.
func TestBlockedReader(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		var q *Queue
		q = NewQueue(w, func(lines int) { _, _ = fmt.Fprintf(q, "lost %d\n", lines) })

		line := strings.Repeat("x", 1023) + "\n"
		for range queueSize/len(line) + 7 {
			_, _ = io.WriteString(q, line)
		}

		if q.Close(time.Second) {
			t.Error("Close reports an empty queue, but nobody has read it")
		}

		go func() {
			q.Close(time.Hour)
			w.Close()
		}()

		got, err := io.ReadAll(r)
		if want := strings.Repeat(line, queueSize/len(line)) + "lost 7\n"; err != nil || string(got) != want {
			t.Errorf("read %d bytes that end in %q, %v; want %d", len(got), got[max(0, len(got)-20):], err, len(want))
		}
	})
}

// A fullDisk refuses the first writes.
type fullDisk struct {
	refusals int
	text     []byte
}

func (d *fullDisk) Write(p []byte) (int, error) {
	d.refusals--
	if d.refusals >= 0 {
		return 0, syscall.ENOSPC
	}
	d.text = append(d.text, p...)
	return len(p), nil
}

func TestFailedWritesAreCounted(t *testing.T) {
	t.Parallel()

	disk := &fullDisk{refusals: 2}
	var q *Queue
	q = NewQueue(disk, func(lines int) { _, _ = fmt.Fprintf(q, "lost %d\n", lines) })
	for i := range 3 {
		_, _ = fmt.Fprintln(q, i)
	}

	if !q.Close(time.Minute) || string(disk.text) != "2\nlost 2\n" {
		t.Errorf("the log has %q", disk.text)
	}
}
