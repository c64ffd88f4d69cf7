// Package usage checks a command's arguments, and reports wrong usage with exit status 2.
package usage

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/text/english"
)

// Errorf is like fmt.Errorf, but the error makes the program exit with status 2.
func Errorf(format string, args ...any) error {
	return &exit.Error{Status: 2, Err: fmt.Errorf(format, args...)}
}

// NoArgs is cobra.NoArgs with the exit status of wrong usage.
func NoArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return Errorf("%s takes no arguments, got %q", cmd.CommandPath(), args[0])
	}
	return nil
}

// NoSubcommand refuses any argument to a command that only groups subcommands.
func NoSubcommand(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return Errorf("unknown command %q for %s", args[0], cmd.Name())
	}
	return nil
}

// ExactArgs requires n arguments. Its error shows their names.
func ExactArgs(names string, n int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != n {
			return Errorf("%s: expected %s, got %s", cmd.CommandPath(), names, english.Count(len(args), "argument"))
		}
		return nil
	}
}
