package main

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/datapath/admin"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// newRealserverCommand returns `drover realserver`, which sets up this network namespace as a real server for direct
// routing or tunnels.
func newRealserverCommand(env *environment) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "realserver",
		Short: "Make this machine a real server: VIP, ARP, tunnels",
		Args:  noSubcommand,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newRealserverUp(env), newRealserverDown(env), newRealserverStatus(env), newRealserverBoot())
	return cmd
}

// realserverOptions holds the flags of `drover realserver up`, unparsed.
type realserverOptions struct {
	vips, sources, ports, quiet, interfaces []string
	tunnel, clamp, hook                     string
}

// config parses the flags. Its errors exit with status 2.
func (o realserverOptions) config() (realserver.Config, error) {
	cfg := realserver.Config{Tunnel: realserver.Tunnel(o.tunnel), Interfaces: o.interfaces}
	cfg.Hook = pins.Hook(strings.ToLower(o.hook))
	var err error
	if cfg.VIPs, err = addresses("--vip", o.vips); err != nil {
		return cfg, err
	}
	if len(cfg.VIPs) == 0 {
		return cfg, usageError("realserver up: expected at least one --vip ADDRESS")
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
		if cfg.MSS, err = strconv.Atoi(o.clamp); err != nil || cfg.MSS == 0 {
			return cfg, usageError("--clamp-mss %s: expected a number of bytes", o.clamp)
		}
	}
	return cfg, nil
}

func portsOfFlag(flag string, texts []string) ([]uint16, error) {
	var all []uint16
	for _, text := range texts {
		port, err := strconv.ParseUint(text, 10, 16)
		if err != nil || port == 0 {
			return nil, usageError("%s %s: expected 1 to 65535", flag, text)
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
			return nil, usageError("%s %s: expected an IPv4 or IPv6 address", flag, text)
		}
		all = append(all, a)
	}
	return all, nil
}

func newRealserverUp(env *environment) *cobra.Command {
	var options realserverOptions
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
		Args: realserverUpArgs,
		RunE: func(*cobra.Command, []string) error {
			cfg, err := options.config()
			if err != nil {
				return err
			}
			if cfg, err = completeRealserver(cfg, keep); err != nil {
				return err
			}

			warnings, err := realserver.Up(cfg)
			if err == nil {
				warnings = append(warnings, realserver.Exposed(cfg.VIPs)...)
			}
			for _, warning := range warnings {
				fmt.Fprintf(env.stderr, "drover: warning: %s\n", warning)
			}
			if err != nil {
				realserver.ForgetFolder()
				return realserverError(err)
			}
			return newPrinter(env).printf("This machine is now a real server for %s.\n", joined(cfg.VIPs))
		},
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&options.vips, "vip", nil, "`ADDRESS` of a virtual service; may be repeated")
	flags.StringVar(&options.tunnel, "tunnel", "none", "how packets are taken out of tunnels: none, xdp or kernel")
	flags.StringSliceVar(&options.ports, "tunnel-port", nil, "UDP `PORT` of GUE tunnels; may be repeated")
	flags.StringSliceVar(&options.sources, "source", nil, "accept tunnels only from the director at `ADDRESS` (default any; xdp only); may be repeated")
	flags.StringSliceVarP(&options.interfaces, "interface", "i", nil, "`INTERFACE` for tunnels and clients (default as for datapath load); may be repeated")
	flags.StringVar(&options.hook, "hook", "", "move the tunnel xdp to a hook, which may reset the link: xdp, tc or auto")
	flags.StringVar(&options.clamp, "clamp-mss", "", "lower the MSS in SYN-ACKs to what fits, or to =`BYTES`")
	flags.StringSliceVar(&options.quiet, "quiet-port", nil, "TCP `PORT` on which the VIPs refuse no client; may be repeated")
	flags.BoolVar(&keep, "keep", false, "add to the present VIPs and settings, and remove none")
	flags.Lookup("clamp-mss").NoOptDefVal = "auto"
	return cmd
}

// completeRealserver adds the record's path and, with keep, the present settings. It checks the Config only then,
// because a flag may rely on the kept tunnel.
func completeRealserver(cfg realserver.Config, keep bool) (_ realserver.Config, err error) {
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

// realserverUpArgs refuses any argument. It explains "--clamp-mss 1400", where a missing equals sign turns the size
// into an argument.
func realserverUpArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 && cmd.Flags().Changed("clamp-mss") {
		if _, err := strconv.Atoi(args[0]); err == nil {
			return usageError("--clamp-mss %s: expected an equals sign: --clamp-mss=%s", args[0], args[0])
		}
	}
	return noArgs(cmd, args)
}

