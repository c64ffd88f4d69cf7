package process

import (
	"os/exec"
	"testing"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/oldkernel"
)

func TestStopWithoutPidfd(t *testing.T) {
	need.Root(t)

	cmd := exec.Command("sleep", "600")
	must.NoError(t, cmd.Start())
	defer cmd.Process.Kill() //nolint:errcheck // it has ended, unless the test failed

	pid := cmd.Process.Pid
	start, err := Start(pid)
	must.NoError(t, err)

	t.Run("old kernel", func(t *testing.T) {
		must.NoError(t, oldkernel.Enter())
		if err := Stop(0, func() bool { return false }); err == nil {
			t.Error("PID 0 got no error")
		}

		for _, isIt := range []bool{false, true, true} {
			if err := Stop(pid, func() bool { return isIt }); err != nil || Alive(pid, start) == isIt {
				t.Fatalf("meant: %t; alive: %t (%v)", isIt, Alive(pid, start), err)
			}
		}
	})

	if t.Failed() {
		return
	}
	if err := cmd.Wait(); err == nil || err.Error() != "signal: terminated" {
		t.Errorf("it ended with %v", err)
	}
}
