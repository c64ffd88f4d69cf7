// Package help builds drover's help, its answers to typos, and its man pages from the tree of commands.
package help

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/cmdtree"
	"github.com/drover-lvs/drover/internal/cli/ui"
)

// Install sets up the help and the suggestions of root, which must have all its commands.
func Install(root *cobra.Command) {
	groupCommands(root)
	wrapHelp(root)
	suggestCommands(root)
	shortenHelp(root)
}

// shortenHelp limits the help of root to the everyday commands, and adds `drover help all` for the whole list.
func shortenHelp(root *cobra.Command) {
	whole := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		if cmd == root {
			fmt.Fprint(cmd.OutOrStdout(), everydayHelp(root))
		} else {
			whole(cmd, args)
		}
	})

	help := cmdtree.Child(root, "help")
	help.Use = "help [command | all]"
	help.Long = `Explain a command, or list every command with "drover help all".`

	show := help.Run
	complete := help.ValidArgsFunction

	help.Run = func(cmd *cobra.Command, args []string) {
		if !slices.Equal(args, []string{"all"}) {
			show(cmd, args)
			return
		}

		root.InitDefaultHelpFlag()
		root.InitDefaultVersionFlag()
		whole(root, nil)
	}

	help.ValidArgsFunction = func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		topics, directive := complete(cmd, args, typed)
		if len(args) == 0 && strings.HasPrefix("all", typed) {
			topics = append(topics, "all\tList every command")
		}
		return topics, directive
	}
}

// wrapHelp makes the help of root and all its commands fit ui.ScreenWidth. It avoids a custom cobra
// template, because using text/template stops the linker from dropping unused methods.
func wrapHelp(root *cobra.Command) {
	help := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		out := cmd.OutOrStdout()
		var text strings.Builder
		cmd.SetOut(&text)
		help(cmd, args)
		cmd.SetOut(out)

		wrapped := text.String()
		for _, flags := range []*pflag.FlagSet{cmd.LocalFlags(), cmd.InheritedFlags()} {
			long := flags.FlagUsages()
			short := withPlainSwitches(flags).FlagUsagesWrapped(ui.ScreenWidth)
			wrapped = strings.Replace(wrapped, strings.TrimRight(long, "\n"), strings.TrimRight(short, "\n"), 1)
		}

		for line := range strings.Lines(wrapped) {
			fmt.Fprintln(out, wrapHelpLine(strings.TrimSuffix(line, "\n")))
		}
	})
}

// withPlainSwitches returns a copy of flags whose help shows a switch as "--json", not as "--json[=true|false]".
func withPlainSwitches(flags *pflag.FlagSet) *pflag.FlagSet {
	plain := pflag.NewFlagSet(flags.Name(), pflag.ContinueOnError)
	plain.SortFlags = flags.SortFlags

	flags.VisitAll(func(f *pflag.Flag) {
		shown := *f
		if f.Value.Type() == "bool" {
			shown.Value = struct{ pflag.Value }{f.Value} // hides the method IsBoolFlag
		}

		plain.AddFlag(&shown)
	})

	return plain
}

// wrapHelpLine wraps a line of help to ui.ScreenWidth. A row of a two-column list continues in its
// second column. A drover command continues after a backslash, so that a shell still accepts it.
func wrapHelpLine(line string) string {
	if utf8.RuneCountInString(line) <= ui.ScreenWidth {
		return line
	}

	if rest, ok := strings.CutPrefix(line, "  drover "); ok {
		return "  drover " + strings.Join(ui.WrapWords(rest, ui.ScreenWidth-len(`  drover  \`)), " \\\n    ")
	}

	head := regexp.MustCompile(`^ +\S+  +|^\s*`).FindString(line)
	lines := ui.WrapWords(line[len(head):], ui.ScreenWidth-len(head))
	return head + strings.Join(lines, "\n"+strings.Repeat(" ", len(head)))
}
