// Package doctorcmd implements `drover doctor`, which examines a machine and reports in English or Chinese.
package doctorcmd

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/checkup"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/text/input"
)

// The exit statuses of `drover doctor`, besides 0 and the 2 of wrong usage.
const (
	doctorFound       = 1
	doctorNotExamined = 3
)

type doctorFlags struct {
	file, id, request   string
	vips                []string
	mode, gateway, lang string
	asJSON, fix, yes    bool

	server  checkup.Options // from vips, mode and gateway
	chinese bool
}

// Command returns `drover doctor`, which names the cause and the cure of what is wrong on this machine.
func Command(env *ui.Env) *cobra.Command {
	var f doctorFlags
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Find what is wrong on a director or a real server, and how to fix it",
		Long: `Examine this machine, and print the evidence, the cause and the cure of each
problem. It works on a director with Drover, on one with ip_vs and keepalived,
and on a real server. On ip_vs it also lists what would stop working on a move
to Drover.

It takes at most 10 s, runs none of the file's scripts, and changes nothing.
--fix shows the repairs that are safe, asks, applies them and examines again.

Exit status: 0 if nothing is wrong, 1 if something is, 2 for wrong usage, and 3
if there was nothing that it could examine.`,
		Example: `  drover doctor
  drover doctor --request http://www.example.com/
  drover doctor --vip 192.0.2.100:80 --fix`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("request") && f.request == "" {
				return usage.Errorf("--request: expected a URL such as http://www.example.com/")
			}

			if err := f.parse(env); err != nil {
				return err
			}

			return runDoctor(env, &f, func() (*examine.Report, error) { return examineMachine(cmd.Context(), &f) })
		},
	}

	flags := cmd.Flags()
	flags.StringVarP(&f.file, "file", "f", "", "keepalived.conf (default: the running daemon's)")
	flags.StringVarP(&f.id, "config-id", "i", "", "also read the lines that begin with @ID")
	flags.StringSliceVar(&f.vips, "vip", nil, "examine a real server of `VIP[:PORT]`; may be repeated")
	flags.StringVar(&f.mode, "mode", "", "how this real server gets its packets: dr, nat or tun")
	flags.StringVar(&f.gateway, "gateway", "", "with nat, the director's `ADDRESS` on this network")
	flags.StringVar(&f.request, "request", "", "on a director, have other machines request `URL` through the VIP")
	flags.StringVar(&f.lang, "lang", "", "en or zh (default: by LC_ALL, LC_MESSAGES or LANG)")
	flags.BoolVar(&f.fix, "fix", false, "show the safe repairs, ask, and apply them")
	flags.BoolVarP(&f.yes, "yes", "y", false, "with --fix, don't ask")

	return ui.WithJSONFlag(cmd, &f.asJSON)
}

// parse checks the flags. Its errors exit with status 2.
func (f *doctorFlags) parse(env *ui.Env) error {
	f.server.Mode = checkup.Mode(strings.ToLower(f.mode))
	switch {
	case !slices.Contains([]string{"", "en", "zh"}, f.lang):
		return usage.Errorf("--lang %q: expected en or zh", f.lang)
	case !slices.Contains([]checkup.Mode{"", checkup.DR, checkup.NAT, checkup.TUN}, f.server.Mode):
		return usage.Errorf("--mode %q: expected dr, nat or tun", f.mode)
	case f.server.Mode == checkup.NAT && len(f.vips) == 0:
		return usage.Errorf("--mode nat: expected --vip VIP:PORT too, with the port of this server")
	case f.gateway != "" && f.server.Mode != checkup.NAT:
		return usage.Errorf("--gateway: expected --mode nat too")
	case f.request != "" && f.file != "":
		return usage.Errorf("--request: expected no --file, because the running director sends it")
	case f.yes && !f.fix:
		return usage.Errorf("--yes: expected --fix too")
	case f.fix && f.asJSON && !f.yes:
		return usage.Errorf("--fix with --json can't ask: add --yes")
	}

	if _, err := examine.VisitByHand(f.request); err != nil && f.request != "" {
		return usage.Errorf("--request: %v", err)
	}

	language := cmp.Or(f.lang, env.Getenv("LC_ALL"), env.Getenv("LC_MESSAGES"), env.Getenv("LANG"))
	f.chinese = strings.HasPrefix(language, "zh")

	if err := f.parseVIPs(); err != nil {
		return err
	}
	return f.parseGateway()
}

