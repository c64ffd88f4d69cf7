package convert

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
)

// A source is a generated file as lines of words. For nginx, each of ; { } is a word, and ends its line.
type source [][]string

var nginxMark = regexp.MustCompile(`[;{}]`)

func splitSource(program, text string) (s source) {
	if program == "nginx" {
		text = nginxMark.ReplaceAllString(text, " $0\n")
	}

	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 0 {
			s = append(s, words)
		}
	}

	return s
}

func (s source) String() (text string) {
	for _, words := range s {
		text += strings.Join(words, " ") + "\n"
	}
	return text
}

// A speller writes a source in another way that has the same meaning.
type speller struct {
	*rand.Rand
	files     map[string]string // by their names in the folder
	variables map[string]string
	folder    string
}

// rarely returns the usual text, or now and then one of the others.
func (sp *speller) rarely(usual string, others ...string) string {
	if sp.IntN(8) > 0 {
		return usual
	}
	return pick(sp.Rand, others...)
}

var (
	nginxVariable = regexp.MustCompile(`\$(\w+)`)
	anyCase       = regexp.MustCompile(`^on$|\$\w+`)
	plainWord     = regexp.MustCompile(`^[^"'\\#\s\x00]+$`)
)

func (sp *speller) nginx(s source) (text string) {
	for _, words := range s {
		line := ""
		for i, word := range words {
			blank := sp.rarely(" ", "\t", "\n", "\r", "\r\n", "  # ; } \" \r allow all;\n")
			isMark := nginxMark.MatchString(word)
			if i > 0 && (isMark || words[0] == "location" && i == 2 && words[1] != "^~") && sp.IntN(2) == 0 && !strings.ContainsAny(line[len(line)-1:], `"'$`) {
				blank = ""
			} else if !isMark {
				word = sp.nginxWord(word, words[0])
			}

			line += blank + word
		}

		if len(words) > 0 && words[len(words)-1] == ";" && sp.IntN(20) == 0 {
			line = sp.include(line)
		}

		text += line + sp.rarely("\n", " ", "\r\n", " #\\\n")
	}

	return text
}

func (sp *speller) nginxWord(word, directive string) string {
	word = sp.rarely(word, anyCase.ReplaceAllStringFunc(word, strings.ToUpper), strings.ReplaceAll(word, `\.`, `\\.`))
	if directive == "proxy_set_header" || directive == "return" {
		word = sp.rarely(word, nginxVariable.ReplaceAllString(word, "$${$1}"))
	}

	if strings.ContainsAny(word, `"'`) {
		return word
	} else if inner, ok := strings.CutSuffix(word, ")"); ok && directive == "if" {
		return sp.rarely(word, `"`+inner+`")`, inner+" )")
	}

	return sp.rarely(word, `"`+word+`"`, `'`+word+`'`)
}

// include moves a line into a file, beside others that the pattern does not match.
func (sp *speller) include(line string) string {
	name := fmt.Sprint("-", len(sp.files), ".inc")
	sp.files["a"+name] = line
	sp.files[".a"+name] = "allow all;"
	sp.files["."+name] = "allow all;"
	return " include " + pick(sp.Rand, "", sp.folder+"/") + pick(sp.Rand, "a", "*", "?", "[!b]", "[^b]", "[a-c]") + name + ";"
}

func (sp *speller) haproxy(s source) (text string) {
	head := "global\n"
	for _, words := range s {
		n := len(words) - 1
		if n > 2 && words[0] == "acl" && sp.IntN(8) == 0 && !slices.Contains(words, ".js") {
			name := fmt.Sprint(len(sp.files), ".lst")
			sp.files[name] = "# all\r0.0.0.0/0\n\n \t" + words[n] + pick(sp.Rand, "\n", "\r\n", "")
			words = append(slices.Clone(words[:n]), "-f", sp.folder+"/"+name)
		}

		if line := strings.Join(words, " "); sp.IntN(30) == 0 && !strings.Contains(line, "\x00") {
			words = []string{`"${` + sp.variable(line) + `[*]}"`}
		}

		// HAProxy 2.6 reads a line again if it outgrows 1 KiB, and by then has overwritten the } of ${NAME-DEFAULT}.
		long := len(strings.Join(words, " ")) > 1000
		for _, word := range words {
			if plainWord.MatchString(word) && sp.IntN(100) == 0 {
				name := sp.variable("other")
				head += fmt.Sprintf("setenv %s '%s'\npresetenv %[1]s other\n", name, word)
				word = `"$` + name + `"`
			}

			text += sp.rarely(" ", "\t", "   ", "\v", "\f", " \r")
			if !long {
				word = sp.haproxyWord(word)
			}

			text += word
		}

		text += sp.rarely("", "\r", "\r or TRUE", "# it's", " # \\", " ", ` ""`, "\n") + "\n"
	}

	return head + text
}

func (sp *speller) haproxyWord(word string) string {
	if word == "or" {
		word = pick(sp.Rand, "or", "OR", "Or", "!or", "or ||")
	} else if strings.HasPrefix(word, "!") {
		word = sp.rarely(word, "!!"+word, "! ! "+word)
	}

	if !plainWord.MatchString(word) || sp.IntN(8) > 0 {
		return word
	}

	i := sp.IntN(len(word))
	return word[:i] + pick(sp.Rand,
		`'`+word[i:]+`'`, `"`+strings.ReplaceAll(word[i:], "$", `\$`)+`"`, fmt.Sprintf(`\x%02x%s`, word[i], word[i+1:]),
		`"$`+sp.variable(word[i:])+`"`, `"${`+sp.variable("")+`-x}"`+word[i:], `"${UNSET-`+strings.TrimSuffix(word[i:], "}")+`}"`+word[len(strings.TrimSuffix(word, "}")):])
}

// variable returns the name of a new variable.
func (sp *speller) variable(value string) string {
	name := fmt.Sprint("V", len(sp.variables))
	sp.variables[name] = value
	return name
}
