package devices

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// A Host is a network namespace as "ip netns add" makes it.
type Host struct{ name string }

func newHost(t *testing.T, name string) Host {
	t.Helper()

	must.Run(t, "ip", "netns", "add", name)
	t.Cleanup(func() {
		if out, err := exec.Command("ip", "netns", "delete", name).CombinedOutput(); err != nil {
			t.Errorf("%v: %s", err, out)
		}
	})

	h := Host{name}
	h.ip(t, "link set lo up")
	return h
}

// Do runs f on a thread in the host's namespace.
func (h Host) Do(f func() error) error {
	return links.InNamed(h.name, f)
}

// in returns what open makes in a host's namespace.
func in[T any](t *testing.T, h Host, open func() (T, error)) (made T) {
	t.Helper()
	must.NoError(t, h.Do(func() (err error) {
		made, err = open()
		return err
	}))
	return made
}

// try runs a command line, and returns all that it prints.
func (h Host) try(line, input string) (string, error) {
	words := strings.Fields(line)
	var out strings.Builder
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Stdin = strings.NewReader(input)
	cmd.Stdout = &out
	cmd.Stderr = &out

	err := h.Do(cmd.Run)
	return out.String(), err
}

func (h Host) run(t *testing.T, line string, input ...string) string {
	t.Helper()
	out, err := h.try(line, strings.Join(input, "\n")+"\n")
	if err != nil {
		t.Fatalf("%s: %s %q: %v\n%s", h.name, line, input, err, out)
	}
	return out
}

// ip runs commands of ip(8), with semicolons between them, in one process: an emulated machine starts them slowly.
func (h Host) ip(t *testing.T, format string, args ...any) {
	t.Helper()
	h.run(t, "ip -batch -", strings.Split(fmt.Sprintf(format, args...), ";")...)
}

func (h Host) offload(t *testing.T, device string, which lab.Offload, on bool) {
	t.Helper()
	must.NoError(t, h.Do(func() error { return which.Set(device, on) }))
}
