package debian

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/sys/process"
)

//go:embed boot.sh
var bootScript []byte

// dropped lists the Linux capabilities that a machine runs without, because they would reach the
// host's clock, modules and audit log. This prevents accidents. A machine is no sandbox: its root
// is the host's root.
const dropped = "-sys_time,-sys_module,-sys_rawio,-audit_control,-audit_read,-mac_admin"

// A Machine is a Debian system whose disk is an overlay on a Root. Any process that knows its Folder can use it.
type Machine struct{ Name, Folder string }

// Lifetime selects whether a machine also ends when the standard input of the command from Boot
// closes. A machine always ends on its own shutdown, and on a SIGTERM to that command.
type Lifetime string

// The values of Lifetime. Each says what else ends a machine, besides its shutdown and a SIGTERM to
// the command from Boot.
const (
	Tied Lifetime = "tied" // the end of that command's standard input
	Free Lifetime = "free" // nothing
)

// Create creates the machine's disk as an overlay on root, the folder of a Root.
func (m Machine) Create(root string) error {
	if err := m.Put("/etc/hostname", []byte(m.Name+"\n"), 0o644); err != nil {
		return err
	}
	return errors.Join(os.Symlink(root, filepath.Join(m.Folder, "lower")), os.WriteFile(filepath.Join(m.Folder, "boot.sh"), bootScript, 0o644))
}

// Put writes a file to the disk before the first boot. The modes don't depend on the umask.
func (m Machine) Put(path string, content []byte, mode fs.FileMode) error {
	file := filepath.Join(m.Folder, "upper", path)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}

	for folder := filepath.Dir(file); len(folder) > len(m.Folder); folder = filepath.Dir(folder) {
		if err := os.Chmod(folder, 0o755); err != nil {
			return err
		}
	}

	if err := os.WriteFile(file, content, mode); err != nil {
		return err
	}

	return os.Chmod(file, mode)
}

// Boot returns the command that runs as long as the machine does. Start it in the machine's network namespace.
func (m Machine) Boot(l Lifetime) *exec.Cmd {
	cmd := exec.Command("bash", filepath.Join(m.Folder, "boot.sh"), m.Name, string(l))
	cmd.Env = append(os.Environ(), "DROP="+dropped)
	return cmd
}

// PID returns the host PID of the machine's systemd, or an error if the machine is not running.
func (m Machine) PID() (int, error) {
	var pid int
	var start uint64
	text, _ := os.ReadFile(filepath.Join(m.Folder, "init"))
	if _, err := fmt.Sscan(string(text), &pid, &start); err == nil && process.Alive(pid, start) {
		// Until it has become systemd, its root is the host's.
		if name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)); string(name) == "systemd\n" {
			return pid, nil
		}
	}

	return 0, fmt.Errorf("%s is powered off", m.Name)
}

// Command prepares a program to run on the machine, as root in /root. It fails to start if the machine is off.
func (m Machine) Command(ctx context.Context, args ...string) *exec.Cmd {
	pid, err := m.PID()
	enter := []string{
		"--target", strconv.Itoa(pid), "--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup", "--root", "--wd",
		"/usr/bin/env", "-i", "--chdir=/root", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
		"HOME=/root", "LANG=C.UTF-8", "SYSTEMD_PAGER=", "TERM=" + os.Getenv("TERM"),
		"setpriv", "--bounding-set", dropped, "sh", "-c", `umask 022; exec "$@"`, m.Name,
	}

	cmd := exec.CommandContext(ctx, "nsenter", append(enter, args...)...)
	cmd.WaitDelay = 2 * time.Second // the program outlives a killed nsenter, and holds its pipes
	if err != nil {
		cmd.Err = err
	}

	return cmd
}

// Booted waits until all systemd units of the machine have started. Early in the boot, when
// systemctl can't reach systemd yet, it returns an error without waiting.
func (m Machine) Booted(ctx context.Context) error {
	out, err := m.Command(ctx, "systemctl", "is-system-running", "--wait").CombinedOutput()
	if state := strings.TrimSpace(string(out)); state != "running" && state != "degraded" {
		return fmt.Errorf("%s has not booted: %s (%w)", m.Name, state, err)
	}
	return nil
}
