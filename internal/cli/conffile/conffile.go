// Package conffile handles a command's configuration file: its default path, its flags, its findings, and the network
// namespace that it names.
package conffile

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/usage"
)

// Director is the default path of a director's configuration, as in keepalived.
// Director is the default path of a director's configuration, as in keepalived.
const Director = "/etc/keepalived/keepalived.conf"

// Agent is the path of a real server's configuration.
const Agent = "/etc/drover/drover.conf"

// AddFlags adds --file and --config-id, for a command that reads a keepalived.conf.
func AddFlags(cmd *cobra.Command, file, id *string) {
	cmd.Flags().StringVarP(file, "file", "f", Director, "configuration file")
	cmd.Flags().StringVarP(id, "config-id", "i", "", "also read the lines that begin with @ID")
}

// OptionalArg is a cobra validator that accepts one optional argument, and uses it as the value of --file.
func OptionalArg(cmd *cobra.Command, args []string) error {
	switch {
	case len(args) == 0:
		return nil
	case len(args) > 1 || cmd.Flags().Changed("file"):
		return usage.Errorf("%s: expected one file, as an argument or with -f", cmd.CommandPath())
	}

	return cmd.Flags().Set("file", args[0])
}
