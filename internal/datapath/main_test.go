package datapath

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/links"
)

func TestMain(m *testing.M) {
	if err := seedRapid(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(leftover.Tests(m))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// waitTimeout is the timeout for steps that promise no deadline. It allows for a busy machine.
const waitTimeout = 30 * time.Second

// eventually polls for a condition, up to a deadline.
func eventually(t *testing.T, within time.Duration, what string, ok func() bool) {
	t.Helper()
	for deadline := time.Now().Add(within); !ok(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("not within %v: %s", within, what)
		}
	}
}

// mountedFolder returns the folder of a new network namespace, on a BPF file system of the test's own.
func mountedFolder(t *testing.T) folder {
	t.Helper()
	links.PrivateRun(t)
	links.Enter(t)
	must(t, pins.Mount())
	f, err := ownFolder()
	must(t, err)
	return f
}
