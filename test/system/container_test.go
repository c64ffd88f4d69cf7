package system

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/test/devices"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// containerStart does what a container's runtime does, and runs its arguments as the first process.
const containerStart = `
mount -t proc proc /proc
mount -t sysfs -o ro sysfs /sys
mount -t tmpfs -o mode=755 tmpfs /run
exec env -i "$@"`

// TestSlowContainer starts a director with veth links, processes and mounts of its own, and an empty /run.
// Its configuration is all it gets.
func TestSlowContainer(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	site := newSite(t, devices.Row{In: devices.Veth, Out: devices.Veth})
	file := filepath.Join(t.TempDir(), "keepalived.conf")
	must.NoError(t, os.WriteFile(file, []byte(site.Keepalived()), 0o644))

	var log strings.Builder
	director := exec.Command("sh", "-ec", containerStart, "sh", program, "director", "-f", file)
	director.Stdout = &log
	director.Stderr = &log
	director.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID, Unshareflags: syscall.CLONE_NEWNS}
	must.NoError(t, site.Director.Do(director.Start))
	t.Cleanup(func() {
		_ = director.Process.Signal(syscall.SIGTERM) // Wait tells if it has ended before
		if err := director.Wait(); err != nil || t.Failed() {
			t.Errorf("the director: %v\n%s", err, &log)
		}
	})

	eventually(t, limit, func() string {
		list := exec.Command("nsenter", "--target", strconv.Itoa(director.Process.Pid), "--mount", "--net", "--pid", "env", "-i", program, "ipvsadm", "-Sn")
		if out, _ := list.CombinedOutput(); strings.Count(string(out), "\n") != strings.Count(site.Rules(), "\n") {
			return "its rules: " + string(out)
		}
		return ""
	})

	site.Check(t)
}
