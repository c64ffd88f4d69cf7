package route

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// mayHoldForQuery reports whether the condition holds for a query after decoding, or for one of its parameters. With
// "not", a parameter that is repeated must match with its first value and with its last, as servers take either.
func (c *condition) mayHoldForQuery(query string) bool {
	holds := func(text string) bool { return c.holdsFor(text) || c.holdsFor(decodeForm(text)) }
	if all := holds(query); all || !strings.Contains(query, "&") {
		return all
	}

	if c.not {
		first := firstValues(strings.Split(query, "&"))
		last := reversed(firstValues(reversed(strings.Split(query, "&"))))
		return holds(strings.Join(first, "&")) || holds(strings.Join(last, "&"))
	}

	for parameter := range strings.SplitSeq(query, "&") {
		if parameter != "" && holds(parameter) {
			return true
		}
	}

	return false
}

// firstValues removes the parameters whose name came before.
func firstValues(parameters []string) (kept []string) {
	seen := map[string]bool{}
	for _, p := range parameters {
		name, _, _ := strings.Cut(p, "=")
		name = decodeForm(name)
		if !seen[name] {
			seen[name] = true
			kept = append(kept, p)
		}
	}

	return kept
}

func reversed(list []string) []string {
	slices.Reverse(list)
	return list
}

// mayHoldForHeader reports whether the condition holds for one line of a header, or for all as one: a server takes the
// first, the last, or all. A proxy in front may have joined the lines with commas (RFC 9110, Section 5.3).
func (c *condition) mayHoldForHeader(h message.Header) bool {
	for line := range h.Values(c.name) {
		if c.holdsFor(line) {
			return true
		}
		if c.not || !strings.Contains(line, ",") {
			continue
		}

		for value := range strings.SplitSeq(line, ",") {
			if c.accepts(strings.TrimSpace(value)) {
				return true
			}
		}
	}

	return h.Count(c.name) > 1 && c.holdsFor(h.Join(c.name, ", "))
}
