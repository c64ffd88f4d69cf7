//go:build fleet

// Package sources tests the registries ZooKeeper, Kubernetes and Consul with the real programs.
// Each test has a NAT lab, and its peer listens on the loopback address of the director's
// namespace.
package sources

import (
	"bytes"
	"context"
	"crypto/tls"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/fleet/harness"
	"github.com/drover-lvs/drover/test/must"
)

// limit is the deadline of every wait. An API server takes most of a minute to start on a busy machine.
const limit = 2 * harness.Timeout

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "3") // the tests wait more than they work
	harness.Main(m)
}

// installed returns the folder of "programs" or of "dubbo", and installs them first if need be.
func installed(t *testing.T, what string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "../../../scripts/registries.sh", what)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	must.NoError(t, err)
	return strings.TrimSpace(string(out))
}

// write replaces a file in one step, and returns its path.
func write(t *testing.T, folder, name, text string) string {
	t.Helper()
	path := filepath.Join(folder, name)
	must.NoError(t, os.WriteFile(path+".new", []byte(text), 0o600))
	must.NoError(t, os.Rename(path+".new", path))
	return path
}

// A peer is a program that runs in a node until the test ends.
type peer struct {
	t   *testing.T
	cmd *exec.Cmd
	log string // the file with its output
}

func (s *site) start(node string, args ...string) *peer {
	s.t.Helper()

	log, err := os.CreateTemp(s.folder, "log")
	must.NoError(s.t, err)
	defer log.Close()

	p := &peer{t: s.t, cmd: s.Command(context.Background(), args[0], args[1:]...), log: log.Name()}
	p.cmd.Stdout = log
	p.cmd.Stderr = log
	must.NoError(s.t, s.Start(node, p.cmd))
	s.t.Cleanup(func() {
		p.kill()
		if s.t.Failed() {
			text := p.output()
			s.t.Logf("%s:\n%s", strings.Join(args, " "), text[max(0, len(text)-1500):])
		}
	})

	return p
}

func (p *peer) output() string {
	text, _ := os.ReadFile(p.log)
	return string(text)
}

func (p *peer) signal(s syscall.Signal) { must.NoError(p.t, p.cmd.Process.Signal(s)) }

// kill does nothing if the peer has been killed before.
func (p *peer) kill() {
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait()
}

// dial connects from the director's namespace.
func (s *site) dial(network, address string, timeout time.Duration) (c net.Conn, err error) {
	err = s.Do(lab.Director, func() error {
		c, err = net.DialTimeout(network, address, timeout)
		return err
	})
	return c, err
}

// An api is an administrator's client of a peer that speaks HTTP.
type api struct {
	*site
	url, token string
	tls        *tls.Config
}

func (a *api) try(method, path, body string) (string, error) {
	request, err := http.NewRequestWithContext(a.t.Context(), method, a.url+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}

	request.Header.Set("Authorization", "Bearer "+a.token)
	request.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}

	dial := func(_ context.Context, network, address string) (net.Conn, error) {
		return a.dial(network, address, limit)
	}
	client := http.Client{Timeout: limit, Transport: &http.Transport{DialContext: dial, TLSClientConfig: a.tls, DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()

	answer, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= 300 {
		err = fmt.Errorf("%s %s: %s: %s", method, path, response.Status, bytes.TrimSpace(answer))
	}

	return string(answer), err
}

func (a *api) do(method, path, format string, values ...any) string {
	a.t.Helper()
	answer, err := a.try(method, path, fmt.Sprintf(format, values...))
	must.NoError(a.t, err)
	return answer
}

// ready waits until a GET succeeds.
func (a *api) ready(path string) {
	a.t.Helper()
	a.await("<nil>", func() string {
		_, err := a.try("GET", path, "")
		return fmt.Sprint(err)
	})
}
