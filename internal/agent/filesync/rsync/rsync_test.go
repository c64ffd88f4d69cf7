package rsync

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/need"
)

type pipes struct {
	io.Reader
	*io.PipeWriter
}

func (p pipes) CloseWrite() error { return p.Close() }

func sh(t *testing.T, script string) {
	t.Helper()
	if out, err := exec.Command("sh", "-exc", script).CombinedOutput(); err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
}

// A sender that asks for another folder and more options still writes only into ours.
func TestReceiverDecides(t *testing.T) {
	need.Programs(t, "rsync")

	t.Chdir(t.TempDir())
	sh(t, "mkdir from to basis outside; echo new > from/page; echo old > to/page; ln -s ../outside from/link; install -m 6755 from/page from/tool")
	here, _ := os.Getwd()
	up, upWriter := io.Pipe()
	down, downWriter := io.Pipe()
	sender := pipes{down, upWriter}
	sent := make(chan error)
	cmd := command(t.Context(), "-I", "--blocking-io", "--rsh", shell, "--backup-dir", here+"/outside", "-M--log-file="+here+"/outside/log",
		"--perms", "from/page", "from/link", "from/tool", "receiver:"+here+"/outside")
	go func() { sent <- run(cmd, sender, sender, func(f *os.File) { cmd.ExtraFiles = []*os.File{f} }) }()
	if err := Receive(t.Context(), pipes{up, downWriter}, here+"/to", here+"/basis", false); err != nil {
		t.Error(err)
	}
	if err := <-sent; err != nil {
		t.Error(err)
	}

	sh(t, `rmdir outside; grep new to/page; test "$(echo to/*)" = "to/page to/tool" -a ! -u to/tool -a ! -g to/tool`)
}

// The children of a killed rsync keep its socket open. If the other end is waiting too, this test
// hangs unless run ends them.
func TestKilledWhileBothWait(t *testing.T) {
	need.Programs(t, "rsync")

	up, upWriter := io.Pipe()
	down, downWriter := io.Pipe()
	sender := pipes{down, upWriter}

	cmd := command(t.Context(), "--blocking-io", "--rsh", shell, t.TempDir(), "receiver:.")
	go func() {
		defer downWriter.Close()
		_, _ = bufio.NewReader(up).ReadString('\n')
		_ = cmd.Process.Kill()
		_, _ = io.Copy(io.Discard, up)
	}()

	err := run(cmd, sender, sender, func(f *os.File) { cmd.ExtraFiles = []*os.File{f} })
	if err == nil || !strings.Contains(err.Error(), "killed") {
		t.Errorf("got %v, want that rsync was killed", err)
	}
}

// A peer can turn a folder into a link after we have offered a file in it.
func TestSenderStaysInTheTree(t *testing.T) {
	need.Programs(t, "rsync")

	t.Chdir(t.TempDir())
	sh(t, "mkdir -p from/d to outside; echo 1 | tee from/d/page outside/secret; ln -s ../outside from/folder; ln -s ../outside/secret from/file; mkfifo from/fifo")
	here, _ := os.Getwd()
	up, upWriter := io.Pipe()
	down, downWriter := io.Pipe()
	sent := make(chan error)
	go func() {
		sent <- Send(t.Context(), pipes{down, upWriter}, here+"/from", []string{"folder/secret", "file", "fifo", "d/page"})
	}()
	t.Log(Receive(t.Context(), pipes{up, downWriter}, here+"/to", "", false), <-sent)
	sh(t, `test "$(find to ! -type d)" = to/d/page`)
}
