package lock

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// A fakeLock is lost when its process's standard input ends. With "expires", it is not renewed from then on instead.
type fakeLock struct {
	ended   chan struct{}
	at      time.Time
	expires bool
}

func (*fakeLock) Token() int64                  { return 1 }
func (*fakeLock) Release(context.Context) error { return nil }

func (f *fakeLock) Lost() <-chan struct{} {
	if f.expires {
		return nil
	}
	return f.ended
}

func (f *fakeLock) Until() time.Time {
	select {
	case <-f.ended:
		return f.at.Add(killMargin)
	default:
		return time.Now().Add(stopGrace + 50*time.Millisecond)
	}
}

// TestMain lets the tests run Run in a process of its own, because it takes over all children.
func TestMain(m *testing.M) {
	script := os.Getenv("LOCKED_SCRIPT")
	if script == "" {
		os.Exit(m.Run())
	}

	l := &fakeLock{ended: make(chan struct{}), expires: os.Getenv("LOCK_END") == "expires"}
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		l.at = time.Now()
		close(l.ended)
	}()

	cmd := exec.Command("sh", "-c", script)
	cmd.Stdout = os.Stdout
	status, err := Run(l, cmd, nil)
	fmt.Println(status.ExitStatus(), errors.Is(err, ErrLost))
}

func TestRun(t *testing.T) {
	// Each script prints "started". Its output ends only when all of its processes have ended.
	const stubborn = `trap '' TERM; (setsid sh -c 'echo started; sleep 60; echo survived' &); sleep 60; echo survived`
	for end, c := range map[string]struct{ script, want string }{
		"lost":    {stubborn, "0 true\n"},
		"expires": {stubborn, "0 true\n"},
		"killed":  {`(echo started; sleep 60; echo survived) & wait`, ""},
		"exits":   {`echo started; (while kill -0 $PPID 2>/dev/null; do sleep 0.02; done; echo background) & exit 3`, "3 false\nbackground\n"},
	} {
		t.Run(end, func(t *testing.T) {
			t.Parallel()

			cmd := exec.Command(os.Args[0])
			cmd.Env = append(os.Environ(), "LOCKED_SCRIPT="+c.script, "LOCK_END="+end)
			cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // no terminal, as under cron

			in, err := cmd.StdinPipe()
			must.NoError(t, err)
			r, w, err := os.Pipe()
			must.NoError(t, err)
			defer r.Close()

			cmd.Stdout = w
			must.NoError(t, errors.Join(cmd.Start(), w.Close()))
			go func() { _ = cmd.Wait() }()

			out := bufio.NewReader(r)
			if line, _ := out.ReadString('\n'); line != "started\n" {
				t.Fatalf("the command printed %q", line)
			}

			switch end {
			case "killed":
				must.Eventually(t, "the kernel knows whom to kill", func() bool { return fuseIsSet(cmd.Process.Pid) })
				must.NoError(t, cmd.Process.Kill())
			case "lost", "expires":
				in.Close()
			}

			if got, _ := io.ReadAll(out); string(got) != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// fuseIsSet reports whether one of the process's threads waits for the command, which is the last step of its start.
func fuseIsSet(pid int) bool {
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	for _, thread := range threads {
		var call int
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%s/syscall", pid, thread.Name()))
		if _, err := fmt.Sscan(string(text), &call); err == nil && call == syscall.SYS_WAIT4 {
			return true
		}
	}

	return false
}
