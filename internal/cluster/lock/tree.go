package lock

import (
	"errors"
	"os"
	"os/exec"
	"syscall"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// A processTree is a running command with its descendants.
type processTree struct {
	process  *os.Process
	ownGroup bool // the command has a process group of its own
	exited   chan syscall.WaitStatus

	// The ends of the kill pipe, if the command has its own group. The command inherits the read end, and only this
	// process has the write end. When the write end closes, the kernel kills the command's group.
	killReader, killWriter *os.File
}

// startTree starts cmd, whose streams must be files. At a terminal it stays in this process's
// group, so that job control works; if this process is killed there, the kernel kills the command
// but not its children.
func startTree(cmd *exec.Cmd) (*processTree, error) {
	// Orphans become children of this process, so none escapes by forking twice.
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return nil, os.NewSyscallError("prctl", err)
	}

	t := &processTree{ownGroup: !hasTerminal(), exited: make(chan syscall.WaitStatus, 1)}
	if t.ownGroup {
		if err := t.openKillPipe(); err != nil {
			return nil, err
		}
	}

	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: t.ownGroup, Pdeathsig: unix.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.closeKillPipe()
		return nil, err
	}

	t.process = cmd.Process
	if t.ownGroup {
		// Aim the kill pipe's signal at the command's group. This fails if the group is already gone.
		_, _ = unix.FcntlInt(t.killReader.Fd(), unix.F_SETOWN, -t.process.Pid)
	}

	go t.reap(t.process.Pid)
	return t, nil
}

func hasTerminal() bool {
	terminal, err := os.OpenFile("/dev/tty", os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return false
	}

	terminal.Close()
	return true
}

// firstFreeFD is above the descriptors that shell scripts redirect.
const firstFreeFD = 100

// openKillPipe creates the pipe that kills the command's group if this process dies.
func (t *processTree) openKillPipe() error {
	var ends [2]int
	if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
		return os.NewSyscallError("pipe2", err)
	}
	defer unix.Close(ends[0])

	t.killWriter = os.NewFile(uintptr(ends[1]), "fuse")
	if err := t.armKillPipe(ends[0]); err != nil {
		t.closeKillPipe()
		return os.NewSyscallError("fcntl", err)
	}

	return nil
}

// armKillPipe sets killReader to a duplicate of readEnd that raises SIGKILL when the write end closes.
func (t *processTree) armKillPipe(readEnd int) error {
	// The duplicate lacks the flag close-on-exec, so the command inherits it.
	inherited, err := unix.FcntlInt(uintptr(readEnd), unix.F_DUPFD, firstFreeFD)
	if err != nil {
		return err
	}
	t.killReader = os.NewFile(uintptr(inherited), "fuse")

	// O_ASYNC raises SIGIO, unless F_SETSIG has chosen another signal.
	if _, err := unix.FcntlInt(uintptr(inherited), unix.F_SETSIG, int(unix.SIGKILL)); err != nil {
		return err
	}

	_, err = unix.FcntlInt(uintptr(inherited), unix.F_SETFL, unix.O_ASYNC)
	return err
}

// reap waits for all children, including orphans, and reports the command's end.
func (t *processTree) reap(command int) {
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
func (t *processTree) forward(s os.Signal) {
	number, _ := s.(syscall.Signal)
	switch {
	case t.ownGroup:
		_ = unix.Kill(-t.process.Pid, number) // The group may have ended.
	case number != unix.SIGINT && number != unix.SIGQUIT:
		_ = t.process.Signal(s)
	}
}

// closeKillPipe closes the kill pipe without a signal, so the command's background processes go on running.
func (t *processTree) closeKillPipe() {
	// O_ASYNC must be off before the write end closes.
	if t.killReader != nil {
		_, _ = unix.FcntlInt(t.killReader.Fd(), unix.F_SETFL, 0)
	}

	t.killReader.Close()
	t.killWriter.Close()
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

		// A process whose main thread has exited shows as a zombie, although its other threads still run.
		alive := p.State != "Z" || p.NumThreads > 1
		if alive {
			_ = unix.Kill(p.PID, s) // The process may have ended.
			count++
		}
	}

	return count
}
