package mariadb

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/sys/process"
)

// startLimit is how long we wait for the local server to answer after the restart command has returned.
const startLimit = 2 * time.Minute

// run runs cmd, which the kernel kills if this process dies. The error includes the last line of its stderr.
func run(cmd *exec.Cmd) error {
	runtime.LockOSThread() // Pdeathsig fires when the thread that started the child ends
	defer runtime.UnlockOSThread()

	var complaints bytes.Buffer
	cmd.Stderr = &complaints
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}

	if err := cmd.Run(); err != nil {
		text := strings.TrimSpace(complaints.String())
		return fmt.Errorf("%s: %w: %.300q", cmd.Args[0], err, lastError(text))
	}

	return nil
}

// lastError returns the last line of a program's complaints, or its last SQL error, which may have several lines.
func lastError(text string) string {
	if at := strings.LastIndex("\n"+text, "\nERROR "); at >= 0 {
		return text[at:]
	}
	return text[strings.LastIndexByte(text, '\n')+1:]
}

// socketUnit is the systemd unit for MariaDB's socket activation. While it is in use, MariaDB ignores extra_port.
const socketUnit = "mariadb.socket"

func (c *Config) socketActivated(ctx context.Context) bool {
	is := func(what string) bool { return run(exec.CommandContext(ctx, c.Restart[0], what, socketUnit)) == nil }
	return filepath.Base(c.Restart[0]) == "systemctl" && (is("is-enabled") || is("is-active"))
}

// checkPort returns an error unless the local server listens on the admin port, at the address that the other servers
// use.
func (c *Cluster) checkPort(ctx context.Context) error {
	address := netip.AddrPortFrom(c.self.Address, uint16(c.config.AdminPort)).String()
	conn, err := (&net.Dialer{Timeout: session.AnswerTimeout}).DialContext(ctx, "tcp", address)
	if err != nil {
		return fmt.Errorf("%s does not listen on %s (%s)", c.Flavor(), address, session.Brief(err))
	}
	return conn.Close()
}

// restart restarts the local server with Drover's settings, and locks it again.
func (c *Cluster) restart(ctx context.Context) error {
	if err := c.restartProcess(ctx); err != nil {
		return err
	}

	if c.self.Writable && !c.self.ClaimsPrimary() {
		return fmt.Errorf("%s did not start read-only: make sure that it reads %s, and reads it last",
			c.Flavor(), c.config.SettingsFile)
	}

	return nil
}

// restartProcess runs the command that restarts the local server, waits until the server answers,
// and takes its advisory lock. It does not check that the server started read-only; Cluster.restart
// does.
func (c *Cluster) restartProcess(ctx context.Context) error {
	c.meter.Begin("restarting "+string(c.Flavor()), 0, "")
	defer c.config.markRestart()()

	if _, err := c.Seal(ctx); err != nil {
		return err
	}

	c.self.markDown(errNotConnected)
	cmd := exec.CommandContext(ctx, c.config.Restart[0], c.config.Restart[1:]...)
	cmd.WaitDelay = time.Second // the server may inherit the command's output

	if err := run(cmd); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return fmt.Errorf("restart %s: %w", c.Flavor(), err)
	}

	_ = session.Poll(ctx, startLimit, func() (bool, error) { // lockSelf says why it does not answer
		c.probe(ctx, c.self)
		return c.self.Err == nil, nil
	})

	return c.lockSelf(ctx)
}

// kill ends the local server with SIGKILL. Gentler ways either hang on commits that wait for a
// replica, or report them as done.
func (c *Cluster) kill(ctx context.Context) error {
	pid, err := listener(c.config.Socket)
	if err != nil {
		return fmt.Errorf("find the process behind %s: %w", c.config.Socket, err)
	}

	p, err := os.FindProcess(pid) // holds a pidfd, so the signal can't reach a later process
	if err != nil {
		return err
	}
	defer p.Release() //nolint:errcheck // only closes the pidfd

	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
	start, err := process.Start(pid)
	if err != nil || string(name) != "mariadbd\n" && string(name) != "mysqld\n" {
		return fmt.Errorf("can't find %s's process: end it with kill -9, start it, and run the command again", c.Flavor())
	}

	if err := p.Kill(); err != nil {
		return fmt.Errorf("kill %s: %w", c.Flavor(), err)
	}

	return session.Poll(ctx, startLimit, func() (bool, error) { return !process.Alive(pid, start), nil })
}

// listener returns the PID of the process that listens on the Unix socket at path.
func listener(path string) (int, error) {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return 0, err
	}
	defer unix.Close(fd)

	if err := unix.Connect(fd, &unix.SockaddrUnix{Name: path}); err != nil {
		return 0, err
	}

	peer, err := unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED)
	if err != nil {
		return 0, err
	}

	return int(peer.Pid), nil
}
