// Package completion offers a shell the values of arguments and flags, such as services and interfaces.
package completion

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/cmdtree"
)

// A valueSource returns the completions that can follow args. It changes nothing, and returns none if it fails.
type valueSource func(cmd *cobra.Command, args []string) []string

// valueSources maps a flag, or a placeholder in a command's Use line, to its completions. A key may
// begin with a top-level command, as in "lab --name". For that command, it wins over the plain key.
var valueSources = map[string]valueSource{
	"INSTANCE":         instanceNames,
	"SERVICE":          serviceNames,
	"VIP":              vipNames,
	"--service":        serviceNames,
	"--in":             hostInterfaces,
	"--interface":      hostInterfaces,
	"checks --why":     checkedServers,
	"server SERVER":    checkedServers,
	"drain SERVER":     serversOfService,
	"slowstart SERVER": serversOfService,
	"tune NAME":        tuneNames,
	"lab NODE":         labNodes,
	"lab MISTAKE":      labMistakes,
	"lab --name":       labNames,
	"lab --layout":     labLayouts,
}

// Install lets the shell complete the arguments and flag values of all commands that don't do it themselves.
func Install(root *cobra.Command) {
	for _, top := range root.Commands() {
		for _, cmd := range cmdtree.All(top) {
			if cmd.ValidArgsFunction == nil && cmd.ValidArgs == nil {
				cmd.ValidArgsFunction = completeArguments(top.Name())
			}

			register := func(f *pflag.Flag) {
				_ = cmd.RegisterFlagCompletionFunc(f.Name, completeFlag(top.Name(), f)) // fails if it has its own
			}
			cmd.Flags().VisitAll(register)
			cmd.PersistentFlags().VisitAll(register)
		}
	}
}

func findValueSource(top, word string) valueSource {
	if source := valueSources[top+" "+word]; source != nil {
		return source
	}
	return valueSources[word]
}

func completeArguments(top string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if top == "ipvsadm" {
			return completions(ipvsadmValues(args), typed)
		}

		word := useWord(cmd.Use, len(args))
		if source := findValueSource(top, word); source != nil {
			return completions(source(cmd, args), typed)
		}

		if slices.Contains([]string{"FILE", "FOLDER", "PATH", "COMMAND", "ARGUMENT"}, word) {
			return nil, cobra.ShellCompDirectiveDefault
		}

		isPlaceholder := func(choice string) bool { return choice == strings.ToUpper(choice) }
		return completions(slices.DeleteFunc(strings.Split(word, "|"), isPlaceholder), typed)
	}
}

// useWord returns the word of a Use line that stands for argument n, counted from 0; "" if there is none.
func useWord(use string, n int) string {
	use, _, _ = strings.Cut(strings.Replace(use, " -- ", " ", 1), " -")
	words := strings.Fields(use)[1:]
	if strings.Contains(use, "...") {
		n = min(n, len(words)-1)
	}
	if n >= len(words) {
		return ""
	}

	return strings.Trim(words[n], "[].")
}

func completeFlag(top string, f *pflag.Flag) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if source := findValueSource(top, "--"+f.Name); source != nil {
			return completions(source(cmd, args), typed)
		}

		if choices := flagChoices(f.Usage); choices != nil {
			return completions(choices, typed)
		}

		return nil, cobra.ShellCompDirectiveDefault
	}
}

// flagChoices finds the values that a flag's help lists, as in "forwarding: dr, nat or tun".
func flagChoices(usage string) []string {
	list := regexp.MustCompile(`(?:^|: )((?:[\w.]+, )*[\w.]+) or ([\w.]+)(?:$|[;,]| \()`).FindStringSubmatch(usage)
	if list == nil {
		return nil
	}
	return append(strings.Split(list[1], ", "), list[2])
}

// completions returns the shell completions for a partly typed word: the sorted values that begin
// with it. It leaves out values that a shell could expand, because the values come from users'
// files.
func completions(values []string, typed string) ([]string, cobra.ShellCompDirective) {
	harmless := regexp.MustCompile(`^[\pL\pN_.:/@+\[\]-]+$`)
	values = slices.DeleteFunc(slices.Clone(values), func(v string) bool {
		return !strings.HasPrefix(v, typed) || !harmless.MatchString(v)
	})
	slices.Sort(values)
	return slices.Compact(values), cobra.ShellCompDirectiveNoFileComp
}
