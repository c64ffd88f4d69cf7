//go:build bench

package mariadb_test

import (
	"bufio"
	"fmt"
	"os"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

// steps has the cost of a command by the steps of its progress line.
type steps map[string]rounds.Cost

// without returns the total cost, except for the named steps.
func (s steps) without(names ...string) (total rounds.Cost) {
	for _, cost := range s {
		total = total.Plus(cost)
	}
	for _, name := range names {
		total = total.Minus(s[name])
	}
	return total
}

// timed runs drover at a terminal, where it reports each step at once.
func (n *node) timed(args ...string) steps {
	screen, terminal := n.openTerminal()
	defer screen.Close()

	var out strings.Builder
	cmd := n.command(n.t.Context(), append(args, "-f", n.path("drover.conf"))...)
	cmd.Env = append(cmd.Env, "TERM=xterm")
	cmd.Stdout = &out
	cmd.Stderr = terminal

	unix.Sync()
	last := rounds.Clock()
	n.must(n.lab.Start(n.host, cmd))
	terminal.Close()

	costs := steps{}
	var step, line string
	var err error
	for lines := bufio.NewReader(screen); err == nil; {
		line, err = lines.ReadString('\x1b')

		now := rounds.Clock()
		costs[step] = costs[step].Plus(now.Minus(last))
		last = now

		text := strings.TrimSuffix(line[strings.LastIndexByte(line, '\r')+1:], "\x1b")
		step, _, _ = strings.Cut(text, ":")
	}

	if err := cmd.Wait(); err != nil {
		n.t.Fatalf("%q: %v\n%s%s", args, err, &out, line)
	}

	peak := cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss >> 10
	n.t.Logf("%s: its largest process took %d MiB", args[1], peak)
	for step, cost := range costs {
		n.t.Logf("  %-32s %5.1f", step, cost)
	}

	return costs
}

func (n *node) openTerminal() (screen, terminal *os.File) {
	screen = must.Get(os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0))
	n.must(unix.IoctlSetPointerInt(int(screen.Fd()), unix.TIOCSPTLCK, 0))
	number := must.Get(unix.IoctlGetUint32(int(screen.Fd()), unix.TIOCGPTN))

	return screen, must.Get(os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0))
}

// timedPeer runs a script in the node's folder.
func (n *node) timedPeer(script string) rounds.Cost {
	unix.Sync()
	cost := rounds.Measure(func() { n.in(n.host, "bash", "-eo", "pipefail", "-c", "cd "+n.dir+"; "+script) })
	n.t.Logf("%-34.30s %5.1f", script, cost)
	return cost
}
