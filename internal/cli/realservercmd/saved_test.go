package realservercmd

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/test/clitest"
	"github.com/drover-lvs/drover/test/must"
)

// TestRealserverWords checks that `drover realserver up` parses the saved flags back into the same Config.
func TestRealserverWords(t *testing.T) {
	want := realserver.Config{
		VIPs: []netip.Addr{netip.MustParseAddr("192.0.2.100"), netip.MustParseAddr("2001:db8::100")}, Tunnel: realserver.XDP,
		Ports: []uint16{6080}, Sources: []netip.Addr{netip.MustParseAddr("192.0.2.1")}, Interfaces: []string{"eth0"}, ClampMSS: true, MSS: 1400,
		QuietPorts: []uint16{80, 443}, Hook: "tc",
	}

	up := newUpCommand(&ui.Env{})
	var got realserver.Config
	up.RunE = func(cmd *cobra.Command, _ []string) error {
		flags := cmd.Flags()
		options := upFlags{tunnel: flags.Lookup("tunnel").Value.String(), clamp: flags.Lookup("clamp-mss").Value.String()}
		options.hook = flags.Lookup("hook").Value.String()

		for name, to := range map[string]*[]string{
			"vip": &options.vips, "source": &options.sources, "tunnel-port": &options.ports, "interface": &options.interfaces,
			"quiet-port": &options.quiet,
		} {
			*to, _ = flags.GetStringSlice(name)
		}

		var err error
		got, err = options.config()
		return err
	}

	up.SetArgs(realserverWords(want))
	must.NoError(t, up.Execute())
	if diff := cmp.Diff(want, got, cmp.Comparer(func(a, b netip.Addr) bool { return a == b })); diff != "" {
		t.Errorf("Config (-want +got):\n%s", diff)
	}
}

// TestWithoutHook: a saved command that runs again on a running server asks for no hook.
func TestWithoutHook(t *testing.T) {
	cfg := realserver.Config{VIPs: []netip.Addr{netip.MustParseAddr("192.0.2.100")}, Tunnel: realserver.XDP}
	want := realserverWords(cfg)

	cfg.Hook = "xdp"
	if diff := cmp.Diff(want, withoutHook(realserverWords(cfg))); diff != "" {
		t.Errorf("words (-want +got):\n%s", diff)
	}
}

func TestRealserverLineWithOddNames(t *testing.T) {
	names := []string{"a,b", `a"b`, `c'd'`, `e\f`}
	saved, err := rules.ReadSaved("", strings.NewReader(realserverLine(realserver.Config{Interfaces: names})))
	must.NoError(t, err)

	up := newUpCommand(&ui.Env{})
	must.NoError(t, up.ParseFlags(saved.Boot.RealServer[2:]))
	clitest.Equal(t, "interfaces", names, must.Get(up.Flags().GetStringSlice("interface")))
}
