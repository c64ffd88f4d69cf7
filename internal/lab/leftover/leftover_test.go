package leftover

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/process"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// litter is the environment variable that has the test program play a run of tests, which makes a
// bit of everything and then stands still.
const litter = "DROVER_TEST_LITTER"

func TestMain(m *testing.M) {
	if os.Getenv(litter) == "" {
		os.Exit(m.Run())
	}

	if err := makeLitter(); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}

	time.Sleep(time.Hour) // it is killed before
}

// makeLitter prints the run's prefix, its folder and the numbers of its two processes: one in its
// namespace, without the run's environment, and one elsewhere.
func makeLitter() error {
	r, err := Begin()
	if err != nil {
		return err
	}

	mount := filepath.Join(r.RunFolder(), "bpf")
	name := r.prefix() + "node"

	out, errAdd := exec.Command("ip", "netns", "add", name).CombinedOutput()
	err = errors.Join(errAdd, os.MkdirAll(mount, 0o755), unix.Mount("bpf", mount, "bpf", 0, ""),
		os.WriteFile(filepath.Join(r.Folder(), "file"), nil, 0o600))
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}

	inside := exec.Command("ip", "netns", "exec", name, "sleep", "600")
	outside := exec.Command("sleep", "600")
	inside.Env = []string{"PATH=" + os.Getenv("PATH")}
	if err := errors.Join(inside.Start(), outside.Start()); err != nil {
		return err
	}

	fmt.Println(r.prefix(), r.Folder(), inside.Process.Pid, outside.Process.Pid)
	return nil
}

// A littered run is one that makeLitter plays.
type littered struct {
	run       *exec.Cmd
	prefix    string
	folder    string
	processes map[int]uint64 // number to start time
}

func startLittering(t *testing.T) littered {
	t.Helper()

	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), litter+"=1")

	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}

	must.NoError(t, err)
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})

	line, _ := bufio.NewReader(stdout).ReadString('\n')
	fields := strings.Fields(line)
	if len(fields) != 4 {
		t.Fatalf("the run says %q", line)
	}

	l := littered{cmd, fields[0], fields[1], map[int]uint64{}}
	for _, text := range fields[2:] {
		pid, err := strconv.Atoi(text)
		start, errStart := process.Start(pid)
		must.NoError(t, errors.Join(err, errStart))
		l.processes[pid] = start
		awaitSleep(t, pid)
	}

	return l
}

// awaitSleep waits until a process runs sleep. Until then, ip may not have entered the run's
// namespace, and a sweep would miss the process.
func awaitSleep(t *testing.T, pid int) {
	t.Helper()

	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(time.Millisecond) {
		command, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
		if strings.HasPrefix(string(command), "sleep") {
			return
		}
		if err != nil || time.Now().After(deadline) {
			t.Fatalf("process %d runs %q (%v), want sleep", pid, command, err)
		}
	}
}

// has tells what of a run is there: "folder namespace mount process process".
func (l littered) has(t *testing.T) string {
	t.Helper()

	var found []string
	for _, thing := range [][2]string{{"folder", l.folder}, {"namespace", filepath.Join(namespaces, l.prefix+"node")}} {
		if _, err := os.Stat(thing[1]); err == nil {
			found = append(found, thing[0])
		} else if !errors.Is(err, fs.ErrNotExist) {
			t.Error(err)
		}
	}

	mounts, err := mountsBelow(l.folder)
	if err != nil {
		t.Error(err)
	}

	for range mounts {
		found = append(found, "mount")
	}

	for pid, start := range l.processes {
		if process.Alive(pid, start) {
			found = append(found, "process")
		}
	}

	return strings.Join(found, " ")
}

// TestKilledRun: what a killed run left is gone when the next begins, and nothing of one that is running.
func TestKilledRun(t *testing.T) {
	need.Root(t)

	t.Setenv("TMPDIR", t.TempDir())
	const all = "folder namespace mount process process"
	killed, running := startLittering(t), startLittering(t)
	must.NoError(t, killed.run.Process.Kill())
	_ = killed.run.Wait()

	for _, l := range []littered{killed, running} {
		if got := l.has(t); got != all {
			t.Errorf("before, a run has %q, want %q", got, all)
		}
	}

	next := startLittering(t)
	if got := killed.has(t); got != "" {
		t.Errorf("the next run began, and of the killed one there is %q", got)
	}

	for _, l := range []littered{running, next} {
		if got := l.has(t); got != all {
			t.Errorf("a running one has %q, want %q", got, all)
		}
		_ = l.run.Process.Kill()
		_ = l.run.Wait()
	}

	if err := sweep(os.TempDir()); err != nil {
		t.Error(err)
	}
	if got := running.has(t) + next.has(t); got != "" {
		t.Errorf("after all: %q", got)
	}
}
