package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/demo"
	"github.com/drover-lvs/drover/test/clitest"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

func TestDemoWrongInput(t *testing.T) {
	for _, test := range []struct{ line, want string }{
		{"demo --mode full", "--mode full: expected dr, nat, tun, fnat or all"},
		{"demo --family both", "--family both: expected v4 or v6"},
		{"demo --name A", `wrong lab configuration: name "A-dr": expected up to 32 lower-case letters, digits and hyphens`},
		{"demo now", `drover demo takes no arguments, got "now"`},
		{"demo --fast", "unknown flag: --fast"},
	} {
		t.Run(test.line, func(t *testing.T) {
			status, stdout, stderr := runDrover(strings.Fields(test.line)...)
			got := fmt.Sprintf("%d %s%s", status, stdout, stderr)
			if diff := cmp.Diff("2 drover: "+test.want+"\n", got); diff != "" {
				t.Errorf("status and output (-want +got):\n%s", diff)
			}
		})
	}
}

// demoName is a name that no other process uses. The labs that begin with it are gone when the test ends.
func demoName(t *testing.T) string {
	t.Helper()
	need.Root(t)
	need.Programs(t, "curl")

	name := fmt.Sprintf("d%d", os.Getpid())
	t.Cleanup(func() {
		for _, mode := range []string{"-dr", "-nat", "-tun", "-fnat"} {
			if l, err := lab.Open(name + mode); err == nil {
				t.Errorf("lab %s is left behind (taken down: %v)", name+mode, l.Down())
			}
		}

		left, err := filepath.Glob("/run/netns/" + name + "-*")
		if err != nil || len(left) > 0 {
			t.Errorf("left behind: %v, %v", left, err)
		}
	})

	return name
}

// startDemo runs `drover demo` as a process, as interrupts need one.
func startDemo(t *testing.T, stdout io.Writer, path string, args ...string) (*exec.Cmd, *bytes.Buffer) {
	t.Helper()

	own, err := os.Executable()
	must.NoError(t, err)
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), own, append([]string{"demo"}, args...)...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // it must clean up
	cmd.Env = append(os.Environ(), "PATH="+path+os.Getenv("PATH"))
	cmd.Stdout = stdout
	cmd.Stderr = &stderr
	must.NoError(t, cmd.Start())

	return cmd, &stderr
}

// beforeCurl returns a folder for PATH, whose curl first runs a line of shell.
func beforeCurl(t *testing.T, line string) (folder string) {
	t.Helper()
	curl, err := exec.LookPath("curl")
	must.NoError(t, err)
	folder = t.TempDir()
	must.NoError(t, os.WriteFile(filepath.Join(folder, "curl"), fmt.Appendf(nil, "#!/bin/sh\n%s\nexec %s \"$@\"\n", line, curl), 0o755))
	return folder
}

func TestDemo(t *testing.T) {
	for _, family := range []string{"v4", "v6"} {
		t.Run(family, func(t *testing.T) {
			tier.Case(t, family == "v4")

			var stdout bytes.Buffer
			cmd, stderr := startDemo(t, &stdout, "", "--json", "--name", demoName(t), "--family", family)
			if err := cmd.Wait(); err != nil {
				t.Errorf("demo: %v: %s", err, stderr)
			}

			var report struct {
				OK    bool          `json:"ok"`
				Modes []demo.Result `json:"modes"`
			}

			if err := json.Unmarshal(stdout.Bytes(), &report); err != nil {
				t.Fatalf("%v in %q", err, &stdout)
			}

			got := map[lab.Mode]int{}
			for _, result := range report.Modes {
				got[result.Mode] = len(result.Checks)
				for _, c := range result.Failed() {
					t.Errorf("%s: %s: %s", result.Mode, c.Name, c.Detail)
				}
			}

			clitest.Equal(t, "checks of each mode", map[lab.Mode]int{lab.DR: 5, lab.NAT: 6, lab.TUN: 5, lab.FNAT: 6}, got)
			clitest.Equal(t, "ok", true, report.OK)
		})
	}
}

func TestSlowDemo(t *testing.T) {
	tier.Slow(t)
	TestDemo(t)
}

