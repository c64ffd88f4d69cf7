// Package harness has what the tests below test/fleet share.
package harness

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab/leftover"
)

// Timeout is how long a test waits for anything. It is far away, for slow machines.
const Timeout = 2 * time.Minute

// Program is the drover under test.
var Program = os.Getenv("DROVER")

// Main runs a package's tests, and then removes whatever they have left.
func Main(m *testing.M) {
	if err := run(m); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(m *testing.M) error {
	if _, err := os.Stat(Program); err != nil {
		return fmt.Errorf("set DROVER to the program, as make test-fleet does: %w", err)
	}

	r, err := leftover.Begin()
	if err != nil {
		return err
	}

	m.Run() // the test binary exits with its result
	return r.End()
}

// Eventually polls until complaint returns "". After Timeout, it ends the test with the last complaint.
func Eventually(t testing.TB, complaint func() string) {
	t.Helper()

	for deadline := time.Now().Add(Timeout); ; time.Sleep(50 * time.Millisecond) {
		text := complaint()
		if text == "" {
			return
		}

		if time.Now().After(deadline) {
			t.Fatalf("after %v: %s", Timeout, text)
		}
	}
}
