package rsync

import (
	"io"
	"os"
	"os/exec"
	"testing"
)

type pipes struct {
	io.Reader
	*io.PipeWriter
}

func (p pipes) CloseWrite() error { return p.Close() }

// A sender that asks for another folder and more options still writes only into ours.
func TestReceiverDecides(t *testing.T) {
	t.Chdir(t.TempDir())
	sh := func(script string) {
		t.Helper()
		if out, err := exec.Command("sh", "-exc", script).CombinedOutput(); err != nil {
			t.Fatalf("%v:\n%s", err, out)
		}
	}
	sh("mkdir from to basis outside; echo new > from/page; echo old > to/page; ln -s ../outside from/link")
	here, _ := os.Getwd()
	up, upWriter := io.Pipe()
	down, downWriter := io.Pipe()
	sender, sent := pipes{down, upWriter}, make(chan error)
	cmd := command(t.Context(), "-I", "--blocking-io", "--rsh", shell, "--backup-dir", here+"/outside", "-M--log-file="+here+"/outside/log",
		"from/page", "from/link", "receiver:"+here+"/outside")
	go func() { sent <- run(cmd, sender, sender, func(f *os.File) { cmd.ExtraFiles = []*os.File{f} }) }()
	if err := Receive(t.Context(), pipes{up, downWriter}, here+"/to", here+"/basis", false); err != nil {
		t.Error(err)
	}
	if err := <-sent; err != nil {
		t.Error(err)
	}
	sh("rmdir outside; grep new to/page; test $(ls to) = page")
}
