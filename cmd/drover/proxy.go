package main

import "github.com/spf13/cobra"

// proxyCommands lists the subcommands of `drover proxy`.
func proxyCommands(env *environment) []*cobra.Command {
	return []*cobra.Command{}
}

// newProxyCommand returns `drover proxy`, the layer-7 proxy.
func newProxyCommand(env *environment) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "proxy",
		Short: "Dispatch HTTP and HTTPS requests by host, path or cookie",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return usageError("unknown command %q for proxy", args[0])
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(proxyCommands(env)...)
	return cmd
}