func (f *doctorFlags) parseVIPs() error {
	for _, text := range f.vips {
		text = strings.TrimSpace(text)
		vip, err := netip.ParseAddrPort(text)
		if addr, errAddr := netip.ParseAddr(text); errAddr == nil {
			vip = netip.AddrPortFrom(addr, 0)
			err = nil
		}

		if a := vip.Addr(); err != nil || !a.IsGlobalUnicast() || a.Is4In6() || a.Zone() != "" {
			return &exit.Error{
				Status: 2,
				Err:    input.Explain(fmt.Errorf("--vip %q: expected VIP or VIP:PORT, with a unicast address", text), text),
			}
		}

		f.server.VIPs = append(f.server.VIPs, vip)
	}

	return nil
}

// parseGateway must run after parseVIPs, because the gateway needs a VIP of its IP version.
func (f *doctorFlags) parseGateway() error {
	if f.gateway == "" {
		return nil
	}

	gateway, err := netip.ParseAddr(f.gateway)
	isUnicast := gateway.IsGlobalUnicast() || gateway.IsLinkLocalUnicast()
	if err != nil || gateway.Zone() != "" || !isUnicast {
		return usage.Errorf("--gateway %q: expected a unicast IP address, without a zone", f.gateway)
	}

	sameVersion := func(vip netip.AddrPort) bool { return vip.Addr().Is4() == gateway.Is4() }
	if !slices.ContainsFunc(f.server.VIPs, sameVersion) {
		return usage.Errorf("--gateway %q: expected the IP version of a --vip", f.gateway)
	}

	f.server.Gateway = gateway
	return nil
}

// runDoctor prints what look finds. With --fix it then applies the repairs, and looks again.
func runDoctor(env *ui.Env, f *doctorFlags, look func() (*examine.Report, error)) error {
	r, err := look()
	if err != nil {
		return err
	}

	page := &doctorPage{p: ui.NewPrinter(env), chinese: f.chinese}
	if f.asJSON { // the repairs go to stderr, and one report to stdout
		page.p = &ui.Printer{Out: env.Stderr}
	} else {
		page.report(r, f.fix)
	}

	if f.fix && r.Wrong() {
		repaired, err := repair(env, f, page, r.Repairs)
		if err == nil && repaired {
			r, err = look()
		}
		if err != nil {
			return err
		}

		if repaired && !f.asJSON {
			page.blank()
			page.report(r, true)
		}
	}

	if f.asJSON {
		page.err = ui.WriteJSON(env.Stdout, r)
	}
	if page.err == nil && r.Wrong() {
		return &exit.Error{Status: doctorFound}
	}

	return page.err
}

// repair shows the repairs, asks, and applies them in order. It stops at a failure, because a VIP must not be added
// unless ARP is silenced.
func repair(env *ui.Env, f *doctorFlags, page *doctorPage, repairs []examine.Repair) (applied bool, err error) {
	page.repairs(repairs)
	if len(repairs) == 0 || page.err != nil {
		return false, page.err
	}

	if !f.yes {
		_ = page.p.Printf("%s ", page.say("Apply them? [y/N]", "是否执行？[y/N]"))

		answer, err := bufio.NewReader(io.LimitReader(env.Stdin, 100)).ReadString('\n')
		if errors.Is(err, io.EOF) {
			page.blank()
		}

		answer = strings.ToLower(strings.TrimSpace(answer))
		if answer != "y" && answer != "yes" && answer != "是" {
			page.text(ui.Plain, page.say("Nothing was changed.", "没有做任何修改。"))
			return false, nil
		}
	}

	for i, r := range repairs {
		if err := r.Apply(); err != nil {
			return false, fmt.Errorf("%s: %w; %d of the repairs before it were applied, and none after it",
				r.Command, err, i)
		}
	}

	page.text(ui.Green, page.say("Applied. They last until the next boot: make them permanent.",
		"已执行。这些修改重启后失效，请同时写入本机的配置。"))
	return true, nil
}
