package rulescmd

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
	"github.com/drover-lvs/drover/internal/text/english"
)

// importFlags are common to `drover mark import` and `drover acl import`.
type importFlags struct{ dryRun bool }

func (f *importFlags) addTo(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "only print the rules that would be added")
}

const importHelp = `Drover reads the rules of nft, iptables and iptables-legacy, if these are
installed. It prints each rule that it can't import, with the reason, and then
the exit status is 1. Importing adds to the existing rules: flush them first if
you import again.`

// newMarkImport returns `drover mark import`, which converts netfilter's marking rules to mark rules.
func newMarkImport(env *ui.Env) *cobra.Command {
	var f importFlags
	cmd := &cobra.Command{
		Use:   "import",
		Short: "Import the rules that mark packets in netfilter",
		Long: "Import the rules that mark packets in netfilter: MARK in the mangle table of\n" +
			"iptables, and \"meta mark set\" of nft.\n\n" + importHelp,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ruleset, err := firewall.Read(cmd.Context())
			if err != nil {
				return err
			}

			host, err := local.FirewallHost()
			if err != nil {
				return err
			}

			found, report, err := ruleset.Marks(host.Interfaces)
			if err != nil {
				return err
			}

			for _, r := range found {
				if _, err := fmt.Fprintln(env.Stdout, "mark add", rules.FormatMark(r)); err != nil {
					return err
				}
			}

			if !f.dryRun && len(found) > 0 {
				err = operation.ChangeOrLoad(cmd, env, api.AddMarks, rules.NewMarksOf(0, found...))
			}
			if err != nil {
				return err
			}

			return printImportReport(env.Stderr, report)
		},
	}

	f.addTo(cmd)
	return operation.WithReasonFlag(cmd)
}

// newACLImport returns `drover acl import`, which converts netfilter's rules for the services to access rules.
func newACLImport(env *ui.Env) *cobra.Command {
	var f importFlags
	cmd := &cobra.Command{
		Use:   "import",
		Short: "Import netfilter's rules for access to the services",
		Long: `Import the netfilter rules that allow or deny clients of your services, also
those of ufw and firewalld. For each service, Drover works out what netfilter
does with the first packet of a connection, and adds access rules that allow
and deny the same clients.

If the answer depends on a rule that access rules can't express, such as a rate
limit, Drover changes nothing for that service, and names the rule.

` + importHelp,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ruleset, err := firewall.Read(cmd.Context())
			if err != nil {
				return err
			}

			host, err := local.FirewallHost()
			if err != nil {
				return err
			}

			if err := addServices(&host); err != nil {
				return err
			}

			found, report, err := ruleset.Access(host)
			if err != nil {
				return err
			}

			for i := range found {
				if _, err := fmt.Fprintln(env.Stdout, "acl add", rules.FormatAccess(found[i])); err != nil {
					return err
				}
			}

			if !f.dryRun && len(found) > 0 {
				err = operation.ChangeOrLoad(cmd, env, api.AddAccess, rules.NewAccessOf(found))
			}
			if err != nil {
				return err
			}

			return printImportReport(env.Stderr, report)
		},
	}

	f.addTo(cmd)
	return operation.WithReasonFlag(cmd)
}

// addServices adds the data path's services and access rules to host.
func addServices(host *firewall.Host) error {
	return operation.WithTable(false, func(table active.Table) error {
		states, err := table.Services()
		if err != nil {
			return err
		}

		for _, s := range states {
			host.Services = append(host.Services, s.ServiceKey)
		}

		host.Present, err = table.AccessRules()
		return err
	})
}

// printImportReport prints what an import lacks. It returns an error if something was skipped.
func printImportReport(out io.Writer, report firewall.Report) error {
	printFindings(out, "drover: warning: ", report.Notes)
	printFindings(out, "", report.Skipped)

	if report.Skipped.Count == 0 {
		return nil
	}

	if report.Unchanged > 0 {
		return &exit.Error{
			Status: 1,
			Err:    fmt.Errorf("not imported: the rules for %s", english.Count(report.Unchanged, "service")),
		}
	}

	return &exit.Error{Status: 1, Err: fmt.Errorf("not imported: %d of the rules", report.Skipped.Count)}
}

func printFindings(out io.Writer, prefix string, found firewall.Findings) {
	for _, f := range found.List {
		fmt.Fprintln(out, prefix+f.String())
	}
	if more := found.Count - len(found.List); more > 0 {
		fmt.Fprintf(out, "%sand %d more\n", prefix, more)
	}
}
