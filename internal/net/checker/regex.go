package checker

import (
	"fmt"
	"regexp"
)

// Compile must be called before the Regex is used. It fails on syntax that Go's regexp package (RE2) doesn't support.
func (r *Regex) Compile() error {
	pattern := r.Pattern
	if r.Flags != "" {
		pattern = "(?" + r.Flags + ")" + pattern
	}

	compiled, err := regexp.Compile(pattern)
	if err != nil {
		return fmt.Errorf("%w (keepalived's expressions are PCRE, Drover's RE2: no back references, no lookaround)", err)
	}

	r.compiled = compiled
	return nil
}

// accepts reports whether an HTTP body passes: it has a match that starts between MinOffset and
// MaxOffset (0 for no limit). The field Not inverts the result.
func (r *Regex) accepts(body []byte) bool {
	from := min(r.MinOffset, len(body))
	at := r.compiled.FindIndex(body[from:])
	found := at != nil && (r.MaxOffset == 0 || from+at[0] <= r.MaxOffset)
	return found != r.Not
}