// TestSlowDemoSabotaged deletes the service before the first request. The demo must finish, name the failed checks, and
// leave nothing behind.
func TestSlowDemoSabotaged(t *testing.T) {
	tier.Slow(t)

	own, err := os.Executable()
	must.NoError(t, err)
	name := demoName(t)
	folder := beforeCurl(t, fmt.Sprintf("%s lab exec --name %s-dr director -- ipvsadm -C", own, name))
	var stdout bytes.Buffer

	cmd, stderr := startDemo(t, &stdout, folder+":", "--name", name, "--mode", "dr")
	err = cmd.Wait()
	if exit := (*exec.ExitError)(nil); !errors.As(err, &exit) || exit.ExitCode() != 1 {
		t.Errorf("the demo ended with %v", err)
	}

	want := "drover: demo failed: dr: every request is answered; dr: the servers' shares follow the scheduler; " +
		"dr: only MACs, TTL and IP checksum change; dr: replies bypass the director; " +
		"dr: ipvsadm's counters are those of the wire\n"
	clitest.Equal(t, "stderr", want, stderr.String())
	if !strings.Contains(stdout.String(), "\n  FAILED  every request is answered") {
		t.Errorf("no failed check in %s", &stdout)
	}
}

// TestSlowDemoInterrupted ends the demo midway, by Ctrl-C and by closing its pipe.
func TestSlowDemoInterrupted(t *testing.T) {
	tier.Slow(t)

	for name, end := range map[string]func(*exec.Cmd, *os.File) error{
		"ctrl-C":           func(cmd *exec.Cmd, _ *os.File) error { return cmd.Process.Signal(os.Interrupt) },
		"reader that left": func(_ *exec.Cmd, reader *os.File) error { return reader.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			reader, writer, err := os.Pipe()
			must.NoError(t, err)
			defer reader.Close()

			labs := demoName(t)

			// The demo waits in its first request, so it can't finish before the test has interrupted it.
			folder := beforeCurl(t, `while [ -e "$0" ] && [ ! -e "$0.released" ]; do sleep 0.01; done`)
			cmd, stderr := startDemo(t, writer, folder+":", "--name", labs)
			writer.Close()
			must.NoError(t, reader.SetReadDeadline(time.Now().Add(2*time.Minute)))
			if _, err := reader.Read(make([]byte, 1)); err != nil { // the first thing it writes is the scene
				t.Fatal(err)
			}
			if _, err := lab.Open(labs + "-dr"); err != nil {
				t.Errorf("the lab is not up: %v", err)
			}

			must.NoError(t, errors.Join(end(cmd, reader), os.WriteFile(filepath.Join(folder, "curl.released"), nil, 0o600)))
			err = cmd.Wait()
			if cmd.ProcessState.Sys().(syscall.WaitStatus).ExitStatus() != 1 {
				t.Errorf("the demo ended with %v", err)
			}

			clitest.Equal(t, "stderr", "drover: demo interrupted: context canceled\n", stderr.String())
		})
	}
}

// TestSlowDemoKeep leaves the lab up, and says how to remove it.
func TestSlowDemoKeep(t *testing.T) {
	tier.Slow(t)

	name := demoName(t)
	var stdout bytes.Buffer
	cmd, stderr := startDemo(t, &stdout, "", "--name", name, "--mode", "nat", "--keep")
	if err := cmd.Wait(); err != nil {
		t.Errorf("demo: %v: %s", err, stderr)
	}

	down := fmt.Sprintf("lab down --name %s-nat", name)
	if !strings.Contains(stdout.String(), down) {
		t.Errorf("the end of the output does not say %q:\n%s", down, &stdout)
	}

	status, listing, _ := runDrover("lab", "exec", "--name", name+"-nat", "director", "--", "ipvsadm", "-Ln")
	if status != 0 || !strings.Contains(listing, "198.51.100.11:8080") {
		t.Errorf("ipvsadm in the kept lab: status %d, %q", status, listing)
	}

	status, _, again := runDrover("demo", "--name", name, "--mode", "nat")
	clitest.Equal(t, "second demo", fmt.Sprintf("1 drover: lab %q is already up: remove it with \"drover lab down --name %s-nat\", or give this demo another --name\n",
		name+"-nat", name), fmt.Sprintf("%d %s", status, again))
	if status, _, stderr := runDrover(strings.Fields(down)...); status != 0 {
		t.Errorf("%s: %s", down, stderr)
	}
}
