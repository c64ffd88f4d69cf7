package system

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowTrouble runs a director with a full disk for its log and state, a dead mail server, and
// scripts that never end. It must keep checking servers and notifying systemd.
func TestSlowTrouble(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	cfg := lab.Config{Mode: lab.DR}
	const global = "global_defs {\n notification_email {\n  ops@example.com\n }\n smtp_server 192.0.2.250\n smtp_alert\n script_user root\n}\n"
	text := global + strings.ReplaceAll(pool(cfg, "", 1, 2, 3), "80 {\n  TCP", "80 {\n  notify_down \"/bin/sleep 600\"\n  TCP")
	c, file := directed(t, cfg, text)
	c.serves("11=1 12=1 13=1")

	first := c.process(lab.Director)
	c.signal(first, unix.SIGTERM)
	c.awaitExit(first)

	supervisor := newSupervisor(t)
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	must.NoError(t, err)
	defer full.Close()

	d := c.startDirector(file, supervisor.watch, func(cmd *exec.Cmd) {
		cmd.Args = append(cmd.Args, "-d")
		cmd.Stdout = full
		cmd.Stderr = full
		cmd.Env = append(cmd.Env, "STATE_DIRECTORY="+fullDisk(t), "WATCHDOG_USEC=900000")
	})

	supervisor.hears("READY=1")
	for _, server := range []string{"rs1", "rs2"} {
		c.stopServer(server)
	}

	c.serves("13=1")
	eventually(t, limit, func() string { // it is written to once a second
		if s := c.snapshot(); !strings.Contains(s.StateFileError, "no space left on device") {
			return fmt.Sprintf("the status says of the full disk: %q", s.StateFileError)
		}
		return ""
	})

	must.NoError(t, c.StartServer(t.Context(), "rs1"))
	c.serves("11=1 13=1")
	supervisor.hears("WATCHDOG=1")
	c.signal(lab.Process{PID: d.Process.Pid}, unix.SIGHUP)
	supervisor.hears("RELOADING=1", "READY=1", "WATCHDOG=1")
	c.signal(lab.Process{PID: d.Process.Pid}, unix.SIGTERM)
	supervisor.hears("STOPPING=1")
}

// fullDisk returns a folder on a full file system.
func fullDisk(t *testing.T) string {
	t.Helper()

	folder := t.TempDir()
	must.NoError(t, unix.Mount("tmpfs", folder, "tmpfs", 0, "size=4k"))
	t.Cleanup(func() {
		if err := unix.Unmount(folder, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})

	if err := os.WriteFile(filepath.Join(folder, "filling"), make([]byte, 1<<16), 0o600); !errors.Is(err, unix.ENOSPC) {
		t.Fatalf("the disk is not full: %v", err)
	}

	return folder
}

// A supervisor receives notifications as systemd does (sd_notify(3)).
type supervisor struct {
	t    *testing.T
	path string
	mu   sync.Mutex // protects said
	said []string   // since hears was satisfied
}

func newSupervisor(t *testing.T) *supervisor {
	t.Helper()

	// Not in t.TempDir: a subtest's name makes that too long for a socket. Closing the socket
	// leaves the file to the run's end.
	s := &supervisor{t: t, path: filepath.Join(os.TempDir(), fmt.Sprint("notify-", labsMade.Add(1)))}
	l, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: s.path, Net: "unixgram"})
	must.NoError(t, err)
	t.Cleanup(func() { l.Close() })

	go func() {
		for buffer := make([]byte, 4096); ; {
			n, err := l.Read(buffer)
			if err != nil {
				return
			}

			s.mu.Lock()
			s.said = append(s.said, strings.Fields(string(buffer[:n]))...)
			s.mu.Unlock()
		}
	}()

	return s
}

// watch makes a command report to the supervisor.
func (s *supervisor) watch(cmd *exec.Cmd) { cmd.Env = append(cmd.Env, "NOTIFY_SOCKET="+s.path) }

// hears waits until these notifications have arrived in this order. Others may lie between them.
func (s *supervisor) hears(words ...string) {
	s.t.Helper()

	eventually(s.t, limit, func() string {
		s.mu.Lock()
		defer s.mu.Unlock()

		rest := s.said
		for _, word := range words {
			i := slices.Index(rest, word)
			if i < 0 {
				return "systemd was not told " + word + ", but " + strings.Join(s.said, " ")
			}
			rest = rest[i+1:]
		}

		s.said = rest
		return ""
	})
}
