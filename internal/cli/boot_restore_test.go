package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cilium/ebpf/link"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/test/clitest"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// bootedHost moves the test to a host that has these interfaces and no data path. It returns a function
// that restores a text there, as the unit does.
func bootedHost(t *testing.T, interfaces ...string) (restore func(text string) (status int, stderr string)) {
	t.Helper()
	links.PrivateRun(t)
	links.Enter(t)
	t.Cleanup(func() { runDrover("datapath", "unload") })
	for n, name := range interfaces {
		links.AddVeth(t, name, fmt.Sprint("peer", n))
	}

	return func(text string) (int, string) {
		path := filepath.Join(t.TempDir(), "director.saved")
		must.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		status, _, stderr := runDrover("restore", "--boot", path)
		return status, stderr
	}
}

func wantHooks(t *testing.T, want string, problems int) {
	t.Helper()
	status, err := datapath.ReadStatus()
	must.NoError(t, err)

	var hooks []string
	for _, i := range status.Interfaces {
		hooks = append(hooks, i.Name+":"+string(i.Hook))
	}
	clitest.Equal(t, "hooks", want, strings.Join(hooks, " "))
	if got := status.Problems(); len(got) != problems {
		t.Errorf("problems: %q, want %d", got, problems)
	}
}

func TestBootWithLateInterface(t *testing.T) {
	restore := bootedHost(t, "eth0")
	const text = `datapath load --interface eth0 --connections 4096
datapath load --interface wan --connections 4096 --hook tc
ipvsadm -A -t 192.0.2.100:80 -s rr
acl add deny 203.0.113.1 --in wan
acl add deny 203.0.113.2 --in eth0
mark add --mark 1 --in wan
mark add --mark 2
ip address add 192.0.2.101/32 dev wan
ip address add 192.0.2.100/32 dev eth0
`

	status, stderr := restore(text)
	clitest.Equal(t, "exit status without a VIP", "1", fmt.Sprint(status))
	clitest.Contains(t, stderr, `interface "wan" does not exist`, "add 192.0.2.101/32 to wan")
	wantHooks(t, "eth0:tc", 1)
	clitest.Equal(t, "missing", []string{"wan"}, must.Get(datapath.ReadStatus()).Missing)

	_, rules, _ := runDrover("save")
	clitest.Contains(t, rules, "-A -t 192.0.2.100:80", "deny 203.0.113.1 --in wan", "mark add --mark 1 --in wan")
	clitest.Contains(t, fmt.Sprint(links.Addresses(t)), "192.0.2.100")

	links.AddVeth(t, "wan", "wan_peer")
	if status, stderr := restore(text); status != 0 {
		t.Errorf("the second restore: %s", stderr)
	}

	wantHooks(t, "eth0:tc wan:tc", 0)
	_, rules, _ = runDrover("save")
	clitest.Contains(t, rules, "deny 203.0.113.1 --in wan")
	clitest.Contains(t, fmt.Sprint(links.Addresses(t)), "192.0.2.101")
	if !must.Get(datapath.ReadStatus()).Interfaces[1].Asked {
		t.Error("wan has lost its saved hook")
	}
}

func TestBootAwaitsRulesInterface(t *testing.T) {
	restore := bootedHost(t, "eth0")
	status, stderr := restore("datapath load --interface eth0 --connections 4096\nacl add deny 203.0.113.1 --in wan\n")
	if status != 0 {
		t.Errorf("the restore: %s", stderr)
	}
	clitest.Equal(t, "missing", []string{"wan"}, must.Get(datapath.ReadStatus()).Missing)
}

func TestBootWithFailingLines(t *testing.T) {
	restore := bootedHost(t, "eth0", "taken")
	foreign, err := link.AttachXDP(link.XDPOptions{
		Program: links.PassProgram(t, pins.ServerProgram), Interface: links.Device(t, "taken").Attrs().Index,
	})
	must.NoError(t, err)
	defer foreign.Close()

	status, stderr := restore(`datapath load --typo
datapath load --interface taken --interface eth0 --connections 1
ipvsadm -A -t 192.0.2.100:80 -s rr
`)
	clitest.Equal(t, "exit status", "1", fmt.Sprint(status))
	clitest.Contains(t, stderr, "unknown flag: --typo", "--connections 1 is left out", "taken did not get its saved hook")
	wantHooks(t, "eth0:tc", 1)

	_, rules, _ := runDrover("save")
	clitest.Contains(t, rules, "-A -t 192.0.2.100:80")
}

// TestBootWithRefusedRules: no empty data path stays, which the next restore would leave as it is.
func TestBootWithRefusedRules(t *testing.T) {
	restore := bootedHost(t, "eth0")
	status, stderr := restore("datapath load -i eth0 --connections 4096\nipvsadm -a -t 192.0.2.100:80 -r 192.0.2.11\n")

	if _, err := datapath.ReadStatus(); status == 0 || err == nil {
		t.Errorf("exit status %d, and the data path's status has the error %v: %s", status, err, stderr)
	}
}

// TestBootWithOddNames restores a file of 0.4.0, which has no quotes, and then what this version saves of it.
func TestBootWithOddNames(t *testing.T) {
	restore := bootedHost(t, "a,b", `a"b`, `c'd'`, `e\f`)
	const hooks = `a"b:tc a,b:tc c'd':tc e\f:tc`
	status, stderr := restore(`datapath load --interface a,b --interface a"b --interface c'd' --interface e\f
ipvsadm -A -t 192.0.2.100:80 -s rr
ip address add 192.0.2.100/32 dev "c'd'"
`)
	clitest.Equal(t, stderr, 0, status)
	wantHooks(t, hooks, 0)

	text, _ := savedForBoot(t)
	runDrover("datapath", "unload")
	must.NoError(t, netlink.LinkDel(links.Device(t, "a,b")))

	status, stderr = restore(text)
	clitest.Equal(t, stderr, 0, status)
	clitest.Contains(t, stderr, `interface "a,b" does not exist`)
	wantHooks(t, strings.Replace(hooks, "a,b:tc ", "", 1), 1)

	_, warnings := savedForBoot(t)
	clitest.Contains(t, warnings, "a,b is missing, so it is not saved")
}

// savedForBoot runs `drover save --boot`, and returns the director's file and the warnings.
func savedForBoot(t *testing.T) (text, warnings string) {
	t.Helper()

	folder := t.TempDir()
	variables := map[string]string{"CONFIGURATION_DIRECTORY": folder}

	var stderr strings.Builder
	env := &ui.Env{Stdout: io.Discard, Stderr: &stderr, Getenv: func(name string) string { return variables[name] }}
	if status := Run(env, []string{"drover", "save", "--boot"}); status != 0 {
		t.Fatalf("exit status %d: %s", status, &stderr)
	}

	return string(must.Get(os.ReadFile(filepath.Join(folder, "director.saved")))), stderr.String()
}
