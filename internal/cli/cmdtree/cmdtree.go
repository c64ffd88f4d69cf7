// Package cmdtree finds commands in a tree of cobra commands.
package cmdtree

import "github.com/spf13/cobra"

// Child returns the subcommand of cmd that has this name or alias, or nil.
func Child(cmd *cobra.Command, name string) *cobra.Command {
	for _, sub := range cmd.Commands() {
		if sub.Name() == name || sub.HasAlias(name) {
			return sub
		}
	}
	return nil
}

// All returns a command and all commands below it.
func All(cmd *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{cmd}
	for _, sub := range cmd.Commands() {
		all = append(all, All(sub)...)
	}
	return all
}

// Visible returns the subcommands of c that are not hidden.
func Visible(c *cobra.Command) []*cobra.Command {
	var shown []*cobra.Command
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			shown = append(shown, sub)
		}
	}

	return shown
}
