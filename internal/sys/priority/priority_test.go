package priority

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

func TestOver(t *testing.T) {
	realTime := func(n uint32) unix.SchedAttr { return unix.SchedAttr{Policy: unix.SCHED_RR, Priority: n} }
	for _, c := range []struct {
		name       string
		level      Level
		base, want unix.SchedAttr
	}{
		{"none", Level{}, unix.SchedAttr{Nice: 5}, unix.SchedAttr{Nice: 5}},
		{"nice", Level{Nice: -3}, unix.SchedAttr{}, unix.SchedAttr{Nice: -3}},
		{"the unit's nice is lower", Level{Nice: -3}, unix.SchedAttr{Nice: -9}, unix.SchedAttr{Nice: -9}},
		{"real time", Level{Nice: -3, RealTime: 8}, realTime(7), realTime(8)},
		{"the unit's real time is higher", Level{Nice: -3, RealTime: 6}, realTime(7), realTime(7)},
	} {
		if got := c.level.over(&c.base); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}

// TestSet: all threads get the level and keep it, and a child has none.
func TestSet(t *testing.T) {
	if err := Set(Level{Nice: -3}); err != nil {
		t.Skipf("it needs CAP_SYS_NICE: %v", err)
	}
	defer Set(Level{}) //nolint:errcheck // the test is over

	child := exec.Command("sleep", "9")
	must.NoError(t, Start(child.Start))
	if attr := must.Get(unix.SchedGetAttr(child.Process.Pid, 0)); attr.Nice < min(0, original.Nice) {
		t.Errorf("the child has %+v", attr)
	}

	must.NoError(t, child.Process.Kill())
	_ = child.Wait()

	for _, thread := range must.Get(os.ReadDir("/proc/self/task")) {
		attr, err := unix.SchedGetAttr(must.Get(strconv.Atoi(thread.Name())), 0)
		if err == nil && (attr.Nice > -3 || attr.Flags != 0) {
			t.Errorf("thread %s has %+v", thread.Name(), attr)
		}
	}
}

// TestLockMemory: locking does not fill addresses that are only reserved.
func TestLockMemory(t *testing.T) {
	kib := func(name string) int {
		status := string(must.Get(os.ReadFile("/proc/self/status")))
		return must.Get(strconv.Atoi(regexp.MustCompile(name + `:\s*(\d+)`).FindStringSubmatch(status)[1]))
	}

	reserved := must.Get(unix.Mmap(-1, 0, 64<<20, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS))
	defer unix.Munmap(reserved) //nolint:errcheck // the test is over

	before := kib("VmRSS")
	err := LockMemory(true)
	if os.Geteuid() != 0 {
		t.Skipf("it needs CAP_IPC_LOCK: %v", err)
	}
	if locked, grown := kib("VmLck"), kib("VmRSS")-before; locked == 0 || grown > 32<<10 {
		t.Errorf("%d KiB are locked, and %d KiB more are in RAM", locked, grown)
	}

	must.NoError(t, LockMemory(false))
	if kib("VmLck") != 0 {
		t.Error("the memory stays locked")
	}
}
