package input

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A Lookalike is a character that looks like a plain one, or like nothing. Word processors, web pages and input methods
// put them into text. Readers name them and never replace them, because a value may contain one on purpose.
type Lookalike rune

// Find returns the first curly quote, long dash, full-width punctuation mark or invisible character in text. It skips
// punctuation that follows a letter outside of ASCII in its word, because that is how Chinese is written. It also skips
// text that is not UTF-8.
func Find(text string) (Lookalike, bool) { return find(text, false) }

// FindInValue is Find for a value that keeps its bytes, such as a quoted one. It finds wide blanks too.
func FindInValue(text string) (Lookalike, bool) { return find(text, true) }

func find(text string, blanks bool) (Lookalike, bool) {
	prose := false
	for _, c := range text {
		switch l := Lookalike(c); {
		case c < utf8.RuneSelf:
			prose = prose && c != ' ' && c != '\t'
		case unicode.IsLetter(c) && l.name() == "":
			prose = true
		case prose && (l.Plain() != "" || unicode.Is(unicode.Join_Control, c)):
		case l.name() != "", blanks && IsWideBlank(c):
			return l, utf8.ValidString(text)
		}
	}

	return 0, false
}

func (l Lookalike) name() string {
	switch c := rune(l); {
	case strings.ContainsRune("“”„‟″‘’‚‛′", c):
		return "a curly quote"
	case c >= '\u2010' && c <= '\u2015', c == '\u2212':
		return "a long dash"
	case c >= '\uff01' && c <= '\uff5e', c == '。':
		return "a full-width character"
	case c == '\u200b':
		return "a zero-width space"
	case unicode.Is(unicode.Cf, c):
		return "an invisible character"
	}

	return ""
}

// Plain returns what was probably meant. That is "" for an invisible character.
func (l Lookalike) Plain() string {
	switch c := rune(l); {
	case strings.ContainsRune("“”„‟″", c):
		return `"`
	case strings.ContainsRune("‘’‚‛′", c):
		return "'"
	case c >= '\u2010' && c <= '\u2015', c == '\u2212':
		return "-"
	case c >= '\uff01' && c <= '\uff5e':
		return string(c - '\uff01' + '!')
	case c == '。':
		return "."
	case IsWideBlank(c):
		return " "
	}

	return ""
}

// String names the character and says what to do, as in: U+2013 (–) is a long dash: type - instead.
func (l Lookalike) String() string {
	c := rune(l)
	switch l.Plain() {
	case "":
		return fmt.Sprintf("%U is %s: delete it", c, l.name())
	case " ":
		return fmt.Sprintf("%U is a non-breaking or wide blank: type a space instead", c)
	default:
		return fmt.Sprintf("%U (%c) is %s: type %s instead", c, c, l.name(), l.Plain())
	}
}

// Explain adds the first Lookalike in text to err, which is the error of parsing that text. It returns err itself if
// that is nil, or if text has none.
func Explain(err error, text string) error {
	if err == nil {
		return nil
	}

	if l, found := Find(text); found {
		return fmt.Errorf("%w; %v", err, l)
	}

	return err
}

// MaxMessage is the limit for a message that quotes input, in bytes.
const MaxMessage = 2000

// Clip shortens a message of more than MaxMessage bytes. It cuts out the middle, because the start
// says where the problem is, and the end says what was expected.
func Clip(message string) string {
	if len(message) <= MaxMessage {
		return message
	}

	const gap = " ... "
	head := 300
	tail := len(message) - 300

	for n := 1; n < utf8.UTFMax && !utf8.RuneStart(message[head]); n++ {
		head--
	}

	for n := 1; n < utf8.UTFMax && !utf8.RuneStart(message[tail]); n++ {
		tail++
	}

	return message[:head] + gap + message[tail:]
}

// ClipLines clips each line of a message, and drops the lines after the thousandth.
func ClipLines(message string) string {
	const most = 1000
	lines := strings.SplitN(message, "\n", most+1)
	if len(lines) > most {
		lines[most] = "..."
	}

	for i, line := range lines {
		lines[i] = Clip(line)
	}

	return strings.Join(lines, "\n")
}
