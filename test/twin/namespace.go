package twin

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// A netns is a network namespace, held by the one thread that does all the work in it.
type netns struct {
	work   chan func()
	thread int
}

func newNetns() (*netns, error) {
	n := &netns{work: make(chan func())}
	ready := make(chan error, 2)
	go func() {
		ready <- namespace.OnOwnThread(func() error {
			if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
				return fmt.Errorf("make a network namespace (needs root): %w", err)
			}

			n.thread = unix.Gettid()
			ready <- nil

			for f := range n.work {
				f()
			}

			return nil
		})
	}()

	return n, <-ready
}

// close ends the thread, and with it the programs that it has started.
func (n *netns) close() { close(n.work) }

func (n *netns) run(f func() error) error {
	done := make(chan error)
	n.work <- func() { done <- f() }
	return <-done
}

// ip runs lines of ip commands, and stops at the first that fails.
func (n *netns) ip(lines ...string) error {
	cmd := exec.Command("ip", "-batch", "-")
	cmd.Stdin = strings.NewReader(strings.Join(lines, "\n") + "\n")
	_, err := n.output(cmd)
	return err
}

func (n *netns) output(cmd *exec.Cmd) (text string, err error) {
	err = n.run(func() error {
		out, err := cmd.CombinedOutput()
		text = string(out)
		if err != nil {
			return fmt.Errorf("%s: %w: %s", cmd, err, out)
		}
		return nil
	})

	return text, err
}

// A process is a program that runs in a session of its own, as a daemon does. Linux shares the CPU
// between sessions, so a director's adverts don't wait for all the other programs of the test.
type process struct {
	*os.Process
	done chan struct{}
}

// start starts a program, which is killed if the test dies.
func (n *netns) start(cmd *exec.Cmd) (*process, error) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: unix.SIGKILL}
	if err := n.run(cmd.Start); err != nil {
		return nil, err
	}

	p := &process{cmd.Process, make(chan struct{})}
	go func() {
		_ = cmd.Wait() // an early end is observed, and the log has its reason
		close(p.done)
	}()

	return p, nil
}

// ended reports whether the process has ended, or was never started.
func (p *process) ended() bool {
	if p == nil {
		return true
	}

	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// stop asks the process to end, and kills its group if it does not.
func (p *process) stop() error {
	if p.ended() {
		return nil
	}

	_ = p.Signal(unix.SIGTERM) // it may have just ended

	err := await("the end of the process", p.ended)
	if err != nil {
		err = errors.Join(err, unix.Kill(-p.Pid, unix.SIGKILL))
	}

	return err
}
