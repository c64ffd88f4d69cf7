package input

import (
	"fmt"
	"io"
	"strings"
)

// SplitArguments splits every argument at non-breaking and full-width blanks. That suits ipvsadm,
// which takes no free text.
func SplitArguments(args []string) (words []string) {
	for _, arg := range args {
		if strings.ContainsFunc(arg, IsWideBlank) {
			words = append(words, strings.FieldsFunc(arg, IsWideBlank)...)
		} else {
			words = append(words, arg)
		}
	}

	return words
}

// WarnOfArguments names the first character in args that only looks plain. It does not quote the
// argument, which may be a secret. A reason is prose, so it may have any character.
func WarnOfArguments(w io.Writer, program string, args []string) {
	for i, arg := range args {
		if strings.HasPrefix(arg, "--reason=") || i > 0 && args[i-1] == "--reason" {
			continue
		}

		if l, found := FindInValue(arg); found {
			fmt.Fprintf(w, "%s: warning: argument %d: %v\n", program, i+1, l)
			return
		}
	}
}
