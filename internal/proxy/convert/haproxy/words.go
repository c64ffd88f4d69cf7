package haproxy

import (
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

const blanks = " \t\n\v\f\r"

// An unsetError names a variable that HAProxy may have had, but the import has not.
type unsetError string

func (e unsetError) Error() string {
	return fmt.Sprintf("set $%s in the environment, and import again", string(e))
}

// An environment has the variables of the process, as the file's lines have changed them.
type environment struct {
	outer   func(string) (string, bool)
	changed map[string]*string // nil for a variable that was unset
}

func (e *environment) lookup(name string) (string, bool) {
	value, changed := e.changed[name]
	if !changed {
		return e.outer(name)
	} else if value == nil {
		return "", false
	}

	return *value, true
}

// apply follows a line of the global section, if it changes variables.
func (e *environment) apply(l *line) {
	isSet := func() bool {
		_, ok := e.lookup(l.word(1))
		return ok
	}
	switch {
	case l.word(0) == "setenv", l.word(0) == "presetenv" && !isSet():
		e.changed[l.word(1)] = nil
		if l.err == nil {
			e.changed[l.word(1)] = new(l.word(2))
		}

	case l.word(0) == "unsetenv":
		for _, name := range l.words[1:] {
			e.changed[name] = nil
		}

	case l.word(0) == "resetenv":
		kept := map[string]*string{}
		for _, name := range l.words[1:] {
			if value, ok := e.lookup(name); ok {
				kept[name] = &value
			}
		}

		e.outer = func(string) (string, bool) { return "", false }
		e.changed = kept
	}
}

// expand replaces $NAME, ${NAME} and ${NAME-DEFAULT}. It returns an unsetError for a variable without a value.
func (e *environment) expand(text string) (_ string, err error) {
	text = os.Expand(text, func(name string) string {
		name, fallback, hasDefault := strings.Cut(name, "-")
		name = strings.TrimSuffix(name, "[*]")
		if value, ok := e.lookup(name); ok {
			return value
		} else if !hasDefault {
			err = unsetError(name)
		}

		return fallback
	})

	return text, err
}

// reference matches a variable. Its group is [*] if the value is a list of words.
var reference = lazy.Compile(`^\$(?:` + variableName + `|\{` + variableName + `(\[\*\])?(?:-[^}]*)?\})`)

const variableName = `(?:[A-Za-z_]\w*|\.(?:FILE|LINE|SECTION)\b)`

// A wordList collects the words of a line.
type wordList struct {
	done []string
	last []byte
	open bool // a word has begun, though it may be empty
}

func (w *wordList) add(c byte, separates bool) {
	if !separates || strings.IndexByte(blanks, c) < 0 {
		w.last = append(w.last, c)
		w.open = true
	} else if w.open {
		w.done = w.all()
		w.last = nil
		w.open = false
	}
}

func (w *wordList) all() []string { return append(w.done, string(w.last)) }

// split returns the words of a line, without quotes, escapes and comment. With an unsetError, the
// last word is incomplete and the rest is missing.
func split(text string, env *environment) ([]string, error) {
	var w wordList
	var quote byte
	for text != "" && (text[0] != '#' || quote != 0) {
		c := text[0]
		n := 1
		switch {
		case c == '\r' && w.open: // it ends the line, but after a blank it is one more blank
			n = len(text)

		case c == quote:
			quote = 0
			w.open = true

		case quote == 0 && (c == '"' || c == '\''):
			quote = c
			w.open = true

		case quote != '\'' && c == '\\':
			c, n = unescape(text, quote != 0)
			if c == 0 {
				return nil, errors.New(`expected two hex digits after \x, other than 00`)
			}
			w.add(c, false)

		case quote == '"' && c == '$':
			m := reference.FindStringSubmatch(text)
			if m == nil {
				return nil, errors.New(`expected a variable's name after $: write \$ for the sign itself`)
			}

			value, err := env.expand("${" + strings.TrimSuffix(strings.TrimLeft(m[0], "${"), "}") + "}")
			if err != nil {
				return w.all(), err
			} else if len(w.last)+len(value) > input.MaxLine {
				return nil, errors.New("the variables make this word too long")
			}

			for _, c := range []byte(value) {
				w.add(c, m[1] != "")
			}

			n = len(m[0])

		default:
			w.add(c, quote == 0)
		}

		text = text[n:]
	}

	if quote != 0 {
		return nil, errors.New("a quote is never closed")
	}

	return w.finish()
}

func (w *wordList) finish() ([]string, error) {
	words := w.all()
	if len(words) > lineWords { // HAProxy also counts the empty word after a final blank
		return nil, fmt.Errorf("expected at most %d words: split the line", lineWords)
	}

	for len(words) > 0 && words[len(words)-1] == "" {
		words = words[:len(words)-1]
	}

	if slices.Contains(words, "") {
		return nil, errors.New("an empty word hides the rest of the line from HAProxy: remove it")
	}

	return words, nil
}

// unescape returns the byte that a text's leading backslash stands for, and the length of the
// escape. The byte is 0 if the escape is malformed.
func unescape(text string, quoted bool) (c byte, length int) {
	if digits, ok := strings.CutPrefix(text, `\x`); ok {
		if b, _ := hex.DecodeString(digits[:min(2, len(digits))]); len(b) == 1 {
			c = b[0]
		}
		return c, 4
	}

	if len(text) > 1 && (quoted || text[1] != '$') {
		if i := strings.IndexByte(` #\'"$nrt`, text[1]); i >= 0 {
			return " #\\'\"$\n\r\t"[i], 2
		}
	}

	return '\\', 1
}
