// Package tier keeps costly tests and rows out of make test. The slices of test/suite run them.
package tier

import (
	"strings"
	"testing"
)

// Slow begins a test that is too costly for make test, and skips it under -short. Slices find such
// a test by its name, so that must begin with TestSlow or TestSoak.
func Slow(t testing.TB) {
	t.Helper()

	if !strings.HasPrefix(t.Name(), "TestSlow") && !strings.HasPrefix(t.Name(), "TestSoak") {
		t.Fatal("no slice would run this test: begin its name with TestSlow")
	}
	if testing.Short() {
		t.Skip("slow")
	}
}
