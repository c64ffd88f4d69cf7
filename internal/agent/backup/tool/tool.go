// Package tool runs the programs that backups are made with. None of them outlives the process that started it.
package tool

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// packages names the Debian package of each program.
var packages = map[string]string{
	"tar":            "tar",
	"mariadb-backup": "mariadb-backup",
	"mbstream":       "mariadb-backup",
	"mariadbd":       "mariadb-server",
	"mariadb-binlog": "mariadb-server",
	"mariadb":        "mariadb-client",
	"mysqld":         "mysql-server",
	"mysqlbinlog":    "mysql-server",
	"mysql":          "mysql-client",
}

// A Cmd is an exec.Cmd whose error includes the program's own message from stderr.
type Cmd struct {
	*exec.Cmd
	ctx context.Context
	log tail
}

// Command returns a Cmd for the named program. It sets LC_ALL=C, so the program's messages are in English.
func Command(ctx context.Context, name string, arguments ...string) *Cmd {
	c := &Cmd{Cmd: exec.CommandContext(ctx, name, arguments...), ctx: ctx}
	// With NOTIFY_SOCKET, a throw-away server would report to systemd in the agent's name.
	c.Env = append(os.Environ(), "LC_ALL=C", "TAR_OPTIONS=", "NOTIFY_SOCKET=")
	c.Stderr = &c.log
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
	return c
}

// Run runs the program and waits for it. If the program fails, the error wraps an *exec.ExitError,
// unless the cause lies outside it: the context has ended, the program is not installed, the disk
// is full, or it got SIGKILL.
func (c *Cmd) Run() error {
	runtime.LockOSThread() // Pdeathsig fires when the thread that started the child ends
	defer runtime.UnlockOSThread()

	err := c.Cmd.Run()
	name := c.Args[0]
	switch {
	case err == nil:
		return nil
	case c.ctx.Err() != nil:
		return context.Cause(c.ctx)
	case errors.Is(err, exec.ErrNotFound):
		return fmt.Errorf("%s is not in PATH: install the package %s", name, packages[name])
	case noSpace.MatchString(c.Log()):
		return fmt.Errorf("%s: %w: make room, or choose another place with work_folder or --into", name, syscall.ENOSPC)
	case c.ProcessState != nil && c.ProcessState.Sys().(syscall.WaitStatus).Signal() == syscall.SIGKILL:
		return fmt.Errorf("%s was killed: check whether the machine ran out of memory", name)
	}

	return fmt.Errorf("%s: %s (%w)", name, strings.TrimPrefix(c.complaint(), name+": "), err)
}

// Log returns the end of what the program wrote to stderr. Call it after Run.
func (c *Cmd) Log() string { return string(c.log) }

var (
	noSpace = lazy.Compile(`No space left on device|error 28\b|Wrote only \d+ of`)
	trouble = lazy.Compile(`(?i)\berror\b|failed|cannot|can't|denied|only able to`)
	stamp   = lazy.Compile(`^(\[\d+\] )?\d{4}-\d\d-\d\d( +|T)[\d:.]+Z? (\d+ )?`)
)

// complaint returns the first line of stderr that looks like an error, or else the last line.
func (c *Cmd) complaint() string {
	line := ""
	for line = range strings.Lines(strings.TrimSpace(c.Log())) {
		if trouble.MatchString(line) && !strings.Contains(line, "[Warning]") && !strings.Contains(line, "[Note]") {
			break
		}
	}

	return fmt.Sprintf("%.300s", stamp.ReplaceAllString(strings.TrimSpace(line), ""))
}

// A tail is an io.Writer that keeps the end of a program's stderr: at least the last tailSize bytes.
type tail []byte

const tailSize = 256 << 10

func (t *tail) Write(p []byte) (int, error) {
	*t = append(*t, p...)
	if len(*t) > 2*tailSize {
		*t = append((*t)[:0], (*t)[len(*t)-tailSize:]...)
	}
	return len(p), nil
}

// Pipe runs write and read concurrently, connected by a pipe, and returns the first error.
func Pipe(write func(io.Writer) error, read func(io.Reader) error) error {
	r, w := io.Pipe()
	results := make(chan error, 2)
	go func() {
		err := write(w)
		results <- err
		w.CloseWithError(err)
	}()

	err := read(r)
	if err == nil {
		_, err = io.Copy(io.Discard, r)
	}

	results <- err
	r.CloseWithError(err)

	first, second := <-results, <-results
	if first != nil {
		return first
	}

	return second
}

// A Counter receives the number of bytes or rows done since its last call. As an io.Writer it counts bytes, and may be
// nil.
type Counter func(n int64)

func (c Counter) Write(p []byte) (int, error) {
	if c != nil {
		c(int64(len(p)))
	}
	return len(p), nil
}
