// Package cachesuite_test judges the proxy's cache with http-cache-tests (https://cache-tests.fyi).
package cachesuite_test

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/forward"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
	"github.com/drover-lvs/drover/test/engine"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

// packages are the suite and its HTTP client. The suite's other dependencies serve only its web pages.
var packages = []struct{ name, version, sha256 string }{
	{"http-cache-tests", "0.4.5", "bde099a69b357a8779a797573906ff2b4c1912c394d1908dc4fbe78ac79de1fb"},
	{"node-fetch", "2.6.1", "d4ac14b166a432484c909ff6137822e059cada8a42c5f67bdca4b4dcdaf27783"},
}

// The target: this many required tests pass, and all of these suites'.
const leastRequired = 95

var wholeSuites = []string{"cc-response", "auth", "vary", "invalidation"}

func TestSlowCacheSuite(t *testing.T) {
	tier.Slow(t)
	need.Programs(t, "node", "npm")

	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()

	suite := exec.CommandContext(ctx, "node", "--no-warnings", "run.mjs", unpack(t))
	suite.Stderr = os.Stderr
	in, err := suite.StdinPipe()
	must.NoError(t, err)

	out, err := suite.StdoutPipe()
	must.NoError(t, err)
	must.NoError(t, suite.Start())

	lines := bufio.NewScanner(out)
	if !lines.Scan() {
		t.Fatal("the suite's server does not start: ", suite.Wait())
	}

	fmt.Fprintln(in, startProxy(t, lines.Text()))

	passed, total := map[string]int{}, map[string]int{}
	for lines.Scan() {
		var test struct {
			ID, Suite, Kind, Result string
			Passed                  bool
		}

		must.NoError(t, json.Unmarshal(lines.Bytes(), &test))
		total[test.Kind]++
		total[test.Suite]++

		switch {
		case test.Passed:
			passed[test.Kind]++
		case test.Kind == "required" && slices.Contains(wholeSuites, test.Suite):
			t.Errorf("%s: %s", test.ID, test.Result)
		case test.Kind == "required":
			t.Logf("%s: %s", test.ID, test.Result)
		}
	}

	must.NoError(t, suite.Wait())
	t.Logf("passed: %d of %d required, %d of %d optimal",
		passed["required"], total["required"], passed["optimal"], total["optimal"])
	if passed["required"] < leastRequired || slices.ContainsFunc(wholeSuites, func(name string) bool { return total[name] == 0 }) {
		t.Errorf("want at least %d required tests, and the suites %v", leastRequired, wholeSuites)
	}
}

// startProxy serves a cache in front of a local port, and returns its URL.
func startProxy(t *testing.T, port string) string {
	c, _, err := proxyconf.Parse("suite.conf", "drover {\n pool suite { real_server 127.0.0.1 "+port+" }\n site * {\n pool suite\n cache\n }\n}")
	must.NoError(t, err)
	pools := upstream.New(upstream.Options{})
	handler := forward.New(forward.Options{Pools: pools})
	t.Cleanup(handler.Close)

	prepared, err := handler.Prepare(c)
	must.NoError(t, err)
	pools.Set(c.Pools)
	handler.Set(prepared)

	l := must.Get(net.Listen("tcp", "127.0.0.1:0"))
	engine.Serve(t, l, handler, c.Sites[0].Listen[0].Address)
	return "http://" + l.Addr().String()
}

// unpack returns a folder with the packages. It fetches each of them once.
func unpack(t *testing.T) string {
	caches, err := os.UserCacheDir()
	must.NoError(t, err)
	downloads := filepath.Join(caches, "drover", "npm")
	folder := t.TempDir()
	must.NoError(t, os.MkdirAll(downloads, 0o755))

	for _, p := range packages {
		archive := filepath.Join(downloads, p.name+"-"+p.version+".tgz")
		intact := func() bool {
			data, err := os.ReadFile(archive)
			return err == nil && fmt.Sprintf("%x", sha256.Sum256(data)) == p.sha256
		}
		if !intact() {
			run(t, downloads, "npm", "pack", "--ignore-scripts", p.name+"@"+p.version)
		}
		if !intact() {
			t.Fatalf("%s does not have the SHA-256 %s", archive, p.sha256)
		}

		must.NoError(t, os.Mkdir(filepath.Join(folder, p.name), 0o755))
		run(t, filepath.Join(folder, p.name), "tar", "--strip-components=1", "--no-same-owner", "-xzf", archive)
	}

	return folder
}

func run(t *testing.T, folder, program string, args ...string) {
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = folder
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, output)
	}
}
