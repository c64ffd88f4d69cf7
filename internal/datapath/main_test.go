package datapath

import (
	"fmt"
	"os"
	"runtime/debug"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

func TestMain(m *testing.M) {
	if err := seedRapid(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}

	// The heap is small, and each parsed BPF object leaves megabytes of garbage. The benchmarks run
	// without -short, and keep the default.
	if testing.Short() {
		debug.SetGCPercent(400)
	}

	os.Exit(leftover.Tests(m))
}

// waitTimeout is the timeout for steps that promise no deadline. It allows for a busy machine.
const waitTimeout = 30 * time.Second

// mountedFolder returns the folder of a new network namespace, on a BPF file system of the test's own.
func mountedFolder(t *testing.T) folder {
	t.Helper()

	links.PrivateRun(t)
	links.Enter(t)
	must.NoError(t, pins.Mount())

	f, err := ownFolder()
	must.NoError(t, err)
	return f
}
