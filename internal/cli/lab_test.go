package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/clitest"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

func TestLabWrongInput(t *testing.T) {
	for _, test := range []struct{ line, want string }{
		{"lab rise", `unknown command "rise" for lab`},
		{"lab up now", `drover lab up takes no arguments, got "now"`},
		{"lab up --mode full", `wrong lab configuration: mode "full": expected dr, nat, tun or fnat`},
		{"lab up --mode nat --layout router", `wrong lab configuration: layout "router": mode nat has gateway and one-arm`},
		{"lab up --mtu 12", `wrong lab configuration: MTU 12: expected 1280 to 9000`},
		{"lab up --mtu big", `invalid argument "big" for "--mtu" flag: must be an integer`},
		{"lab up --nmae x", `unknown flag: --nmae (did you mean --name?)`},
		{"lab down --name a/b", `wrong lab configuration: name "a/b": expected up to 32 lower-case letters, digits and hyphens`},
		{"lab status all", `drover lab status takes no arguments, got "all"`},
		{"lab exec director", `lab exec: expected NODE -- COMMAND, such as director -- ipvsadm -Ln`},
		{"lab exec director --", `lab exec: expected NODE -- COMMAND, such as director -- ipvsadm -Ln`},
		{"lab curl --count 0", `--count 0: expected 1 or more`},
		{"lab curl / /x", `lab curl: expected at most one path, got "/ /x"`},
		{"lab break no-vpi", `unknown mistake "no-vpi" (did you mean no-vip?)`},
		{"lab break everything", `unknown mistake "everything": drover lab break lists them`},
		{"lab break no-vip no-tunnel", `lab break: expected at most one mistake, got "no-vip no-tunnel"`},
		{"lab mend no-vip", `drover lab mend takes no arguments, got "no-vip"`},
		{"lab serve", `wrong lab configuration: lab serve: expected one name`},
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

func TestLabNotUp(t *testing.T) {
	for _, test := range []struct {
		line, want string
	}{
		{"lab down", "0 lab \"nolab\" is not up\n"},
		{"lab status", "1 drover: lab \"nolab\" is not up\n"},
		{"lab exec --name nolab rs1 true", "1 drover: lab \"nolab\" is not up\n"},
		{"lab mend", "1 drover: lab \"nolab\" is not up\n"},
		{"lab break nat-ftp", "1 drover: lab \"nolab\" is not up; build it with:\n  drover lab up --name nolab --services --mode nat\n"},
		{"lab curl", "1 drover: lab \"nolab\" is not up\n"},
	} {
		t.Run(test.line, func(t *testing.T) {
			args := strings.Fields(test.line)
			if args[1] != "exec" {
				args = append(args, "--name", "nolab")
			}

			status, stdout, stderr := runDrover(args...)
			if diff := cmp.Diff(test.want, fmt.Sprintf("%d %s%s", status, stdout, stderr)); diff != "" {
				t.Errorf("status and output (-want +got):\n%s", diff)
			}
		})
	}
}

// TestLab brings a lab up, uses it and takes it down, all by commands. No data path is loaded, so the VIP refuses.
func TestLab(t *testing.T) {
	need.Root(t)
	need.Programs(t, "curl")

	name := fmt.Sprintf("c%d", os.Getpid())
	lines := func(want int, args ...string) string {
		t.Helper()
		status, stdout, stderr := runDrover(args...)
		if status != want {
			t.Fatalf("drover %s: status %d, want %d: %s%s", strings.Join(args, " "), status, want, stdout, stderr)
		}
		return stdout + stderr
	}
	t.Cleanup(func() { lines(0, "lab", "down", "--name", name) })

	up := lines(0, "lab", "up", "--name", name, "--mode", "nat", "--family", "v6")
	clitest.Equal(t, "status", up, lines(0, "lab", "status", "--name", name))
	clitest.Equal(t, "second up", fmt.Sprintf("drover: lab %q is already up\n", name), lines(1, "lab", "up", "--name", name))

	var status lab.Status
	must.NoError(t, json.Unmarshal([]byte(lines(0, "lab", "status", "--json", "--name", name)), &status))
	clitest.Equal(t, "mode", lab.NAT, status.Mode)
	clitest.Equal(t, "MAC of the client", "02:00:00:00:01:0a", status.Ports[0].MAC.String())

	exec := []string{"lab", "exec", "--name", name}
	clitest.Equal(t, "exec", "eth0\nlo\n", lines(0, append(exec, "rs2", "--", "ls", "/sys/class/net")...))
	clitest.Equal(t, "exec without dashes", "-n\n", lines(0, append(exec, "rs2", "printf", `%s\n`, "-n")...))
	lines(7, append(exec, "client", "--", "sh", "-c", "exit 7")...)
	lines(128+9, append(exec, "client", "--", "sh", "-c", "kill -9 $$")...)
	clitest.Equal(t, "no such program", "drover: nosuchprogram: command not found\n", lines(127, append(exec, "client", "nosuchprogram")...))
	lines(2, append(exec, "rs4", "--", "true")...)

	refused := lines(1, "lab", "curl", "--name", name, "--count", "2")
	if want := "\n\n  server  answers\n  failed        2\n"; !strings.HasSuffix(refused, want) {
		t.Errorf("curl printed %q, want the end %q", refused, want)
	}

	clitest.Equal(t, "curl v4 in a lab of v6", fmt.Sprintf("drover: wrong lab configuration: lab %q has no v4 addresses\n", name),
		lines(2, "lab", "curl", "--name", name, "--family", "v4"))
	clitest.Equal(t, "down", "", lines(0, "lab", "down", "--name", name))
}

// TestLabOutlivesUp checks that the servers keep running after `lab up` has exited.
func TestLabOutlivesUp(t *testing.T) {
	need.Root(t)
	need.Programs(t, "curl")

	name := fmt.Sprintf("o%d", os.Getpid())
	own, err := os.Executable()
	must.NoError(t, err)
	t.Cleanup(func() {
		if status, _, stderr := runDrover("lab", "down", "--name", name); status != 0 {
			t.Errorf("down: %s", stderr)
		}
	})

	if out, err := exec.CommandContext(t.Context(), own, "lab", "up", "--name", name).CombinedOutput(); err != nil {
		t.Fatalf("lab up: %v: %s", err, out)
	}

	status, stdout, stderr := runDrover("lab", "exec", "--name", name, "client", "--",
		"curl", "-sS", "--max-time", "60", "http://192.0.2.12/")
	if status != 0 || !strings.HasPrefix(stdout, "rs2: client 203.0.113.10:") {
		t.Errorf("curl of rs2: status %d, %q, %s", status, stdout, stderr)
	}
}
