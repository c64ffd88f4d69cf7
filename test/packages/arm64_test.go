//go:build packages

package packages

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestARM64 runs the binary of arm64 under qemu-user, which has no bpf(2): so the data path itself is not run here.
func TestARM64(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	if out, err := exec.Command("dpkg-deb", "-x", packageFile(t, "drover_*_arm64.deb"), folder).CombinedOutput(); err != nil {
		t.Fatalf("unpack: %v\n%s", err, out)
	}

	n := newNetwork(t, "a")
	n.connect("arm", "192.0.2.1")
	t.Cleanup(func() { n.disconnect("arm") })

	run := func(args ...string) (string, error) {
		in := []string{"netns", "exec", n.prefix + "arm", "qemu-aarch64", filepath.Join(folder, "usr/sbin/drover")}
		cmd := exec.CommandContext(t.Context(), "ip", append(in, args...)...)
		cmd.Env = append(os.Environ(), "DROVER_RUN="+filepath.Join(folder, "run"))
		out, err := cmd.CombinedOutput()
		return string(out), err
	}

	if out, err := run("ipvsadm", "--version"); err != nil || !strings.Contains(out, "ipvsadm v1.31") {
		t.Errorf("ipvsadm --version: %v\n%s", err, out)
	}

	example := filepath.Join(folder, "usr/share/doc/drover/examples/keepalived.conf")
	if out, err := run("config", "check", "-f", example); err != nil || !strings.Contains(out, "0 errors") {
		t.Errorf("config check: %v\n%s", err, out)
	}

	out, err := run("datapath", "load")
	if err == nil {
		t.Errorf("the data path is loaded where there is no BPF: %s", out)
	}

	t.Logf("NOT RUN on arm64: the data path, as qemu-user lacks bpf(2). It says:\n%s", out)
}
