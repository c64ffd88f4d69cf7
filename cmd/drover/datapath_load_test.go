package main

import (
	"os"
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

	text, err := directorForBoot(t.Context(), &environment{getenv: func(string) string { return "" }})
	must.NoError(t, err)
	runDrover("datapath", "unload")
	must.NoError(t, netlink.LinkDel(links.Device(t, "a,b")))

	status, stderr = restore(string(text))
	check(t, stderr, 0, status)
	wantTexts(t, stderr, `interface "a,b" does not exist`)
	wantHooks(t, strings.Replace(hooks, "a,b:tc ", "", 1), 1)

	var warnings strings.Builder
	_, err = directorForBoot(t.Context(), &environment{stderr: &warnings, getenv: func(string) string { return "" }})
	must.NoError(t, err)
	wantTexts(t, warnings.String(), "a,b is missing, so it is not saved")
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
