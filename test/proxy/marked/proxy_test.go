package marked

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/binary"
	"github.com/drover-lvs/drover/test/engine"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/selfsigned"
)

// config takes the folder, the servers' address, the engine and the idle timeout. No request is
// retried, because that would hide a failure.
const config = `drover {
	proxy {
		http_engine %[3]s
		idle_timeout %[4]d
		header_timeout 2m
	}
	pool http1 {
		real_server %[2]s 8000
		request_retries 0
	}
	pool http2 {
		real_server %[2]s 8000
		protocol http2
		request_retries 0
	}
	pool fastcgi {
		real_server %[2]s 9000
		protocol fastcgi
		request_retries 0
	}
	pool self {
		real_server %[2]s 80
	}
	site * {
		listen %[2]s:81
		mode tcp
		pool self
	}
	site * {
		listen %[2]s:80
		listen %[2]s:443 tls
		certificate %[1]s/site.pem
		header Proxy-Mark "{header.Mark}"
		compress
		accel_redirect
		pool http1
		path /http2/* {
			pool http2
		}
		path /fastcgi/* {
			pool fastcgi
			fastcgi %[1]s/www
		}
		path /buffered/* {
			buffer_requests
		}
		path /cached/* {
			cache
		}
		path /files/* {
			files %[1]s/www {
				default_type text/plain
			}
		}
	}
}
`

// crash matches what a process prints about a fault in its own code.
var crash = regexp.MustCompile(`DATA RACE|panic|fatal error`)

// A proxy is all generations of the program.
type proxy struct {
	t       *testing.T
	folder  string
	changes int
	output  bytes.Buffer  // may be read after ended
	ended   chan struct{} // closed when the last process has closed its output
}

// startProxy runs the program, as an argument of the wrapper if there is one.
func startProxy(t *testing.T, wrapper ...string) *proxy {
	p := &proxy{t: t, folder: must.Get(os.MkdirTemp("", "marked")), ended: make(chan struct{})}
	t.Setenv("DROVER_RUN", p.path("run"))
	t.Setenv("GORACE", "atexit_sleep_ms=0") // without log_path, the reports are in the output
	p.install()

	words := append(wrapper, p.path("drover"), "proxy", "-l", "-f", p.path("conf"), "--state", p.path("state"))
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Stdout = &p.output
	cmd.Stderr = &p.output
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	must.NoError(t, cmd.Start())

	go func() {
		defer close(p.ended)
		_ = cmd.Wait() // the output tells of a crash, in any generation
	}()
	t.Cleanup(func() { p.end(cmd.Process.Pid) })

	must.Retry(t, func() error {
		_, err := p.status()
		return err
	})

	return p
}

func (p *proxy) path(name string) string { return filepath.Join(p.folder, name) }

// install fills the folder, which the proxy reads as another user.
func (p *proxy) install() {
	install := binary.Install
	if *race {
		install = binary.InstallWithRaceDetector
	}
	must.NoError(p.t, install(p.path("drover")))

	must.NoError(p.t, os.Chmod(p.folder, 0o755))
	must.NoError(p.t, os.MkdirAll(p.path("www/files"), 0o755))
	for i := range int64(sharedBodies) {
		must.NoError(p.t, os.WriteFile(p.path(fmt.Sprint("www/files/", i)), content(forDownload, i), 0o644))
	}

	certificate, key := selfsigned.PEM(&x509.Certificate{NotAfter: time.Now().AddDate(1, 0, 0)})
	must.NoError(p.t, os.WriteFile(p.path("site.pem"), append(certificate, key...), 0o600))
	must.NoError(p.t, p.writeConfig())
}

// writeConfig changes the idle timeout every other time. The reload then replaces the fronts.
func (p *proxy) writeConfig() error {
	name := "own"
	if engine.IsStandard() {
		name = "standard"
	}

	idleTimeout := 120 + p.changes/2%2
	return os.WriteFile(p.path("conf"), fmt.Appendf(nil, config, p.folder, host, name, idleTimeout), 0o644)
}

// command runs "drover proxy" with the words, and returns its standard output.
func (p *proxy) command(words ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	var messages bytes.Buffer
	cmd := exec.CommandContext(ctx, p.path("drover"), append([]string{"proxy"}, words...)...)
	cmd.Stderr = &messages

	out, err := cmd.Output()
	if err != nil {
		return out, fmt.Errorf("proxy %s: %w: %s", words[0], err, &messages)
	}
	return out, nil
}

// change reloads the proxy, or upgrades it every third time.
func (p *proxy) change() {
	p.changes++

	verb := "reload"
	if p.changes%3 == 0 {
		verb = "upgrade"
	}

	if err := p.writeConfig(); err != nil {
		p.t.Error(err)
	}
	if _, err := p.command(verb); err != nil {
		p.t.Error(err)
	}
}

// A report is what the tests use of the proxy's status.
type report struct {
	PID     int
	Verdict status.Verdict
}

// status ignores the command's exit status, which also tells of problems.
func (p *proxy) status() (report, error) {
	out, err := p.command("status", "--json")

	var r report
	if json.Unmarshal(out, &r) != nil || r.PID == 0 {
		return report{}, fmt.Errorf("got the status %.300q: %w", out, err)
	}
	return r, nil
}

// stop ends the newest process, and waits for all generations.
func (p *proxy) stop() {
	r, err := p.status()
	must.NoError(p.t, err)
	must.NoError(p.t, syscall.Kill(r.PID, syscall.SIGTERM))

	select {
	case <-p.ended:
	case <-time.After(timeout):
		p.t.Error("a process of the proxy does not end")
	}
}

// end kills what is left of the process group, and judges the output.
func (p *proxy) end(group int) {
	select {
	case <-p.ended:
	default:
		_ = syscall.Kill(-group, syscall.SIGKILL) // it may just have ended
		<-p.ended
	}

	output := p.output.Bytes()
	if at := crash.FindIndex(output); at != nil {
		p.t.Errorf("the proxy has printed:\n%.20000s", output[at[0]:])
	} else if p.t.Failed() {
		p.t.Logf("the proxy's last output:\n%s", output[max(0, len(output)-3000):])
	}
}
