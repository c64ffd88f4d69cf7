package lock

import (
	"errors"
	"os"
	"os/exec"
	"syscall"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// A tree is a running command with its descendants.
type tree struct {
	process *os.Process
	group   bool // the command has a process group of its own
	exited  chan syscall.WaitStatus
	// The command inherits the read end of this pipe. When the write end closes, the kernel kills the command's group.
	fuse [2]*os.File
}

// startTree starts cmd, whose streams must be files. At a terminal it stays in this process's
// group, so that job control works; if this process is killed there, the kernel kills the command
// but not its children.
func startTree(cmd *exec.Cmd) (*tree, error) {
	// Orphans become children of this process, so none escapes by forking twice.
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return nil, os.NewSyscallError("prctl", err)
	}

	t := &tree{group: !hasTerminal(), exited: make(chan syscall.WaitStatus, 1)}
	if t.group {
		if err := t.makeFuse(); err != nil {
			return nil, err
		}
	}

	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: t.group, Pdeathsig: unix.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.letGo()
		return nil, err
	}

	t.process = cmd.Process
	if t.group {
		_, _ = unix.FcntlInt(t.fuse[0].Fd(), unix.F_SETOWN, -t.process.Pid) // it fails if the group is already gone
	}

	go t.reap(t.process.Pid)
	return t, nil
}

func hasTerminal() bool {
	terminal, err := os.OpenFile("/dev/tty", os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err == nil {
		terminal.Close()
	}
	return err == nil
}

// firstFreeFD is above the descriptors that shell scripts redirect.
const firstFreeFD = 100

func (t *tree) makeFuse() error {
	var ends [2]int
	if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
		return os.NewSyscallError("pipe2", err)
	}
	defer unix.Close(ends[0])

	t.fuse[1] = os.NewFile(uintptr(ends[1]), "fuse")
	inherited, err := unix.FcntlInt(uintptr(ends[0]), unix.F_DUPFD, firstFreeFD)
	if err == nil {
		t.fuse[0] = os.NewFile(uintptr(inherited), "fuse")
		_, err = unix.FcntlInt(uintptr(inherited), unix.F_SETSIG, int(unix.SIGKILL))
		if err == nil {
			_, err = unix.FcntlInt(uintptr(inherited), unix.F_SETFL, unix.O_ASYNC)
		}
	}

	if err != nil {
		t.letGo()
	}

	return os.NewSyscallError("fcntl", err)
}

// reap waits for all children, including orphans, and reports the command's end.
func (t *tree) reap(command int) {
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, 0, nil)
		if pid == command {
			t.exited <- status
			return
		}
		if err != nil && !errors.Is(err, unix.EINTR) {
			return
		}
	}
}

// forward passes a signal on. A terminal has already sent its own signals to the whole group.
func (t *tree) forward(s os.Signal) {
	number, _ := s.(syscall.Signal)
	switch {
	case t.group:
		_ = unix.Kill(-t.process.Pid, number) // it may have ended
	case number != unix.SIGINT && number != unix.SIGQUIT:
		_ = t.process.Signal(s)
	}
}

// letGo leaves running what the command has started in the background.
func (t *tree) letGo() {
	if t.fuse[0] != nil {
		_, _ = unix.FcntlInt(t.fuse[0].Fd(), unix.F_SETFL, 0)
	}
	t.fuse[0].Close()
	t.fuse[1].Close()
}

// signalDescendants sends s to every living descendant of this process, and returns their number. Signal 0 only counts.
func signalDescendants(s syscall.Signal) (count int) {
	all, _ := procfs.AllProcs()
	children := map[int][]procfs.ProcStat{}
	for _, p := range all {
		if stat, err := p.Stat(); err == nil {
			children[stat.PPID] = append(children[stat.PPID], stat)
		}
	}

	for queue := children[os.Getpid()]; len(queue) > 0; queue = queue[1:] {
		p := queue[0]
		queue = append(queue, children[p.PID]...)
		delete(children, p.PID)

		if p.State != "Z" || p.NumThreads > 1 {
			_ = unix.Kill(p.PID, s) // it may have ended
			count++
		}
	}

	return count
}
