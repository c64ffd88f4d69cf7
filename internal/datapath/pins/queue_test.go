package pins

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// TestLockWaitsItsTurn: a waiter does not give up while the queue moves, however long that takes.
func TestLockWaitsItsTurn(t *testing.T) {
	const (
		lockTimeout = time.Second
		turn        = lockTimeout / 4
	)

	path := t.TempDir()
	var mu sync.Mutex         // protects what follows
	var longest time.Duration // for which the lock did not change hands
	last := time.Now()        // when it last did
	var failures []error
	note := func(err error) {
		mu.Lock()
		defer mu.Unlock()

		longest = max(longest, time.Since(last))
		if err != nil {
			failures = append(failures, err)
		} else if info, err := os.Stat(path); err == nil {
			last = info.ModTime()
		}
	}

	var waiting sync.WaitGroup
	for range 8 {
		waiting.Go(func() {
			unlock, err := LockFolder(path, lockTimeout)
			note(err)
			if err != nil {
				return
			}

			time.Sleep(turn) // what it has the lock for
			unlock()
		})
	}

	waiting.Wait()
	for _, err := range failures {
		if !errors.Is(err, ErrLocked) || longest < lockTimeout { // on a busy machine a holder can really take too long
			t.Errorf("%v; the longest turn took %v", err, longest)
		}
	}
}

// TestLockNamesTheHolder: the timeout's error names the process that holds the lock.
func TestLockNamesTheHolder(t *testing.T) {
	path := t.TempDir()
	holder := exec.Command("flock", "--no-fork", path, "sleep", "600")
	must.NoError(t, holder.Start())
	t.Cleanup(func() {
		_ = holder.Process.Kill()
		_ = holder.Wait() // it was killed
	})

	must.Eventually(t, "flock has the lock and runs sleep", func() bool {
		command, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", holder.Process.Pid))
		must.NoError(t, err)
		return strings.HasPrefix(string(command), "sleep")
	})

	_, err := LockFolder(path, 100*time.Millisecond)
	if !errors.Is(err, ErrLocked) {
		t.Fatalf("error %v, want %v", err, ErrLocked)
	}

	want := fmt.Sprintf(`process %d ("sleep 600")`, holder.Process.Pid)
	if text := err.Error(); !strings.Contains(text, want) || strings.Contains(text, "\n") {
		t.Errorf("error %q, want one line with %q", text, want)
	}
}

func TestParseHolder(t *testing.T) {
	const locks = `1: POSIX  ADVISORY  WRITE 7 00:28:12 0 EOF
2: FLOCK  ADVISORY  WRITE 8 00:28:13 0 EOF
3: FLOCK  ADVISORY  WRITE 9 00:28:12 0 EOF
3: -> FLOCK  ADVISORY  WRITE 10 00:28:12 0 EOF
`

	for file, want := range map[string]holder{"00:28:12": 9, "00:28:13": 8, "00:28:14": 0} {
		if got := parseHolder(locks, file); got != want {
			t.Errorf("%s is held by %d, want %d", file, got, want)
		}
	}
}
