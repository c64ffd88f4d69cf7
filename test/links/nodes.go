package links

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/vishvananda/netns"

	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/test/must"
)

// In runs f on a thread in a network namespace. The processes that f starts are there too.
func In(ns netns.NsHandle, f func() error) error {
	return namespace.OnOwnThread(func() error {
		if err := netns.Set(ns); err != nil {
			return err
		}
		return f()
	})
}

// InNamed is In for a namespace that `ip netns add` has made.
func InNamed(name string, f func() error) error {
	ns, err := netns.GetFromName(name)
	if err != nil {
		return err
	}
	defer ns.Close()
	return In(ns, f)
}

// Nodes are the named namespaces of one test. A namespace's name is Prefix and the node's name. The
// node "" is the host.
type Nodes struct {
	*testing.T
	Prefix string
}

// In runs f on a thread in a node's namespace.
func (n Nodes) In(node string, f func() error) error {
	if node == "" {
		return namespace.OnOwnThread(f)
	}
	return InNamed(n.Prefix+node, f)
}

// Exec runs a program on a node, and returns its output and exit status. It ends the test if the program can't start.
func (n Nodes) Exec(node, stdin string, args ...string) (output string, exit int) {
	n.Helper()

	must.NoError(n.T, n.In(node, func() error {
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Stdin = strings.NewReader(stdin)
		out, err := cmd.CombinedOutput()
		output = string(out)
		exit = cmd.ProcessState.ExitCode()
		if errors.As(err, new(*exec.ExitError)) {
			return nil
		}

		return err
	}))

	return output, exit
}

// IP runs lines of iproute2 on a node. In them, @ stands for Prefix.
func (n Nodes) IP(node, lines string) {
	n.Helper()
	if output, exit := n.Exec(node, strings.ReplaceAll(lines, "@", n.Prefix)+"\n", "ip", "-batch", "-"); exit != 0 {
		n.Fatalf("%s: %s: %s", node, lines, output)
	}
}

// Sysctl writes a node's setting below net/ipv4.
func (n Nodes) Sysctl(node, setting, value string) {
	n.Helper()
	must.NoError(n.T, n.In(node, func() error {
		return os.WriteFile("/proc/sys/net/ipv4/"+setting, []byte(value), 0o644)
	}))
}
