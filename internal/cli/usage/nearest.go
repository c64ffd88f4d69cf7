package usage

import (
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// Nearest returns the name that a word abbreviates or misspells, or "".
func Nearest(word string, names []string) string {
	word = strings.ToLower(word)
	for _, name := range names {
		swapped := len(word) == 2 && name == word[1:]+word[:1] // too short for Nearest
		if swapped || len(word) > 1 && strings.HasPrefix(name, word) {
			return name
		}
	}

	return syntax.Nearest(word, names)
}
