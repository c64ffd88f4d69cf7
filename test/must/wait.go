package must

import (
	"testing"
	"time"
)

// Timeout bounds a wait that promises no deadline. It is long enough for a slow and busy machine.
const Timeout = 2 * time.Minute

// Eventually polls until holds returns true. After Timeout, it ends the test and names what it waited for.
func Eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	Within(t, Timeout, what, holds)
}

// Within is Eventually with a timeout that is part of what the test checks. The pause grows from 1 ms to 50 ms.
func Within(t testing.TB, timeout time.Duration, what string, holds func() bool) {
	t.Helper()
	for begin := time.Now(); !holds(); time.Sleep(min(time.Millisecond+time.Since(begin)/10, 50*time.Millisecond)) {
		if time.Since(begin) > timeout {
			t.Fatalf("timed out after %v: %s", timeout, what)
		}
	}
}

// Retry calls try until it returns nil. After Timeout, it ends the test with the last error. The
// pause grows from 20 ms to a second, because most tries start a program.
func Retry(t testing.TB, try func() error) {
	t.Helper()

	for begin := time.Now(); ; time.Sleep(min(20*time.Millisecond+time.Since(begin)/4, time.Second)) {
		if err := try(); err == nil || time.Since(begin) > Timeout {
			NoError(t, err)
			return
		}
	}
}
