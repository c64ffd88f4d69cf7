package convert

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/convert/haproxy"
	"github.com/drover-lvs/drover/internal/proxy/convert/nginx"
	"github.com/drover-lvs/drover/test/must"
)

// A peerFile is a haproxy.cfg, or a file for the http block of nginx.
type peerFile struct {
	program, text, folder string
	variables             map[string]string
}

func (f peerFile) path() string { return filepath.Join(f.folder, "conf") }

func (f peerFile) read() (*convert.Result, error) {
	if f.program == "nginx" {
		return nginx.Import(f.path(), f.text)
	}

	return haproxy.Import(f.path(), f.text, func(name string) (string, bool) {
		value, ok := f.variables[name]
		return value, ok
	})
}

// command returns the peer, which also answers at the address ready, whatever its file says.
func (f peerFile) command(t *testing.T, ready string) *exec.Cmd {
	frame := filepath.Join(f.folder, "frame")

	// -dR turns SO_REUSEPORT off. HAProxy opens the socket of a bind in a backend too, and never accepts on it.
	cmd := exec.Command("haproxy", "-db", "-dR", "-n", "100", "-f", f.path(), "-f", frame)
	text := "global\nnbthread 1\ndefaults\nfrontend ready\nmode http\ntimeout client 60s\nbind " + ready + "\n"
	if f.program == "nginx" {
		text = "daemon off; master_process off; pid pid; events {} http { access_log off;"
		for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
			text += fmt.Sprintf("%s_temp_path %s;", kind, f.folder)
		}

		// A server with a header of its own inherits none from the file, where a damaged one would spoil its answer.
		text += "include conf; server { listen " + ready + "; add_header X-Ready 1; return 204; } }"
		cmd = exec.Command("nginx", "-p", f.folder, "-e", "stderr", "-c", frame)
	}

	must.NoError(t, os.WriteFile(frame, []byte(text), 0o600))
	must.NoError(t, os.WriteFile(f.path(), []byte(f.text), 0o600))
	cmd.Dir = f.folder

	for name, value := range f.variables {
		cmd.Env = append(cmd.Env, name+"="+value)
	}

	return cmd
}

// start runs the peer until stop is called or the test ends. If the peer refuses the file, the error has its output.
func (f peerFile) start(t *testing.T) (stop func(), refusal error) {
	ready := newHost() + ":7777"
	cmd := f.command(t, ready)
	var output bytes.Buffer
	cmd.Stdout = &output
	cmd.Stderr = &output
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must.NoError(t, cmd.Start())

	ended := make(chan struct{})
	go func() {
		_ = cmd.Wait()
		close(ended)
	}()

	stop = func() {
		_ = cmd.Process.Kill()
		<-ended
	}
	t.Cleanup(stop)

	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
		select {
		case <-ended:
			return stop, fmt.Errorf("%s has ended:\n%s", f.program, &output)
		case <-time.After(2 * time.Millisecond):
		}

		if _, err := sendTo(ready, request{Method: "GET", Host: "ready", URI: "/"}); err == nil {
			return stop, nil
		}
	}

	t.Fatalf("%s does not listen", f.program)
	return nil, nil
}

// start runs nginx or haproxy on a text, until the returned function is called.
func start(t *testing.T, program, text string) (stop func()) {
	stop, err := peerFile{program: program, text: text, folder: t.TempDir()}.start(t)
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return stop
}
