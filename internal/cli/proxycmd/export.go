package proxycmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/convert/haproxy"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
)

// newExportCommand returns `drover proxy export`.
func newExportCommand(env *ui.Env) *cobra.Command {
	var file, id string
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "export haproxy",
		Short: "Print the sites and pools as a haproxy.cfg",
		Long: `Print a configuration for HAProxy 2.6 or later with the same rules, guards,
checks and cookies. What HAProxy can't say is named on standard error.

Exit status: 0 if the result lacks nothing, 1 if it does, 2 for wrong usage or a
configuration that can't be used.`,
		Example: "  drover proxy export haproxy -f sites.conf > haproxy.cfg",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 || args[0] != "haproxy" {
				return usage.Errorf("expected haproxy, and -f FILE for another file")
			}
			return nil
		},
		RunE: func(*cobra.Command, []string) error {
			c, warnings, err := proxyconf.Load(file, syntax.Options{ID: id, Getenv: env.Getenv})
			if err != nil {
				return &exit.Error{Status: 2, Err: err}
			}
			if len(c.Sites) == 0 {
				return usage.Errorf("%s has no site block", file)
			}

			printWarnings(env, warningLines(warnings))

			text, report := haproxy.Export(c)
			if err := printConversion(env, text, report, asJSON, false); err != nil {
				return err
			}

			return refusedStatus(report)
		},
	}

	cmd.Flags().StringVarP(&file, "use-file", "f", conffile.Director, "configuration file")
	cmd.Flags().StringVarP(&id, "config-id", "i", "", "also read the lines that begin with @ID")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the result and the report as JSON")

	return cmd
}
