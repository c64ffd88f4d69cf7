// Package need skips a test whose machine lacks root or a program, so that go test ./... passes
// for a user who has only Go. A skip hides nothing in CI, where test/suite fails on it.
package need

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"testing"
)

// A Skipper is a test, a benchmark, or the result of All.
type Skipper interface {
	Helper()
	Skipf(format string, args ...any)
}

// Root skips the test unless it runs as root.
func Root(t Skipper) {
	t.Helper()

	if os.Geteuid() != 0 {
		t.Skipf("needs root")
	}
}

// Programs skips the test unless all the programs are installed.
func Programs(t Skipper, names ...string) {
	t.Helper()

	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("needs the program %s", name)
		}
	}
}

// All stands for all tests of a package, in a TestMain that prepares something for them:
//
//	need.Root(need.All(m))
//
// A skip prints its reason and ends the process.
func All(m *testing.M) Skipper { return allTests{m} }

type allTests struct{ m *testing.M }

func (allTests) Helper() {}

func (a allTests) Skipf(format string, args ...any) {
	fmt.Println("skipping this package:", fmt.Sprintf(format, args...))

	// After an empty run, go test says "no tests to run" rather than a plain "ok".
	flag.Parse()
	if err := flag.Set("test.skip", "."); err != nil {
		panic(err)
	}

	os.Exit(a.m.Run())
}
