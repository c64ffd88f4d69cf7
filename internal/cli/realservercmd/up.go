package realservercmd

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// upFlags holds the flags of `drover realserver up`, unparsed.
type upFlags struct {
	vips, sources, ports, quiet, interfaces []string
	tunnel, clamp, hook                     string
}

// config parses the flags. Its errors exit with status 2.
func (o upFlags) config() (realserver.Config, error) {
	cfg := realserver.Config{Tunnel: realserver.Tunnel(o.tunnel), Interfaces: o.interfaces}
	cfg.Hook = pins.Hook(strings.ToLower(o.hook))

	var err error
	if cfg.VIPs, err = addresses("--vip", o.vips); err != nil {
		return cfg, err
	}

	if len(cfg.VIPs) == 0 {
		return cfg, usage.Errorf("realserver up: expected at least one --vip ADDRESS")
	}

	if cfg.Sources, err = addresses("--source", o.sources); err != nil {
		return cfg, err
	}

	if cfg.Ports, err = portsOfFlag("--tunnel-port", o.ports); err != nil {
		return cfg, err
	}

	if cfg.QuietPorts, err = portsOfFlag("--quiet-port", o.quiet); err != nil {
		return cfg, err
	}

	switch o.clamp {
	case "":
	case "auto":
		cfg.ClampMSS = true
	default:
		cfg.ClampMSS = true
		cfg.MSS, err = strconv.Atoi(o.clamp)
		if err != nil || cfg.MSS == 0 {
			return cfg, usage.Errorf("--clamp-mss %s: expected a number of bytes", o.clamp)
		}
	}

	return cfg, nil
}

func portsOfFlag(flag string, texts []string) ([]uint16, error) {
	var all []uint16
	for _, text := range texts {
		port, err := strconv.ParseUint(text, 10, 16)
		if err != nil || port == 0 {
			return nil, usage.Errorf("%s %s: expected 1 to 65535", flag, text)
		}
		all = append(all, uint16(port))
	}

	return all, nil
}

func addresses(flag string, texts []string) ([]netip.Addr, error) {
	var all []netip.Addr
	for _, text := range texts {
		a, err := netip.ParseAddr(text)
		if err != nil {
			return nil, usage.Errorf("%s %s: expected an IPv4 or IPv6 address", flag, text)
		}
		all = append(all, a)
	}

	return all, nil
}

func newUpCommand(env *ui.Env) *cobra.Command {
	var options upFlags
	var keep bool
	cmd := &cobra.Command{
		Use:   "up --vip ADDRESS ...",
		Short: "Add VIPs without answering ARP, and unpack tunnels",
		Long: `Add VIPs to the loopback interface, keep this machine from answering ARP for
them, and unpack the packets that a director sends through tunnels. Run the
command again to change the settings: VIPs and tunnels that you no longer name
are removed, unless you add --keep.

Tunnels:
  none    for direct routing, which needs no tunnel (default)
  xdp     Drover's own program for IPIP, GRE, and GUE on each --tunnel-port;
          needs no kernel module
  kernel  the kernel's own devices, if it has them: ipip, sit, ip6tnl, gre,
          ip6gre, fou

The tunnel xdp runs at XDP on a card that has it, and at TC elsewhere. To attach
or detach XDP may reset the card's link. So only the first setup after a boot
chooses, and later ones keep the hooks, unless you give --hook.

--clamp-mss lowers the segment size (MSS) in this server's SYN-ACKs, so that the
clients' packets fit into the tunnel. The size follows from the interface's MTU,
or is the one given by --clamp-mss=BYTES.

--quiet-port keeps the VIPs from refusing clients on a TCP port while nothing
listens on it. The clients try again after a second, and a director with
quick_probe sends them to another server.`,
		Args: upArgs,
		RunE: func(*cobra.Command, []string) error {
			cfg, err := options.config()
			if err != nil {
				return err
			}
			if cfg, err = completeConfig(cfg, keep); err != nil {
				return err
			}

			warnings, err := realserver.Up(cfg)
			if err == nil {
				warnings = append(warnings, realserver.Exposed(cfg.VIPs)...)
			}
			for _, warning := range warnings {
				fmt.Fprintf(env.Stderr, "drover: warning: %s\n", warning)
			}
			if err != nil {
				realserver.ForgetFolder()
				return realserverError(err)
			}
			return ui.NewPrinter(env).Printf("This machine is now a real server for %s.\n", joined(cfg.VIPs))
		},
	}

	flags := cmd.Flags()
	flags.StringSliceVar(&options.vips, "vip", nil, "`ADDRESS` of a virtual service; may be repeated")
	flags.StringVar(&options.tunnel, "tunnel", "none", "how packets are taken out of tunnels: none, xdp or kernel")
	flags.StringSliceVar(&options.ports, "tunnel-port", nil, "UDP `PORT` of GUE tunnels; may be repeated")
	flags.StringSliceVar(&options.sources, "source", nil,
		"accept tunnels only from the director at `ADDRESS` (default any; xdp only); may be repeated")
	flags.StringSliceVarP(&options.interfaces, "interface", "i", nil,
		"`INTERFACE` for tunnels and clients (default as for datapath load); may be repeated")
	flags.StringVar(&options.hook, "hook", "", "move the tunnel xdp to a hook, which may reset the link: xdp, tc or auto")
	flags.StringVar(&options.clamp, "clamp-mss", "", "lower the MSS in SYN-ACKs to what fits, or to =`BYTES`")
	flags.StringSliceVar(&options.quiet, "quiet-port", nil,
		"TCP `PORT` on which the VIPs refuse no client; may be repeated")
	flags.BoolVar(&keep, "keep", false, "add to the present VIPs and settings, and remove none")
	flags.Lookup("clamp-mss").NoOptDefVal = "auto"

	return cmd
}

// completeConfig adds the record's path and, with keep, the present settings. It checks the Config only then,
// because a flag may rely on the kept tunnel.
func completeConfig(cfg realserver.Config, keep bool) (_ realserver.Config, err error) {
	if cfg.Record, err = realserver.DefaultRecord(); err != nil {
		return cfg, err
	}

	if keep {
		if cfg, err = cfg.Keeping(); err != nil {
			return cfg, err
		}
	}

	return cfg, realserverError(cfg.Check())
}

// upArgs refuses any argument. It explains "--clamp-mss 1400", where a missing equals sign turns the size
// into an argument.
func upArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 && cmd.Flags().Changed("clamp-mss") {
		if _, err := strconv.Atoi(args[0]); err == nil {
			return usage.Errorf("--clamp-mss %s: expected an equals sign: --clamp-mss=%s", args[0], args[0])
		}
	}
	return usage.NoArgs(cmd, args)
}

// realserverError makes realserver.ErrConfig exit with status 2.
func realserverError(err error) error {
	if errors.Is(err, realserver.ErrConfig) {
		return &exit.Error{Status: 2, Err: err}
	}
	return err
}
