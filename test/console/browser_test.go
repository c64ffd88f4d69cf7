// Package console_test runs the tests of web/test in Chromium, against the consoles of one lab.
package console_test

import (
	"bytes"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/system"
)

const web = "../../web"

var files = flag.String("files", `\.test\.ts$`, "a regular expression for the files of web/test to run")

func TestMain(m *testing.M) { system.Main(m) }

func TestBrowser(t *testing.T) {
	_, err := exec.LookPath("chromium")
	if err == nil {
		_, err = os.Stat(filepath.Join(web, "node_modules"))
	}
	if err != nil {
		t.Fatalf(`%v: "make test-console" installs what this test needs`, err)
	}
	c := system.NewCluster(t, lab.Config{Console: true, Directors: 2, Family: lab.V4})

	cmd := exec.CommandContext(t.Context(), "node", "--test-reporter=spec", "test/run.ts", *files)
	cmd.Dir = web
	cmd.Env = append(os.Environ(), "DROVER="+system.Program(), "LAB="+c.Config.Name, "TMPDIR="+t.TempDir())
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // Chromium ends when its pipe to node closes
	cmd.WaitDelay = time.Minute
	out, err := cmd.CombinedOutput()
	t.Logf("%s", bytes.TrimSpace(out))
	if err != nil {
		t.Fatal(err)
	}
}
