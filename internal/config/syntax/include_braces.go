package syntax

import (
	"slices"
	"strings"
)

// braces expands csh-style braces: a{b,c}d becomes abd and acd. ok is false if the pattern is beyond the limits.
func braces(pattern string) (names []string, ok bool) {
	if len(pattern) > maxPattern || strings.Count(pattern, "{") > maxDepth {
		return nil, false
	}

	for todo := []string{pattern}; len(todo) > 0; {
		next := todo[len(todo)-1]
		todo = todo[:len(todo)-1]

		choices := firstBraces(next)
		if choices == nil {
			names = append(names, next)
		}

		slices.Reverse(choices)
		todo = append(todo, choices...)
		if len(names)+len(todo) > maxBraceNames {
			return nil, false
		}
	}

	return names, true
}

// firstBraces expands the first pair of braces in a pattern. It returns nil if there is none.
func firstBraces(pattern string) (names []string) {
	begin := strings.IndexByte(pattern, '{')
	if begin < 0 {
		return nil
	}

	var parts []string
	depth := 0
	from := begin + 1
	for i := begin; i < len(pattern); i++ {
		switch pattern[i] {
		case '{':
			depth++

		case ',':
			if depth == 1 {
				parts = append(parts, pattern[from:i])
				from = i + 1
			}

		case '}':
			depth--
			if depth > 0 {
				continue
			}

			for _, part := range append(parts, pattern[from:i]) {
				names = append(names, pattern[:begin]+part+pattern[i+1:])
			}

			return names
		}
	}

	return nil
}
