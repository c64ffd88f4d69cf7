package syntax

import (
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A variable is the value of a $NAME= definition. A multi-line value contains newlines.
type variable struct {
	text    string
	comment string // of the definition; if it begins with !, it goes to the lines that use the variable
}

func isNameByte(c byte, first bool) bool {
	letter := c >= 'A' && c <= 'Z' || c >= 'a' && c <= 'z'
	digit := c >= '0' && c <= '9'
	return c == '_' || letter || !first && digit
}

// nameLength returns the length of the variable name at the start of text.
func nameLength(text string) int {
	n := 0
	for n < len(text) && isNameByte(text[n], n == 0) {
		n++
	}
	return n
}

// cutDefinition splits "$NAME=VALUE" into name and value.
func cutDefinition(line string) (name, value string, ok bool) {
	if !strings.HasPrefix(line, "$") {
		return "", "", false
	}

	n := nameLength(line[1:])
	if n == 0 || n+1 >= len(line) || line[n+1] != '=' {
		return "", "", false
	}

	return line[1 : n+1], strings.TrimSpace(line[n+2:]), true
}

// Continues reports whether a line of a definition is followed by another. As in keepalived, the
// backslash may stand before the line's comment or at its end.
func Continues(line string) bool {
	ends := func(text string) bool { return strings.HasSuffix(strings.TrimSpace(text), "\\") }
	return strings.IndexByte(line, '\\') >= 0 && (ends(line) || ends(decomment(line)))
}

// valueLine returns a line of a definition without its backslash and comment. A comment with ! stays after other text,
// because it may be meant as an exception, which the line's keyword warns of.
func valueLine(line string) string {
	trim := func(text string) string { return strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(text), "\\")) }
	code := decomment(line)
	text, comment := trim(code), trim(line[len(code):])
	if text != "" && strings.HasPrefix(comment, "!") {
		return text + " " + comment
	}

	return text
}

// beginsDefinition reports whether a line starts a multi-line definition.
func beginsDefinition(line string) (name string, ok bool) {
	if !Continues(line) {
		return "", false
	}

	body := strings.TrimSpace(line)
	for strings.HasPrefix(body, "@") { // a condition may stand before it
		_, body = cutWord(body)
	}

	name, _, ok = cutDefinition(body)
	return name, ok
}

// definition reads a multi-line definition: the lines that end with a backslash, and the one after them. It returns the
// rest of the file and the number of lines consumed.
func (r *reader) definition(name, line, rest string) (left string, lines int, err error) {
	if err := r.spend(line); err != nil {
		return "", 0, err
	}

	var value strings.Builder
	applies := true
	if body, ok := r.condition(strings.TrimSpace(line)); ok {
		_, first, _ := cutDefinition(body)
		value.WriteString(valueLine(first))
	} else {
		applies = false
	}

	lines = 1
	for more := true; more && rest != ""; lines++ {
		line, rest, _ = strings.Cut(rest, "\n")
		if err := r.spend(line); err != nil {
			return "", 0, err
		}

		more = Continues(line)
		if value.Len() > 0 {
			value.WriteByte('\n')
		}

		value.WriteString(valueLine(line))
		if value.Len() > maxLine {
			return "", 0, r.tooMany(maxLine>>20, "MiB in a variable")
		}
	}

	if applies {
		r.variables[name] = &variable{text: value.String()}
	}

	return rest, lines, nil
}

// substitute replaces the variables in a line with their values, in one pass. Variables inside the values are expanded
// when the result is read again. Undefined variables stay as they are.
func (r *reader) substitute(line string) (expanded string, changed bool) {
	var out strings.Builder
	for {
		i := strings.IndexByte(line, '$')
		if i < 0 {
			break
		}

		value, length, ok := r.parameter(line[i:])
		if !ok {
			out.WriteString(line[:i+1])
			line = line[i+1:]
			continue
		}

		out.WriteString(line[:i])
		out.WriteString(value)
		line = line[i+length:]
		changed = true

		if out.Len() > maxLine {
			break
		}
	}

	out.WriteString(line)
	return out.String(), changed
}

// parameter returns the value of the parameter that a text begins with: ${NAME}, or $NAME before a
// blank, a comma, a closing parenthesis or the end.
func (r *reader) parameter(text string) (value string, length int, ok bool) {
	if strings.HasPrefix(text, "${") {
		end := 2 + strings.IndexAny(text[2:], "}$")
		if end < 2 || text[end] == '$' {
			return "", 0, false
		}

		inside := text[2:end]
		if v, ok := r.variables[inside]; ok {
			return r.use(v), end + 1, true
		}

		value, ok = r.predefined(inside)
		return value, end + 1, ok
	}

	n := nameLength(text[1:])
	next, size := utf8.DecodeRuneInString(text[n+1:])
	endsName := size == 0 || next == ',' || next == ')' || unicode.IsSpace(next)
	if n == 0 || !endsName {
		return "", 0, false
	}

	v, ok := r.variables[text[1:n+1]]
	if !ok {
		value, ok = r.predefined(text[1 : n+1])
		return value, n + 1, ok
	}

	return r.use(v), n + 1, true
}

func (r *reader) use(v *variable) string {
	if !strings.HasPrefix(r.comment, "!") && strings.HasPrefix(v.comment, "!") {
		r.comment = v.comment
	}
	return v.text
}

// predefined returns the value of a built-in variable, such as _PWD or _RANDOM.
func (r *reader) predefined(name string) (string, bool) {
	if !strings.HasPrefix(strings.TrimSpace(name), "_") {
		return "", false
	}

	words := strings.Fields(name)
	switch words[0] {
	case "_PWD":
		folder, err := filepath.Abs(r.folder()) // many keywords refuse a relative path
		return folder, err == nil
	case "_INSTANCE":
		return r.configID(), true
	case "_HASH": // outside of quotes it begins a comment: files switch lines off with it
		return "#", true
	case "_BANG":
		return "!", true
	case "_ENV":
		if len(words) == 2 {
			return r.options.Getenv(words[1]), true
		}
	case "_RANDOM":
		return random(words[1:])
	}

	return "", false
}

func random(bounds []string) (string, bool) {
	low, high := 0, 32767
	for i, word := range bounds {
		n, err := strconv.Atoi(word)
		if err != nil || n < 0 || i > 1 {
			return "", false
		}

		if i == 0 {
			low = n
		} else {
			high = n
		}
	}

	if high < low {
		return "", false
	}

	return strconv.Itoa(low + int(rand.UintN(uint(high-low)+1))), true
}
