package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

func TestInterfaceFlag(t *testing.T) {
	for value, want := range map[string][]string{
		"":          nil,
		"eth0,eth1": {"eth0", "eth1"},
		"e1\ne2,e3": {"e1", "e2", "e3"},
		`"a,b",c`:   {"a,b", "c"},
		`a"b`:       {`a"b`},
	} {
		flags := datapathFlags{interfaces: []string{value}}
		options, err := flags.options()
		must.NoError(t, err)
		check(t, value, want, options.Interfaces)
	}
}

func TestEmptyInterfaceMovesNoHook(t *testing.T) {
	flags := datapathFlags{interfaces: []string{""}, hook: hookFlags{hook: "xdp"}}
	if options, err := flags.options(); err == nil {
		t.Errorf("it would load with %+v", options)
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
	check(t, stderr, 0, status)
	wantHooks(t, hooks, 0)

	text, _ := savedForBoot(t)
	runDrover("datapath", "unload")
	must.NoError(t, netlink.LinkDel(links.Device(t, "a,b")))

	status, stderr = restore(text)
	check(t, stderr, 0, status)
	wantTexts(t, stderr, `interface "a,b" does not exist`)
	wantHooks(t, strings.Replace(hooks, "a,b:tc ", "", 1), 1)

	_, warnings := savedForBoot(t)
	wantTexts(t, warnings, "a,b is missing, so it is not saved")
}

func TestRealserverLineWithOddNames(t *testing.T) {
	names := []string{"a,b", `a"b`, `c'd'`, `e\f`}
	saved, err := rules.ReadSaved("", strings.NewReader(realserverLine(realserver.Config{Interfaces: names})))
	must.NoError(t, err)

	up := newRealserverUp(&environment{})
	must.NoError(t, up.ParseFlags(saved.Boot.RealServer[2:]))
	check(t, "interfaces", names, must.Get(up.Flags().GetStringSlice("interface")))
}

func TestDamagedCardNotes(t *testing.T) {
	bootedHost(t, "eth0")
	links.AddAddress(t, "eth0", "192.0.2.1/24")
	status, _, stderr := runDrover("datapath", "load", "-i", "eth0", "--connections", "4096")
	check(t, stderr, 0, status)

	path := must.Get(pins.Own(pins.Director)).CardsPath()
	for _, row := range []struct{ command, text string }{{"status", ""}, {"load", `{"had_lro":{"2`}, {"unload", ""}} {
		must.NoError(t, os.WriteFile(path, []byte(row.text), 0o600))
		status, _, stderr := runDrover("datapath", row.command)
		check(t, row.command, 0, status)
		wantTexts(t, stderr, "warning: "+path+" is damaged")
	}
}

// savedForBoot runs `drover save --boot`, and returns the director's file and the warnings.
func savedForBoot(t *testing.T) (text, warnings string) {
	t.Helper()

	folder := t.TempDir()
	variables := map[string]string{"CONFIGURATION_DIRECTORY": folder}

	var stderr strings.Builder
	env := &environment{stdout: io.Discard, stderr: &stderr, getenv: func(name string) string { return variables[name] }}
	if status := run(env, []string{"drover", "save", "--boot"}); status != 0 {
		t.Fatalf("exit status %d: %s", status, &stderr)
	}

	return string(must.Get(os.ReadFile(filepath.Join(folder, "director.saved")))), stderr.String()
}
