package must

import (
	"fmt"
	"strings"
	"testing"
)

// A Shell checks the scripts that a test runs on one machine of its lab.
type Shell struct {
	t    testing.TB
	host string
	try  func(script string) (string, error)
}

// NewShell returns the shell of the machine host. try runs a script there, and returns all that it printed.
func NewShell(t testing.TB, host string, try func(script string) (string, error)) Shell {
	return Shell{t, host, try}
}

// Run runs a script that must succeed, and print each of want. It returns the output.
func (s Shell) Run(script string, want ...string) string {
	s.t.Helper()
	out, err := s.try(script)
	NoError(s.t, err)
	NoError(s.t, s.prints(script, out, want))
	return out
}

// Fails is Run for a script that must fail.
func (s Shell) Fails(script string, want ...string) {
	s.t.Helper()
	out, err := s.try(script)
	if err == nil {
		s.t.Fatalf("on %s: %s: succeeded, want an error\n%s", s.host, script, out)
	}
	NoError(s.t, s.prints(script, out, want))
}

// Await repeats a script until it succeeds and prints each of want.
func (s Shell) Await(script string, want ...string) {
	s.t.Helper()

	Retry(s.t, func() error {
		out, err := s.try(script)
		if err != nil {
			return err
		}
		return s.prints(script, out, want)
	})
}

// prints ignores how the output is aligned and wrapped.
func (s Shell) prints(script, out string, want []string) error {
	for _, text := range want {
		if !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
			return fmt.Errorf("on %s: %s: want %q in:\n%s", s.host, script, text, out)
		}
	}
	return nil
}
