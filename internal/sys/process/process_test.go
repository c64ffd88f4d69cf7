package process

import (
	"os"
	"strconv"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// TestStopIgnoresAThread: the process has ended, and a thread of another one has got its PID.
func TestStopIgnoresAThread(t *testing.T) {
	for _, task := range must.Get(os.ReadDir("/proc/self/task")) {
		tid := must.Get(strconv.Atoi(task.Name()))
		if tid == os.Getpid() {
			continue
		}

		must.NoError(t, Stop(tid, func() bool { return false }))
		return
	}

	t.Fatal("the test has only one thread")
}

// TestStopRefusesPIDZero: the kernel's error for it is also an old kernel's error for a thread.
func TestStopRefusesPIDZero(t *testing.T) {
	if err := Stop(0, func() bool { return false }); err == nil {
		t.Error("got no error")
	}
}
