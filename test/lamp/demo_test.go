//go:build lamp

package lamp

import (
	"bufio"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/sync/errgroup"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/must"
)

// TestDemo plays the demo, and then uses the site that has been through it.
func TestDemo(t *testing.T) {
	name := leftover.Prefix() + "demo"
	out, failed := demoCommand(name, "--keep").CombinedOutput()
	t.Logf("\n%s", out)

	l, err := lab.Open(name)
	must.NoError(t, err)
	t.Cleanup(func() {
		l, err := lab.Open(name) // with the machines that have booted since
		must.NoError(t, err)
		must.NoError(t, exec.Command(program, "lab", "down", "--name", name).Run())
		checkGone(t, l)
	})

	s := lamp.Site{Lab: l}
	defer logsOnFailure(t, s)

	must.NoError(t, failed)
	for line := range strings.SplitSeq(string(out), "\n") {
		if utf8.RuneCountInString(line) > 80 && !strings.Contains(line, name) || strings.Contains(line, "\x1b") {
			t.Errorf("not a plain line of 80 columns: %q", line)
		}
	}

	t.Run("lab commands", func(t *testing.T) { labCommands(t, name) })
	t.Run("the host's settings are read-only", func(t *testing.T) {
		run(t, s, "rs1", "test ! -w /proc/sys/kernel/pid_max; test ! -w /sys/kernel; test -w /proc/sys/net/ipv4/ip_forward")
	})
	useShop(t, s)
	t.Run("a server reboots", func(t *testing.T) { reboot(t, s, "rs2") })
	t.Run("the backup restores", func(t *testing.T) { run(t, s, "rs3", "drover backup verify") })
	t.Run("a browser on the host opens the shop", func(t *testing.T) { openShop(t, s, string(out)) })
	t.Run("the site returns after a blackout", func(t *testing.T) { blackout(t, s) })
}

func demoCommand(name string, args ...string) *exec.Cmd {
	release := strconv.Itoa(int(releaseFor(lab.Apache)))
	return exec.Command(program, append([]string{"demo", "lamp", "--name", name, "--debian", release}, args...)...)
}

// blackout uses a process for each machine, all at once, so it also tests that they keep each other's records.
func blackout(t *testing.T, s lamp.Site) {
	for _, verb := range []string{"stop", "start"} {
		var all errgroup.Group
		for _, node := range s.Machines()[1:] {
			all.Go(exec.Command(program, "lab", verb, "--name", s.Config.Name, node).Run)
		}
		must.NoError(t, all.Wait())
	}

	must.NoError(t, lamp.Await(t.Context(), func() error { return s.Browser().Register(t.Context(), rand.Text()) }))
}

func labCommands(t *testing.T, name string) {
	for _, row := range []struct {
		args, want string
		status     int
	}{
		{"status", "192.0.2.100  192.0.2.101  192.0.2.102", 0},
		{"exec client -- curl -s shop.example.test", "Wool blanket", 0},
		{"exec rs2 -- systemctl is-active rescue", "inactive", 3},
		{"exec rs2 -- nothing", "not found", 127},
		{"curl --count 6", "rs3", 0},
		{"up --lamp", "already up", 1},
		{"stop client", "", 0},
		{"exec client -- true", "client is powered off", 1},
		{"start client", "", 0},
	} {
		words := strings.Fields(row.args)
		cmd := exec.Command(program, append([]string{"lab", words[0], "--name", name}, words[1:]...)...)
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != row.status || !strings.Contains(string(out), row.want) {
			t.Errorf("lab %s: %v, want status %d and %q:\n%s", row.args, err, row.status, row.want, out)
		}
	}
}

func TestInterruptedDemo(t *testing.T) {
	name := leftover.Prefix() + "stop"
	cmd := demoCommand(name)
	cmd.Stderr = t.Output()

	out, err := cmd.StdoutPipe()
	must.NoError(t, err)
	must.NoError(t, cmd.Start())

	for lines := bufio.NewScanner(out); lines.Scan() && !strings.Contains(lines.Text(), "Boot"); {
	}

	l, err := lab.Open(name)
	must.NoError(t, err)
	must.NoError(t, cmd.Process.Signal(os.Interrupt))
	_, _ = io.Copy(io.Discard, out)
	if cmd.Wait() == nil {
		t.Error("the demo reports success")
	}

	checkGone(t, l)
}

// checkGone looks for processes, disks and control groups. Package leftover looks for namespaces and mounts.
func checkGone(t *testing.T, l *lab.Lab) {
	for _, p := range l.Status().Processes {
		group := fmt.Sprintf("drover-%s-%d", p.Node, p.PID)
		must.NoError(t, lamp.Await(context.WithoutCancel(t.Context()), func() error {
			for _, pattern := range []string{l.Machine(p.Node).Folder, "/sys/fs/cgroup/" + group, "/sys/fs/cgroup/*/" + group} {
				if left, _ := filepath.Glob(pattern); len(left) > 0 || p.Process.Alive() {
					return fmt.Errorf("%s is left: process %d, %q", p.Node, p.PID, left)
				}
			}
			return nil
		}))
	}
}