// realserverError makes realserver.ErrConfig exit with status 2.
func realserverError(err error) error {
	if errors.Is(err, realserver.ErrConfig) {
		return &exitError{status: 2, err: err}
	}
	return err
}

func joined[T fmt.Stringer](all []T) string {
	var texts []string
	for _, v := range all {
		texts = append(texts, v.String())
	}
	return strings.Join(texts, ", ")
}

func newRealserverDown(env *environment) *cobra.Command {
	return &cobra.Command{
		Use:   "down",
		Short: "Undo everything that \"drover realserver up\" did",
		Args:  noArgs,
		RunE: func(*cobra.Command, []string) error {
			record, err := realserver.DefaultRecord()
			if err != nil {
				return err
			}
			defer realserver.ForgetFolder()
			if err := realserver.Down(realserver.Config{Record: record}); err != nil {
				return err
			}
			return newPrinter(env).printf("This machine is no longer a real server.\n")
		},
	}
}

func newRealserverStatus(env *environment) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show VIPs, tunnels and counters, and warn of ARP for a VIP",
		Args:  noArgs,
		RunE: func(*cobra.Command, []string) error {
			record, err := realserver.DefaultRecord()
			if err != nil {
				return err
			}
			defer realserver.ForgetFolder()
			status, err := realserver.ReadStatus(record)
			if err != nil {
				return err
			}
			if asJSON {
				return writeJSON(env.stdout, status)
			}
			return printRealserver(newPrinter(env), status)
		},
	}
	return withJSONFlag(cmd, &asJSON)
}

// printRealserver prints a real server's status: its problems, its setup, and its packet counters.
func printRealserver(p *printer, s *realserver.Status) error {
	for _, problem := range s.Problems {
		what, fix, _ := strings.Cut(problem, "; run: ")
		if err := errors.Join(p.paragraph(red, "Problem: "+what+". Run:", ""), p.printf("  %s\n\n", fix)); err != nil {
			return err
		}
	}
	rows := [][]cell{
		{{text: "VIPs on lo"}, {text: orNone(joined(s.VIPs))}},
		{{text: "tunnel"}, {text: string(s.Tunnel)}},
	}
	if s.Tunnel != realserver.None {
		ports := strings.Trim(fmt.Sprint(s.Ports), "[]")
		rows = append(rows, []cell{{text: "ports of GUE"}, {text: orNone(ports)}})
	}
	if len(s.Devices) > 0 {
		rows = append(rows, []cell{{text: "devices"}, {text: strings.Join(s.Devices, ", ")}})
	}
	if len(s.Interfaces) > 0 {
		rows = append(rows, []cell{{text: "attached to"}, {text: admin.InterfaceNames(s.Interfaces)}})
	}
	for _, i := range s.Interfaces {
		if i.Why != "" {
			rows = append(rows, []cell{{text: "hook"}, {text: hookText(i)}})
		}
	}
	if s.LeftToTC > 0 {
		text := countText(s.LeftToTC) + " packets, because the driver hid their headers from XDP"
		rows = append(rows, []cell{{text: "unpacked at TC"}, {text: text}})
	}
	if s.MSS4 > 0 || s.MSS6 > 0 {
		text := fmt.Sprintf("at most %d (IPv4), %d (IPv6); %s lowered", s.MSS4, s.MSS6, countText(s.Clamped))
		rows = append(rows, []cell{{text: "segment sizes"}, {text: text}})
	}
	if len(s.QuietPorts) > 0 {
		text := fmt.Sprintf("%s; resets dropped: %s", strings.Trim(fmt.Sprint(s.QuietPorts), "[]"), countText(s.Quieted))
		rows = append(rows, []cell{{text: "quiet ports"}, {text: text}})
	}
	if err := p.printf("%s\n", p.in(bold, "Real server")); err != nil {
		return err
	}
	err := errors.Join(p.table(foldLastCells(rows)), printRemedies(p, s.Interfaces))
	if err != nil || len(s.Counters) == 0 {
		return err
	}
	if err := p.printf("\n%s\n", p.in(bold, "Packets")); err != nil {
		return err
	}
	counters := [][]cell{header("verdict", "counter", "#packets", "meaning")}
	for _, c := range s.Counters {
		value := number(c.Value)
		switch {
		case c.Value == 0:
			value.style = faint
		case c.Verdict == "drop":
			value.style = red
		}
		counters = append(counters, []cell{{text: c.Verdict}, {text: c.Name}, value, {text: c.Help, style: faint}})
	}
	return p.table(foldLastCells(counters))
}

func orNone(text string) string {
	if text == "" {
		return "none"
	}
	return text
}
