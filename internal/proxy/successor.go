package proxy

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// successors are the processes that upgrades have started. If there is a helper, they are its
// children, and begin as root.
type successors struct{ byPID sync.Map }

// A reaping waits for a successor's end.
type reaping struct {
	PID   int
	Kill  bool
	Grace time.Duration // before it is killed
}

func (s *successors) start(command []string, files []*os.File) (pid int, err error) {
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.ExtraFiles = files
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "WATCHDOG_PID=") })
	cmd.Env = append(cmd.Env, upgradeVariable+"=1")

	if err := cmd.Start(); err != nil {
		return 0, err
	}

	s.byPID.Store(cmd.Process.Pid, cmd)
	return cmd.Process.Pid, nil
}

// reap returns how a successor has ended. It returns "" for any other process, and if ctx ends first.
func (s *successors) reap(ctx context.Context, r reaping) string {
	found, _ := s.byPID.LoadAndDelete(r.PID)
	cmd, ok := found.(*exec.Cmd)
	if !ok {
		return ""
	}

	if r.Kill {
		defer time.AfterFunc(r.Grace, func() { _ = cmd.Process.Kill() }).Stop()
	}

	ended := make(chan struct{})
	go func() {
		_ = cmd.Wait() // the state says it
		close(ended)
	}()

	select {
	case <-ended:
		return cmd.ProcessState.String()
	case <-ctx.Done():
		return ""
	}
}

func (p *Proxy) startSuccessor(files []*os.File) (pid int, err error) {
	if h := p.options.helper; h != nil {
		return startSuccessor.Call(context.Background(), h, privsep.None{}, files...)
	}
	return p.successors.start(p.options.Command, files)
}

func (p *Proxy) reapSuccessor(r reaping) string {
	if h := p.options.helper; h != nil {
		state, _ := reapSuccessor.Call(context.Background(), h, r) // the verdict reports a helper that has ended
		return state
	}
	return p.successors.reap(context.Background(), r)
}
