//go:build twin

package twin

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/binary"
	"github.com/drover-lvs/drover/test/must"
)

var (
	steps    = flag.Int("steps", 0, "have TestFresh compare this many steps")
	seed     = flag.Uint64("seed", rand.Uint64N(1<<32), "the first seed of TestFresh")
	only     = flag.String("only", "", "have TestFixed play only these seeds and files, separated by commas")
	parallel = flag.Int("twins", 16, "how many pairs of twins run at once")
	shrinks  = flag.Int("shrink", 3, "how many differences to shrink")
	repeats  = flag.Int("repeats", 3, "how often a difference must show again, at a slower pace each time")
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(800) // each look at a host leaves netlink buffers behind, and little else lives
	os.Exit(leftover.Tests(m))
}

// newJudge uses the program that DROVER names, or builds it.
func newJudge(t *testing.T) *Judge {
	t.Helper()
	program := filepath.Join(t.TempDir(), "drover")
	must.NoError(t, binary.Install(program))
	mountPins(t)
	return &Judge{Drover: program, Advert: 100 * time.Millisecond, Parallel: *parallel, Shrink: *shrinks, Repeats: *repeats}
}

// mountPins mounts the folder in which directors look for a data path. They don't do that
// themselves in a mount namespace such as Debian 13's.
func mountPins(t *testing.T) {
	t.Helper()

	folder := pins.Root()
	if err := errors.Join(os.MkdirAll(folder, 0o700), unix.Mount("bpf", folder, "bpf", 0, "mode=0700")); err != nil {
		t.Fatalf("mount %s: %v", folder, err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(folder, unix.MNT_DETACH); err != nil {
			t.Errorf("unmount %s: %v", folder, err)
		}
	})
}

// fixedSeeds have no unlisted difference with either version of keepalived.
var fixedSeeds = []uint64{1, 3, 6, 10, 16, 17, 22}

// fixedLength keeps TestFixed short: the seeds run side by side, and a step takes about a second.
const fixedLength = 12

// TestKept plays the scenarios of testdata, and checks that they need each allowance.
func TestKept(t *testing.T) {
	j := newJudge(t)
	j.Run(t, All(Kept(t)))

	for _, a := range allowances {
		if j.allowed[a.String()] == 0 && a.newer == (j.version != "v2.2.7") {
			t.Errorf("no scenario needs the allowance %q: remove it, or keep one in testdata", a)
		}
	}
}

// TestFixed plays the fixed seeds.
func TestFixed(t *testing.T) {
	var scenarios []Scenario
	for _, seed := range fixedSeeds {
		scenarios = append(scenarios, Generate(seed, fixedLength))
	}

	if *only != "" {
		scenarios = nil
		for name := range strings.SplitSeq(*only, ",") {
			scenarios = append(scenarios, named(t, name))
		}
	}

	newJudge(t).Run(t, All(scenarios))
}

// named returns the scenario of a seed or a file.
func named(t *testing.T, name string) Scenario {
	t.Helper()

	if seed, err := strconv.ParseUint(name, 10, 64); err == nil {
		return Generate(seed, Length)
	}

	text, err := os.ReadFile(name)
	must.NoError(t, err)
	return Parse(name, string(text))
}

// TestFresh plays new seeds.
func TestFresh(t *testing.T) {
	if *steps == 0 {
		t.Skip("runs in make soak-twin")
	}
	fmt.Println("the first seed is", *seed)
	newJudge(t).Run(t, Fresh(*seed, *steps))
}
