//go:build packages

package packages

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab/debian"
)

var (
	work string // the machines' disks
	made string // the packages that `make packages` wrote
)

// inner is set in the process that runs the tests. Its parent cleans up after it, however it ends.
const inner = "DROVER_PACKAGES_INNER"

// processPrefix begins the names of what this run makes.
func processPrefix() string { return "pk" + os.Getenv(inner) + "-" }

func TestMain(m *testing.M) {
	if os.Getenv(inner) != "" {
		made = os.Getenv("DROVER_PACKAGES")
		work = os.Getenv("DROVER_WORK")
		os.Exit(m.Run())
	}

	status, err := runTests()
	if err != nil {
		fmt.Fprintln(os.Stderr, "test/packages:", err)
		status = 1
	}

	os.Exit(status)
}

func runTests() (status int, err error) {
	if os.Geteuid() != 0 {
		return 1, errors.New("needs root: it boots machines in namespaces")
	}
	if made, err = filepath.Abs(cmp.Or(os.Getenv("DROVER_PACKAGES"), "../../bin/packages")); err != nil {
		return 1, err
	}
	if work, err = os.MkdirTemp("", "drover-packages-"); err != nil {
		return 1, err
	}
	if err := os.Setenv(inner, strconv.Itoa(os.Getpid())); err != nil {
		return 1, err
	}

	tests := exec.Command(os.Args[0], os.Args[1:]...)
	tests.Env = append(os.Environ(), "DROVER_PACKAGES="+made, "DROVER_WORK="+work)
	tests.Stdout = os.Stdout
	tests.Stderr = os.Stderr
	signal.Notify(make(chan os.Signal, 1), unix.SIGINT, unix.SIGTERM) // they are for the tests; what is below comes after them

	err = tests.Run()
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		return 1, tidy()
	}

	return 0, errors.Join(err, tidy())
}

// tidy removes what the tests have left behind, for example after a timeout. Each leftover namespace is an error.
func tidy() error {
	left, err := filepath.Glob("/run/netns/" + processPrefix() + "*")
	for _, path := range left {
		err = errors.Join(err, fmt.Errorf("left behind: %s", path), exec.Command("ip", "netns", "delete", filepath.Base(path)).Run())
	}
	// The machines end with the tests, and their disks can be removed when they have.
	return errors.Join(err, poll(func() error { return os.RemoveAll(work) }))
}

// onEachRelease runs a test on Debian 12 and on 13, each time with a new network that has a client.
func onEachRelease(t *testing.T, name string, test func(*testing.T, *network)) {
	t.Parallel()

	for _, release := range []debian.Release{debian.Bookworm, debian.Trixie} {
		t.Run(release.String(), func(t *testing.T) {
			t.Parallel()
			n := newNetwork(t, fmt.Sprintf("%s%d", name, release))
			n.release = release
			n.connect("client", "192.0.2.10")
			t.Cleanup(func() { n.disconnect("client") })
			test(t, n)
		})
	}
}

// packageFile returns the path of a package from make packages.
func packageFile(t *testing.T, pattern string) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(made, pattern))
	if err != nil || len(found) != 1 {
		t.Fatalf("%s in %s: %v (%v): make packages writes them", pattern, made, found, err)
	}
	return found[0]
}
