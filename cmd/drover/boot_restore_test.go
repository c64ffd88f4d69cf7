package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cilium/ebpf/link"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/pins"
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
	check(t, "hooks", want, strings.Join(hooks, " "))
	if got := status.Problems(); len(got) != problems {
		t.Errorf("problems: %q, want %d", got, problems)
	}
}

func wantTexts(t *testing.T, text string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in:\n%s", want, text)
		}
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
	check(t, "exit status without a VIP", "1", fmt.Sprint(status))
	wantTexts(t, stderr, `interface "wan" does not exist`, "add 192.0.2.101/32 to wan")
	wantHooks(t, "eth0:tc", 1)
	check(t, "missing", []string{"wan"}, must.Get(datapath.ReadStatus()).Missing)

	_, rules, _ := runDrover("save")
	wantTexts(t, rules, "-A -t 192.0.2.100:80", "deny 203.0.113.1 --in wan", "mark add --mark 1 --in wan")
	wantTexts(t, fmt.Sprint(links.Addresses(t)), "192.0.2.100")

	links.AddVeth(t, "wan", "wan_peer")
	if status, stderr := restore(text); status != 0 {
		t.Errorf("the second restore: %s", stderr)
	}
	wantHooks(t, "eth0:tc wan:tc", 0)
	_, rules, _ = runDrover("save")
	wantTexts(t, rules, "deny 203.0.113.1 --in wan")
	wantTexts(t, fmt.Sprint(links.Addresses(t)), "192.0.2.101")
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
	check(t, "missing", []string{"wan"}, must.Get(datapath.ReadStatus()).Missing)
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
	check(t, "exit status", "1", fmt.Sprint(status))
	wantTexts(t, stderr, "unknown flag: --typo", "--connections 1 is left out", "taken did not get its saved hook")
	wantHooks(t, "eth0:tc", 1)

	_, rules, _ := runDrover("save")
	wantTexts(t, rules, "-A -t 192.0.2.100:80")
}

// TestBootWithRefusedRules: no empty data path stays, which the next restore would leave as it is.
func TestBootWithRefusedRules(t *testing.T) {
	restore := bootedHost(t, "eth0")
	status, stderr := restore("datapath load -i eth0 --connections 4096\nipvsadm -a -t 192.0.2.100:80 -r 192.0.2.11\n")

	if _, err := datapath.ReadStatus(); status == 0 || err == nil {
		t.Errorf("exit status %d, and the data path's status has the error %v: %s", status, err, stderr)
	}
}
