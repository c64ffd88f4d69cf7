package system

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/binary"
	"github.com/drover-lvs/drover/test/need"
)

var (
	program   string // drover, built once
	runFolder string // where it keeps its pins: not a real installation's
)

// Main runs the tests of a package that uses this harness, and exits.
func Main(m *testing.M) {
	need.Root(need.All(m))

	flag.Parse()

	status, err := runTests(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, "system tests:", err)
		os.Exit(1)
	}

	os.Exit(status)
}

// soak lengthens the tests that flood or that act at random moments. `make soak` sets it.
var soak = flag.Int("soak", 1, "how many times as long the storms and floods last")

// longer multiplies a duration by -soak.
func longer(d time.Duration) time.Duration { return d * time.Duration(*soak) }

func runTests(m *testing.M) (status int, err error) {
	run, err := leftover.Begin()
	if err != nil {
		return 1, err
	}
	defer func() { err = errors.Join(err, leftBehind(), run.End()) }()

	program = filepath.Join(run.Folder(), "drover")
	runFolder = run.RunFolder()

	install := binary.Install
	if *race {
		install = binary.InstallWithRaceDetector
		check, errRace := collectRaces()
		if errRace != nil {
			return 1, errRace
		}
		defer func() { err = errors.Join(err, check()) }()
	}

	if err := install(program); err != nil {
		return 1, err
	}

	// Most of the tests wait for timeouts, not for a CPU.
	if n, ok := flag.Lookup("test.parallel").Value.(flag.Getter).Get().(int); ok && n < 4 {
		if err := flag.Set("test.parallel", "4"); err != nil {
			return 1, err
		}
	}

	return m.Run(), nil
}

// leftBehind returns an error that names the remaining pins. The last lab to go down should have removed their mount
// and its folder.
func leftBehind() error {
	if os.Remove(filepath.Join(runFolder, "proxy")) == nil { // proxies share this folder, and leave it empty
		_ = os.Remove(runFolder) // what else is in it is reported below
	}

	if _, err := os.Stat(runFolder); errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	pins, err := filepath.Glob(filepath.Join(runFolder, "*", "*"))
	return errors.Join(err, fmt.Errorf("left behind: %s: %q", runFolder, pins))
}

// labPrefix begins the names of this process's labs.
func labPrefix() string { return leftover.Prefix() }

// families are tested alike.
var families = []lab.Family{lab.V4, lab.V6}
