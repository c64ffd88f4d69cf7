package convert

import (
	"errors"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/text/input"
)

// CheckPasted returns an error for a word with a character that only looks like a blank, a quote, a
// dash or a semicolon, or that is invisible. HAProxy and nginx keep it in the word, so a guard with
// it would silently match nothing. A quoted word may have any visible character.
func CheckPasted(word string, quoted bool) error {
	if !quoted && hasLatin1Blank(word) {
		return errors.New(input.Lookalike('\u00a0').String())
	}

	for rest := word; ; {
		l, found := input.FindInValue(rest)
		if !found {
			return nil
		}

		before, after, _ := strings.Cut(rest, string(rune(l)))
		meant := quoted
		switch l.Plain() {
		case "":
			meant = unicode.Is(unicode.Join_Control, rune(l)) && quoted // emoji have these
		case "'", "-": // an apostrophe or a dash in a sentence
			meant = quoted || before != "" || rest != word || after == ""
		}

		if !meant {
			return errors.New(l.String())
		}

		rest = after
	}
}

// hasLatin1Blank reports whether a word is ASCII but for the byte that is a no-break space in Windows-1252.
func hasLatin1Blank(word string) bool {
	rest := strings.ReplaceAll(word, "\xa0", "")
	return rest != word && !strings.ContainsFunc(rest, func(c rune) bool { return c >= utf8.RuneSelf })
}
