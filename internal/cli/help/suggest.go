package help

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/cmdtree"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/usage"
)

// suggestCommands makes every command that has subcommands answer a typo with the nearest one. Cobra does that for the
// root alone.
func suggestCommands(root *cobra.Command) {
	root.SetFlagErrorFunc(flagError)
	suggestHelpTopics(root)

	for _, cmd := range cmdtree.All(root) {
		check := cmd.Args
		if check == nil || !cmd.HasAvailableSubCommands() {
			continue
		}

		cmd.Args = func(cmd *cobra.Command, args []string) error {
			err := check(cmd, args)
			if err == nil || len(args) == 0 {
				return err
			}

			if near := nearestCommand(cmd, args[0]); near != "" {
				return usage.Errorf("unknown command %q for %s (did you mean %s?)", args[0], cmd.Name(), near)
			}

			return err
		}
	}
}

// suggestHelpTopics answers a typo after "drover help". The exit status is 0, as with cobra's own answer.
func suggestHelpTopics(root *cobra.Command) {
	root.InitDefaultHelpCmd()

	help, _, _ := root.Find([]string{"help"})
	show := help.Run
	help.Run = func(cmd *cobra.Command, args []string) {
		if topic, rest, _ := root.Find(args); len(rest) > 0 {
			if near := nearestCommand(topic, rest[0]); near != "" {
				cmd.PrintErrf("drover: no help for %q (did you mean %s?)\n", rest[0], near)
				return
			}
		}

		show(cmd, args)
	}
}

// flagError wraps a flag parsing error so that the program exits with status 2. For an unknown
// flag, it suggests the one with the most similar name.
func flagError(cmd *cobra.Command, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return &exit.Error{Status: 2, Err: err}
	}

	// In "lab stauts --json" the flag is right, and the command is wrong.
	if words := cmd.Flags().Args(); len(words) > 0 && cmd.HasAvailableSubCommands() {
		if err := cmd.ValidateArgs(words); err != nil {
			return &exit.Error{Status: 2, Err: err}
		}
	}

	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})

	if near := usage.Nearest(unknown.GetSpecifiedName(), names); near != "" {
		return usage.Errorf("%w (did you mean --%s?)", err, near)
	}

	return &exit.Error{Status: 2, Err: err}
}

// synonyms lists groups of command names that mean the same in various tools, for suggesting a subcommand.
var synonyms = [][]string{
	{"list", "status", "show", "ls"},
	{"del", "delete", "remove", "rm", "unset"},
	{"flush", "clear"},
	{"check", "test", "validate", "verify"},
	{"up", "load", "start"},
	{"down", "unload", "stop"},
}

// nearestCommand returns the subcommand that a word probably means, or "".
func nearestCommand(cmd *cobra.Command, word string) string {
	var names []string
	for _, sub := range cmdtree.Visible(cmd) {
		names = append(names, sub.Name())
	}

	for _, same := range synonyms {
		for _, name := range same {
			if slices.Contains(same, word) && slices.Contains(names, name) {
				return name
			}
		}
	}

	return usage.Nearest(word, names)
}
