package privsep

import (
	"os"
	"os/exec"
	"testing"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

func TestHelperSharesInheritedDescriptors(t *testing.T) {
	need.Root(t)
	need.Programs(t, "bash")

	// The test runs again in a process that has the descriptors.
	if os.Getenv("DROVER_TEST_INHERITED") == "" {
		const script = `umask 077; echo key >key
			DROVER_TEST_INHERITED=1 "$0" -test.run "$1" 3>log 4<key 9< <(echo piped) && cat log`
		cmd := exec.Command("bash", "-c", script, must.Get(os.Executable()), t.Name())
		cmd.Dir = t.TempDir()

		out, _ := cmd.CombinedOutput()
		contains(t, string(out), "start\nreload\n")
		return
	}

	withHelper(t, "", map[string]Rights{"/dev/fd/3": Append, "/proc/self/fd/4": Read, "/dev/fd/9": Read, "/dev/fd/6": Read})

	for _, line := range []string{"start\n", "reload\n"} {
		log := must.Get(OpenFile("/dev/fd/3", os.O_WRONLY|os.O_APPEND, 0))
		must.Get(log.WriteString(line))
		log.Close()
	}

	contains(t, string(must.Get(ReadFile("/proc/self/fd/4"))), "key")
	contains(t, string(must.Get(ReadFile("/dev/fd/9"))), "piped")
	contains(t, second(openToRead.Call(t.Context(), helper, "/dev/fd/6", "")), "not inherited")
}
