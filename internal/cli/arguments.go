package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/cmdtree"
	"github.com/drover-lvs/drover/internal/text/input"
)

// splitPasted splits arguments at non-breaking and full-width blanks, which a shell does not take
// for blanks. It splits only an argument that starts with the name of a command or flag. Any other
// may be a quoted value, and keeps its bytes.
func splitPasted(cmd *cobra.Command, args []string) []string {
	if !slices.ContainsFunc(args, func(arg string) bool { return strings.ContainsFunc(arg, input.IsWideBlank) }) {
		return args
	}

	args = slices.Clone(args)
	for i := 0; i < len(args) && args[i] != "--" && !cmd.DisableFlagParsing; i++ {
		words := strings.FieldsFunc(args[i], input.IsWideBlank)
		if len(words) == 0 {
			continue
		}

		sub := cmdtree.Child(cmd, words[0])
		flag := flagNamed(cmd, words[0])
		if sub == nil && flag == nil {
			continue
		}

		args = slices.Replace(args, i, i+1, words...)
		if sub != nil {
			cmd = sub
		} else if flag.NoOptDefVal == "" {
			i++ // its value
		}
	}

	return args
}

// flagNamed returns the flag that word is, such as --file or -f, or nil.
func flagNamed(cmd *cobra.Command, word string) *pflag.Flag {
	for _, flags := range []*pflag.FlagSet{cmd.LocalFlags(), cmd.InheritedFlags()} {
		var flag *pflag.Flag
		if name, long := strings.CutPrefix(word, "--"); long {
			flag = flags.Lookup(name)
		} else if len(word) == 2 && word[0] == '-' {
			flag = flags.ShorthandLookup(word[1:])
		}

		if flag != nil {
			return flag
		}
	}

	return nil
}
