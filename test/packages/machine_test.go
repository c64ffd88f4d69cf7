//go:build packages

package packages

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/test/must"
)

// waitTimeout bounds each command and each wait, on a slow host.
const waitTimeout = 2 * time.Minute

// A machine is a Debian with systemd in namespaces of its own. What is on its disk outlives its boots.
type machine struct {
	t       *testing.T
	net     *network
	name    string
	address string
	debian  debian.Machine
	boot    *exec.Cmd
	console *bytes.Buffer
	input   io.Closer // whose end is the machine's
}

// newMachine boots a Debian that is connected to the network. It has keepalived and ipvsadm, and the packages in more.
func newMachine(t *testing.T, n *network, name, address string, more ...string) *machine {
	t.Helper()

	m := &machine{t: t, net: n, name: name, address: address, debian: debian.Machine{Name: name, Folder: filepath.Join(work, n.prefix+name)}}
	system := debian.Minimal(n.release).With("keepalived", "ipvsadm", "nftables", "kmod", "rpm")
	if len(more) > 0 {
		system = system.With(more...)
	}

	root, err := system.Folder(t.Context(), func(debian.Root) {})
	if err == nil {
		err = m.debian.Create(root)
	}

	must.NoError(t, err)

	// The link goes with the machine: systemd runs this as the last thing before the power is off.
	err = m.debian.Put("/usr/lib/systemd/system-shutdown/link", []byte("#!/bin/sh\nip link set eth0 down\n"), 0o755)
	if err = errors.Join(err, m.debian.Put("/etc/ssh/sshd_not_to_be_run", nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			now, _ := m.try("journalctl -b -n 60 -o cat; systemctl --failed; ip address; drover datapath status | head -12; drover status; drover vrrp")
			t.Logf("%s at the end:\n%s\nits console:\n%s", m.name, now, tail(m.console.String(), 40))
		}
		m.cut()
	})

	m.start()
	return m
}

// A step is one thing that an administrator does with a machine. Later steps depend on it.
type step struct {
	name string
	do   func(*testing.T, *machine)
}

func (m *machine) steps(all []step) {
	whole := m.t
	defer func() {
		m.t = whole
		m.net.t = whole
	}()

	for _, s := range all {
		if !whole.Run(s.name, func(t *testing.T) {
			m.t = t
			m.net.t = t
			s.do(t, m)
		}) {
			return
		}
	}
}

// start boots the machine in a new network namespace, so that no network state survives from the last boot.
func (m *machine) start() {
	m.t.Helper()

	m.net.connect(m.name, m.address)
	m.console = &bytes.Buffer{}
	m.boot = m.debian.Boot(debian.Tied)
	m.boot.Stdout = m.console
	m.boot.Stderr = m.console

	input, err := m.boot.StdinPipe() // never written to: it ends with this process
	if err == nil {
		err = m.net.in(m.name, m.boot.Start)
	}

	must.NoError(m.t, err)
	m.input = input

	m.wait("systemd runs", func() error {
		_, err := m.debian.PID()
		return err
	})
}

// booted waits until all units have been started.
func (m *machine) booted() {
	m.t.Helper()
	m.wait("the machine has booted", func() error { return m.debian.Booted(m.t.Context()) })
}

// reboot shuts the machine down cleanly, and boots it again.
func (m *machine) reboot() {
	m.t.Helper()

	out, err := m.try("systemctl poweroff") // the shutdown may kill it before it returns
	ended := make(chan struct{})
	boot := m.boot
	go func() {
		_ = boot.Wait()
		close(ended)
	}()

	select {
	case <-ended:
	case <-time.After(waitTimeout):
		m.t.Fatalf("the machine does not shut down: %v\n%s", err, out)
	}

	m.boot = nil
	m.net.disconnect(m.name)
	m.start()
}

// cut stops the machine and all its processes, as a power cut would.
func (m *machine) cut() {
	if m.boot != nil {
		_ = m.input.Close()
		_ = m.boot.Wait()
	}
	m.net.disconnect(m.name)
}

// try runs a shell command on the machine, and returns its output.
func (m *machine) try(line string) (string, error) {
	ctx, stop := context.WithTimeout(m.t.Context(), waitTimeout)
	defer stop()

	if m.t.Context().Err() != nil { // at the end of the test
		ctx = context.Background()
	}

	out, err := m.debian.Command(ctx, "env", "DEBIAN_FRONTEND=noninteractive", "LC_ALL=C", "sh", "-c", line).CombinedOutput()
	return string(out), err
}

// run is like try, but fails the test on an error.
func (m *machine) run(line string) string {
	m.t.Helper()
	out, err := m.try(line)
	if err != nil {
		m.t.Fatalf("%s# %s: %v\n%s", m.name, line, err, out)
	}
	return out
}

// equals compares the output of a shell command, whatever its exit status.
func (m *machine) equals(line, want string) {
	m.t.Helper()
	got, _ := m.try(line)
	if diff := cmp.Diff(want, got); diff != "" {
		m.t.Errorf("%s (-want +got):\n%s", line, diff)
	}
}

// write puts a file on the machine.
func (m *machine) write(path, text string) {
	m.t.Helper()
	m.run(fmt.Sprintf("mkdir -p $(dirname %s) && cat >%[1]s <<'END-OF-FILE'\n%s\nEND-OF-FILE",
		path, strings.TrimSuffix(text, "\n")))
}

// copyIn copies a file from the host to the machine's /root.
func (m *machine) copyIn(path string) {
	m.t.Helper()

	text, err := os.ReadFile(path)
	pid, errPID := m.debian.PID()
	err = errors.Join(err, errPID)
	if err == nil {
		err = os.WriteFile(fmt.Sprintf("/proc/%d/root/root/%s", pid, filepath.Base(path)), text, 0o755)
	}

	must.NoError(m.t, err)
}

// wait polls until f returns no error.
func (m *machine) wait(what string, f func() error) {
	m.t.Helper()
	if err := poll(f); err != nil {
		m.t.Fatalf("%s: %s: %v", m.name, what, err)
	}
}

// awaitLog waits until the director's journal of this boot contains text, and returns it. journald
// stores lines asynchronously.
func (m *machine) awaitLog(text string) (log string) {
	m.t.Helper()

	m.wait("the director's log", func() error {
		log = m.run("journalctl -b -u drover -o cat")
		if !strings.Contains(log, text) {
			return fmt.Errorf("it lacks %q:\n%s", text, log)
		}
		return nil
	})

	return log
}

func poll(f func() error) error {
	deadline := time.Now().Add(waitTimeout)
	for {
		err := f()
		if err == nil || time.Now().After(deadline) {
			return err
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func tail(text string, lines int) string {
	all := strings.Split(text, "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}
