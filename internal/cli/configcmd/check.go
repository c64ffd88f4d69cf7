package configcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/doctor"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
)

func newCheckCommand(env *ui.Env) *cobra.Command {
	var o CheckOptions
	cmd := &cobra.Command{
		Use:   "check [FILE]",
		Short: "Check a keepalived.conf for errors",
		Long: `Check a keepalived.conf. Each problem is printed as FILE:LINE: KEYWORD: REASON.

Notes tell which keywords have no effect in Drover. Notes and missing included
files change the exit status only with --strict. "drover reload" refuses a
configuration if a file is missing that the old one included.

Notes that begin with "unlike in keepalived" say where Drover handles this file
differently on purpose. They never change the exit status. Nor do warnings about
FTP by FULLNAT and, if you run the check as root, about the netfilter rules that
Drover bypasses: those for SNAT, MASQUERADE, DNAT and denying clients. Nor does
the warning about a rule on a socket's owner, which can stop BGP or DNS.

The check also holds the file against this machine's interfaces, addresses,
processes and tracked files. It says which instance would be in FAULT, which
server would leave, and what differs from the running director and its version.
With --host, as root, it also runs the tracked scripts and the health checks,
for a minute at most. It never runs a notify, startup or shutdown script.

Exit status, as with keepalived -t: 0 if there is no problem, 4 if the file
can't be read, 5 for errors and for warnings about the file itself, 6 for
scripts without enable_script_security. Only --host has two more, which outrank
5 and 6: 7 if an instance would go to FAULT, or a VIP or a pool's quorum would
be lost; 8 if a server fails, a priority would change, or an instance would stay
in FAULT.`,
		Args: conffile.OptionalArg,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return Check(cmd.Context(), env, &o)
		},
	}

	conffile.AddFlags(cmd, &o.File, &o.ID)
	cmd.Flags().BoolVar(&o.strict, "strict", false, "notes also change the exit status")
	cmd.Flags().BoolVar(&o.Host, "host", false, HostUsage)

	return ui.WithJSONFlag(cmd, &o.asJSON)
}

// Check checks a keepalived.conf and prints the findings, for `drover config check` and `drover director -t`. Its
// error carries the exit status.
func Check(ctx context.Context, env *ui.Env, o *CheckOptions) error {
	c, findings, err := parts.Load(o.File, config.Options{
		ID:           o.ID,
		Namespace:    o.Namespace,
		HasInterface: config.HostInterfaces(),
		CheckProxy:   proxyconf.Check,
	})
	if err != nil {
		return &exit.Error{Status: config.StatusUnreadable, Err: err}
	}

	status := config.ExitStatus(c, findings, o.strict)

	// These never change the exit status.
	findings = slices.Concat(findings, c.VRRP.Departures(), doctor.Advise(ctx, c), doctor.AdviseWorkers(ctx, c),
		doctor.AdviseUpgrade(ctx, new(doctor.DataPath), c), doctor.AdviseHooks(c, datapath.GainingXDP))

	restart := foretell(ctx, env, c, o)
	if restart == nil {
		return errors.New("the check was interrupted")
	}

	findings = append(findings, restart.Findings...)
	if o.asJSON {
		err = ui.WriteJSON(env.Stdout, api.Findings(findings))
	} else {
		err = drawFindings(ui.NewPrinter(env), c, findings)
	}

	if status == config.StatusInsecure {
		fmt.Fprintln(env.Stderr, "drover: the configuration runs scripts without enable_script_security: users other than root may be able to change them")
	}
	if o.Host {
		status = cmp.Or(harmStatuses[restart.Harm], status)
	}
	if err == nil && status != config.StatusFine {
		return &exit.Error{Status: status}
	}

	return err
}

func drawFindings(p *ui.Printer, c *config.Config, findings []syntax.Finding) error {
	counts := map[syntax.Severity]int{}
	for _, f := range findings {
		counts[f.Severity]++
	}

	for _, f := range syntax.Shown(findings) {
		if err := conffile.PrintFinding(p, f); err != nil {
			return err
		}
	}

	servers, checks := 0, 0
	for i := range c.VirtualServers {
		servers += len(c.VirtualServers[i].RealServers)
		for j := range c.VirtualServers[i].RealServers {
			checks += len(c.VirtualServers[i].RealServers[j].Checks)
		}
	}

	return p.Printf("%s: %s, %s, %s; %s, %s, %s\n",
		c.File,
		human.Count(len(c.VirtualServers), "virtual server"),
		human.Count(servers, "real server"),
		human.Count(checks, "check"),
		human.Count(counts[syntax.Error], "error"),
		human.Count(counts[syntax.Warning], "warning"),
		human.Count(counts[syntax.Note], "note"),
	)
}
