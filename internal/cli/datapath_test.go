package cli

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/test/clitest"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

func TestDatapathUsage(t *testing.T) {
	tests := []struct {
		name string
		args []string
		want string
	}{
		{"unknown command", []string{"reload"}, `unknown command "reload" for datapath (did you mean load?)`},
		{"argument of load", []string{"load", "eth0"}, `drover datapath load takes no arguments, got "eth0"`},
		{"argument of unload", []string{"unload", "x"}, `drover datapath unload takes no arguments, got "x"`},
		{"argument of status", []string{"status", "x"}, `drover datapath status takes no arguments, got "x"`},
		{"argument of upgrade", []string{"upgrade", "x"}, `drover datapath upgrade takes no arguments, got "x"`},
		{"unknown option", []string{"status", "--yaml"}, "unknown flag: --yaml"},
		{"no number", []string{"load", "--connections", "many"}, `invalid argument "many" for "--connections" flag`},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var stdout, stderr bytes.Buffer
			env := &ui.Env{Stdout: &stdout, Stderr: &stderr, Getenv: func(string) string { return "" }}
			status := Run(env, append([]string{"drover", "datapath"}, test.args...))
			if status != 2 || !strings.HasPrefix(stderr.String(), "drover: "+test.want) || stdout.Len() != 0 {
				t.Errorf("status %d, stderr %q, stdout %q; want 2 and %q", status, &stderr, &stdout, test.want)
			}
		})
	}
}

func TestDamagedCardNotes(t *testing.T) {
	bootedHost(t, "eth0")
	links.AddAddress(t, "eth0", "192.0.2.1/24")
	status, _, stderr := runDrover("datapath", "load", "-i", "eth0", "--connections", "4096")
	clitest.Equal(t, stderr, 0, status)

	path := must.Get(pins.Own(pins.Director)).CardsPath()
	for _, row := range []struct{ command, text string }{{"status", ""}, {"load", `{"had_lro":{"2`}, {"unload", ""}} {
		must.NoError(t, os.WriteFile(path, []byte(row.text), 0o600))
		status, _, stderr := runDrover("datapath", row.command)
		clitest.Equal(t, row.command, 0, status)
		clitest.Contains(t, stderr, "warning: "+path+" is damaged")
	}
}
