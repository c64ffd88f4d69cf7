package problem

import (
	"os"
	"strings"
	"unicode"
	"unicode/utf8"
)

func (t Text) tight(value func(name string) string) Text {
	return Text{tight(t.What, value), tight(t.Why, value), tight(t.Advice, value)}
}

// tight removes those spaces from a Chinese template that would stand between two Chinese characters once it is filled.
// Templates have spaces around their values, because most values are Latin.
func tight(template string, value func(name string) string) string {
	var text strings.Builder
	var last rune
	for i, word := range strings.Split(template, " ") {
		filled := os.Expand(word, value)
		first, _ := utf8.DecodeRuneInString(filled)
		inQuotes := strings.Count(text.String(), `"`)%2 == 1 // a command's spaces separate its words
		if i > 0 && (inQuotes || !isChinese(last) || !isChinese(first)) {
			text.WriteByte(' ')
		}

		text.WriteString(word)
		last, _ = utf8.DecodeLastRuneInString(filled)
	}

	return text.String()
}

func isChinese(c rune) bool {
	return unicode.Is(unicode.Han, c) || strings.ContainsRune("（），；：。、", c)
}
