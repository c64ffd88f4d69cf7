// Package must ends a test when a step fails, or when what it waits for does not happen.
package must

import (
	"os/exec"
	"os/user"
	"testing"
)

// NoError ends the test if err is not nil.
func NoError(t testing.TB, err error) {
	if err != nil {
		t.Helper()
		t.Fatal(err)
	}
}

// Get returns value, or panics if err is not nil. It wraps a call, as in must.Get(os.ReadFile(path)).
func Get[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// Run runs a program in the calling thread's namespace, and returns its standard output and error. It ends the test if
// the program fails.
func Run(t testing.TB, program string, args ...string) string {
	t.Helper()
	out, err := exec.Command(program, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
	return string(out)
}

// UserName returns the name of the user who runs the tests, or panics if that user has no account.
func UserName() string { return Get(user.Current()).Username }
