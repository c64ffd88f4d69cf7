// Package clitest checks the output of commands, for the tests below internal/cli.
package clitest

import (
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Equal fails the test with a diff if got differs from want. what names the value in the message.
func Equal(t *testing.T, what string, want, got any) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// Contains fails the test for each of wants that text lacks.
func Contains(t *testing.T, text string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in:\n%s", want, text)
		}
	}
}

// A BrokenPipe is a writer that always fails with io.ErrClosedPipe.
type BrokenPipe struct{}

func (BrokenPipe) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }
