package discovery

import "fmt"

// A decoded record takes far more memory than its shortest text, so MaxBytes alone is no bound.
const (
	// MaxRecords is the most records that a source reads, including the records that it skips or does not select.
	MaxRecords  = 100_000
	maxElements = 1_000_000 // in all lists of a JSON text
	maxString   = 2 << 20   // bytes; an error message may quote it
	maxDepth    = 100
)

// ErrTooMany refuses a list before it is read to its end.
var ErrTooMany = fmt.Errorf("it has too many entries: expected at most %d servers", MaxListed)

// CheckJSON returns an error if decoding text might take too much memory. It leaves the syntax to the decoder.
func CheckJSON[T string | []byte](text T) error {
	type level struct {
		list    bool
		members int
	}

	open := make([]level, 1, maxDepth)
	elements := 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; c {
		case '"':
			start := i
			for i++; i < len(text) && text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}

			if i-start > maxString {
				return fmt.Errorf("expected strings of at most %d MiB", maxString>>20)
			}

		case ']', '}':
			open = open[:max(len(open)-1, 1)]

		case '[', '{':
			open = append(open, level{list: c == '['})
			if len(open) > maxDepth {
				return fmt.Errorf("expected fewer than %d levels of JSON", maxDepth)
			}
			fallthrough

		case ',':
			inner := &open[len(open)-1]
			if inner.list {
				elements++
			}

			inner.members++
			if inner.members > MaxRecords || elements > maxElements {
				return ErrTooMany
			}
		}
	}

	return nil
}
