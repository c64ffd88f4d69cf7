package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/doctor"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/text/input"
)

// newConfigCommand returns `drover config`, which checks, shows, formats or applies a keepalived.conf.
func newConfigCommand(env *environment) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "config",
		Short: "Check, show, format or apply a keepalived.conf",
		Args:  noSubcommand,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newConfigCheck(env), newConfigShow(env), newConfigFormat(env), newConfigKeywords(env), newConfigTestAlerts(env))
	cmd.AddCommand(configEditCommands(env)...)
	cmd.AddCommand(sharedConfigCommands(env)...)
	return cmd
}

func configFlags(cmd *cobra.Command, file, id *string) {
	cmd.Flags().StringVarP(file, "file", "f", defaultConfig, "configuration file")
	cmd.Flags().StringVarP(id, "config-id", "i", "", "also read the lines that begin with @ID")
}

// fileArgument is a cobra validator that accepts one optional argument, and uses it as the value of --file.
func fileArgument(cmd *cobra.Command, args []string) error {
	switch {
	case len(args) == 0:
		return nil
	case len(args) > 1 || cmd.Flags().Changed("file"):
		return usageError("%s: expected one file, as an argument or with -f", cmd.CommandPath())
	}
	return cmd.Flags().Set("file", args[0])
}

func newConfigCheck(env *environment) *cobra.Command {
	var o checkOptions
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
		Args: fileArgument,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return checkConfig(cmd.Context(), env, &o)
		},
	}
	configFlags(cmd, &o.file, &o.id)
	cmd.Flags().BoolVar(&o.strict, "strict", false, "notes also change the exit status")
	cmd.Flags().BoolVar(&o.host, "host", false, hostUsage)
	return withJSONFlag(cmd, &o.asJSON)
}

var severityWords = map[syntax.Severity]string{syntax.Note: "note", syntax.Warning: "warning", syntax.Error: "error"}

var severityStyles = map[syntax.Severity]style{syntax.Note: faint, syntax.Warning: yellow, syntax.Error: red}

// printFinding prints a finding on one line, after its severity.
func printFinding(p *printer, f syntax.Finding) error {
	return p.printf("%s: %s\n", p.in(severityStyles[f.Severity], severityWords[f.Severity]), f)
}

func checkConfig(ctx context.Context, env *environment, o *checkOptions) error {
	c, findings, err := parts.Load(o.file, config.Options{ID: o.id, Namespace: o.namespace, HasInterface: config.HostInterfaces(), CheckProxy: proxyconf.Check})
	if err != nil {
		return &exitError{config.StatusUnreadable, err}
	}
	status := config.ExitStatus(c, findings, o.strict)
	// These never change the exit status.
	findings = slices.Concat(findings, c.Departures(), doctor.Advise(ctx, c), doctor.AdviseWorkers(ctx, c),
		doctor.AdviseUpgrade(ctx, new(doctor.DataPath), c), doctor.AdviseHooks(c, datapath.GainingXDP))
	restart := foretell(ctx, env, c, o)
	if restart == nil {
		return errors.New("the check was interrupted")
	}
	findings = append(findings, restart.Findings...)
	if o.asJSON {
		err = writeJSON(env.stdout, api.Findings(findings))
	} else {
		err = drawFindings(newPrinter(env), c, findings)
	}
	if status == config.StatusInsecure {
		fmt.Fprintln(env.stderr, "drover: the configuration runs scripts without enable_script_security: users other than root may be able to change them")
	}
	if o.host {
		status = cmp.Or(harmStatuses[restart.Harm], status)
	}
	if err == nil && status != config.StatusFine {
		return &exitError{status: status}
	}
	return err
}

func drawFindings(p *printer, c *config.Config, findings []syntax.Finding) error {
	counts := map[syntax.Severity]int{}
	for _, f := range findings {
		counts[f.Severity]++
	}
	for _, f := range syntax.Shown(findings) {
		if err := printFinding(p, f); err != nil {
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
	return p.printf("%s: %s, %s, %s; %s, %s, %s\n", c.File,
		plural(len(c.VirtualServers), "virtual server"), plural(servers, "real server"), plural(checks, "check"),
		plural(counts[syntax.Error], "error"), plural(counts[syntax.Warning], "warning"), plural(counts[syntax.Note], "note"))
}

func newConfigShow(env *environment) *cobra.Command {
	var file, id string
	var asJSON, effective bool
	cmd := &cobra.Command{
		Use:   "show [FILE]",
		Short: "Print the settings that result from a keepalived.conf",
		Args:  fileArgument,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if effective {
				if !cmd.Flags().Changed("file") {
					file = ""
				}
				return showEffective(cmd.Context(), env, file, id, asJSON)
			}
			c, err := loadToShow(env, file, id)
			if err != nil {
				return err
			}
			if asJSON {
				return c.WriteJSON(env.stdout)
			}
			return c.WriteText(env.stdout)
		},
	}
	configFlags(cmd, &file, &id)
	cmd.Flags().BoolVar(&effective, "effective", false, "print one keepalived.conf, with the found servers")
	return withJSONFlag(cmd, &asJSON)
}

// loadToShow loads a keepalived.conf, and prints its warnings and errors to stderr.
func loadToShow(env *environment, file, id string) (*config.Config, error) {
	c, findings, err := parts.Load(file, config.Options{ID: id})
	if err != nil {
		return nil, &exitError{config.StatusUnreadable, err}
	}
	for _, f := range syntax.Shown(findings) {
		if f.Severity > syntax.Note {
			_ = printFinding(&printer{w: env.stderr}, f) // a warning must not stop the command
		}
	}
	return c, nil
}

func newConfigFormat(env *environment) *cobra.Command {
	var file string
	var write bool
	cmd := &cobra.Command{
		Use:   "format [FILE]",
		Short: "Format a keepalived.conf; comments stay",
		Long: `Format a keepalived.conf: one statement per line, and blocks indented by four
blanks. Comments, variables and conditions stay as they are. Included files are
not changed.`,
		Args: fileArgument,
		RunE: func(*cobra.Command, []string) error {
			text, err := input.ReadFile(file, syntax.MaxText)
			if err != nil {
				return &exitError{config.StatusUnreadable, err}
			}
			formatted, err := syntax.Format(text)
			if err != nil {
				return &exitError{config.StatusUnreadable, fmt.Errorf("%s: %w", file, err)}
			}
			if !write {
				_, err := env.stdout.Write(formatted)
				return err
			}
			return atomicfile.Update(file, formatted)
		},
	}
	cmd.Flags().StringVarP(&file, "file", "f", defaultConfig, "configuration file")
	cmd.Flags().BoolVarP(&write, "write", "w", false, "write the result back to the file")
	return cmd
}

func newConfigKeywords(env *environment) *cobra.Command {
	return &cobra.Command{
		Use:   "keywords",
		Short: "List which keywords of keepalived.conf Drover supports",
		Args:  noArgs,
		RunE:  func(*cobra.Command, []string) error { return parts.WriteKeywords(env.stdout) },
	}
}
