package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/text/input"
)

// splitPasted splits arguments at non-breaking and full-width blanks, which a shell does not take for blanks. It splits
// only an argument that starts with the name of a command or flag. Any other may be a quoted value, and keeps its bytes.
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
		sub, flag := subcommand(cmd, words[0]), flagNamed(cmd, words[0])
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

func subcommand(cmd *cobra.Command, name string) *cobra.Command {
	for _, sub := range cmd.Commands() {
		if sub.Name() == name || sub.HasAlias(name) {
			return sub
		}
	}
	return nil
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

// splitWide splits every argument at non-breaking and full-width blanks. That suits ipvsadm, which takes no free text.
func splitWide(args []string) (words []string) {
	for _, arg := range args {
		if strings.ContainsFunc(arg, input.IsWideBlank) {
			words = append(words, strings.FieldsFunc(arg, input.IsWideBlank)...)
		} else {
			words = append(words, arg)
		}
	}
	return words
}

// warnOfPasted names the first character in args that only looks plain. It does not quote the argument, which may be a
// secret. A reason is prose, so it may have any character.
func warnOfPasted(w io.Writer, program string, args []string) {
	for i, arg := range args {
		if strings.HasPrefix(arg, "--reason=") || i > 0 && args[i-1] == "--reason" {
			continue
		}
		if l, found := input.FindInValue(arg); found {
			fmt.Fprintf(w, "%s: warning: argument %d: %v\n", program, i+1, l)
			return
		}
	}
}
