package shell

import (
	"errors"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Split returns the words of one line, by the shell's rules for quotes, backslashes and comments.
// It expands nothing, and knows no operators. Any Unicode space separates words.
func Split(line string) (words []string, _ error) {
	var word []byte // nil between words
	var quote rune
	escaped := false
	for size := 0; line != ""; line = line[size:] {
		var c rune
		c, size = utf8.DecodeRuneInString(line)
		if word == nil {
			if c == '#' {
				break
			} else if unicode.IsSpace(c) {
				continue
			}
			word = []byte{}
		}

		switch {
		case escaped:
			if quote != 0 && !strings.ContainsRune("$`\"\\", c) {
				word = append(word, '\\')
			}
			word = append(word, line[:size]...)
			escaped = false
		case c == '\\' && quote != '\'':
			escaped = true
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case quote == 0 && unicode.IsSpace(c):
			words = append(words, string(word))
			word = nil
		default:
			word = append(word, line[:size]...)
		}
	}

	switch {
	case quote != 0:
		return nil, errors.New("a quotation mark is missing")
	case escaped:
		return nil, errors.New("it ends in a backslash: expected the whole command on one line")
	case word != nil:
		words = append(words, string(word))
	}

	return words, nil
}
