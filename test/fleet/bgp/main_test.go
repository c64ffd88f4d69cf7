//go:build fleet

// Package bgp tests directors that announce their VIPs, against bird2 and FRR.
package bgp

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lab/fleet"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/fleet/harness"
	"github.com/drover-lvs/drover/test/must"
)

func TestMain(m *testing.M) {
	testing.Init()
	if err := flag.Set("test.parallel", "6"); err != nil { // the tests mostly wait for BGP's timers
		panic(err)
	}
	harness.Main(m)
}

// A site is a fleet whose methods end the test if they fail.
type site struct {
	*fleet.Fleet
	t *testing.T
}

func up(t *testing.T, name string, c *fleet.Config) site {
	t.Helper()

	c.Lab.Name = leftover.Prefix() + name
	c.Lab.Program = harness.Program
	f, err := fleet.Up(t.Context(), *c)
	must.NoError(t, err)
	t.Cleanup(func() {
		for _, node := range append([]string{"router-bird", "bgpd"}, f.Directors...) {
			if log, err := os.ReadFile(f.File(node + ".log")); err == nil && t.Failed() {
				t.Logf("%s:\n%s", node, log)
			}
		}

		if err := f.Down(); err != nil {
			t.Error(err)
		}
	})

	return site{f, t}
}

func (s site) must(err error) {
	s.t.Helper()
	must.NoError(s.t, err)
}

// typed runs a command line on a node, and returns its output.
func (s site) typed(node, line string) string {
	s.t.Helper()
	out, err := s.Exec(s.t.Context(), node, strings.Fields(line)...)
	if err != nil {
		s.t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

func (s site) status(node string) *status.Snapshot {
	s.t.Helper()
	snapshot := &status.Snapshot{}
	s.must(json.Unmarshal([]byte(s.typed(node, "drover status --json")), snapshot))
	return snapshot
}

// await polls until the text that get returns contains all that is wanted.
func (s site) await(get func() string, want ...string) {
	s.t.Helper()

	harness.Eventually(s.t, func() string {
		got := get()
		if slices.ContainsFunc(want, func(text string) bool { return !strings.Contains(got, text) }) {
			time.Sleep(200 * time.Millisecond) // most polls start a program
			return fmt.Sprintf("want %q in:\n%s", want, got)
		}
		return ""
	})
}

// awaitStatus waits for texts in the output of "drover status".
func (s site) awaitStatus(node string, want ...string) {
	s.t.Helper()
	s.await(func() string { return s.typed(node, "drover status") }, want...)
}
