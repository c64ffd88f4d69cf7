package deploy

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

// TestDirectorCanRestart runs the package's check, with scripts in place of systemctl, the director
// and the new program.
func TestDirectorCanRestart(t *testing.T) {
	t.Parallel()

	const goesOn = ", so the old director goes on.\n"
	folder := t.TempDir()
	director := exec.CommandContext(t.Context(), "sleep", "600")
	director.Env = []string{"SITE=a b"}
	must.NoError(t, director.Start())
	t.Cleanup(func() { _ = director.Wait() })

	must.Eventually(t, "its command line", func() bool {
		return len(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/environ", director.Process.Pid)))) > 0
	})
	write := func(name, script string) { // by a child, because Linux refuses to run a file that a forked test still has open
		must.Run(t, "sh", "-c", `printf '#!/bin/sh\n%s\n' "$1" >"$0"; chmod +x "$0"`,
			filepath.Join(folder, name), script)
	}

	write("systemctl", "echo $PID")

	for _, row := range []struct {
		name, program, want string
		stopped, restarts   bool
	}{
		{name: "fine", program: "echo summary", restarts: true},
		{name: "errors", program: "echo error: x; exit 5", restarts: true},
		{name: "no script security", program: "exit 6", restarts: true},
		{name: "an old fault", program: "echo 'warning: A would stay'; exit 8", want: "warning: A would stay\n", restarts: true},
		{name: "no director", program: "exit 7", stopped: true, restarts: true},
		{name: "unreadable", program: "echo drover: gone >&2; exit 4", want: "drover: gone\ndrover: can't read the director's configuration" + goesOn},
		{name: "a crash", program: "exit 2", want: "drover: the new version's check has failed" + goesOn},
		{name: "a hang", program: "exec sleep 600", want: "drover: the new version's check did not end" + goesOn},
		{
			name: "a loss", program: `echo note: x; echo "$* with $SITE$PID"; exit 7`,
			want: "drover: 600 --config-test --host with a b\ndrover: the new director would lose a VIP or a service" + goesOn,
		},
	} {
		write("new", row.program)
		cmd := exec.Command("sh", "../../deploy/scripts/postinstall.sh", "check", filepath.Join(folder, "new"))
		cmd.Env = []string{"PATH=" + folder + ":" + os.Getenv("PATH"), fmt.Sprint("PID=", director.Process.Pid)}
		if row.stopped {
			cmd.Env = append(cmd.Env, "PID=0")
		}
		if row.name == "a hang" {
			cmd.Env = append(cmd.Env, "DROVER_CHECK_SECONDS=0.1")
		}

		out, err := cmd.CombinedOutput()
		diff := cmp.Diff(row.want, strings.TrimPrefix(string(out), "drover: Killed\n"))
		if diff != "" || row.restarts != (err == nil) {
			t.Errorf("%s: %v (-want +got):\n%s", row.name, err, diff)
		}
	}
}
