// Package shell quotes and splits words as a POSIX shell does.
package shell

import (
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

var plainWord = lazy.Compile(`^[\w./:@-]+$`)

// Quote joins words into a command line that a POSIX shell splits into the same words.
func Quote(words ...string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = w
		if !plainWord.MatchString(w) {
			quoted[i] = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
	}

	return strings.Join(quoted, " ")
}
