package firewall

import (
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/text/input"
)

// iptablesHooks are the chains that a packet for a VIP passes, with their priorities (linux/netfilter_ipv4.h).
var iptablesHooks = map[string]struct {
	hook     hook
	priority int
}{
	"raw PREROUTING":    {prerouting, -300},
	"mangle PREROUTING": {prerouting, -150},
	"nat PREROUTING":    {prerouting, dnatPriority},
	"mangle INPUT":      {localIn, -150},
	"filter INPUT":      {localIn, 0},
	"security INPUT":    {localIn, 50},
	"nat INPUT":         {localIn, snatPriority},
	"nat POSTROUTING":   {postrouting, snatPriority},
}

// An iptablesDump is what one of the iptables-save programs printed.
type iptablesDump struct {
	program string // the name in findings, such as "iptables-nft"
	family  lvs.Family
	text    string
}

// iptablesChains holds the parsed chains of a dump.
type iptablesChains struct {
	iptablesDump
	all    []*chain
	byName map[string]*chain // "TABLE CHAIN"
	hidden string            // a table that the program could not print
}

// parse parses the dump. It charges the rules' values to left.
func (d iptablesDump) parse(sets ipsets, left *budget) (*iptablesChains, error) {
	if strings.Count(d.text, "\n-A ")+strings.Count(d.text, "\n:") > maxRules {
		return nil, fmt.Errorf("%s: %w", d.program, errTooManyRules)
	}

	p := &iptablesChains{iptablesDump: d, byName: map[string]*chain{}}
	table := ""
	for n, line := range input.Lines(d.text) {
		var err error
		line = strings.TrimSpace(line)
		switch {
		case len(line) > maxLine:
			err = fmt.Errorf("longer than %d bytes, which is the limit", maxLine)
		case strings.HasPrefix(line, "# Table `"):
			p.hidden, _, _ = strings.Cut(strings.TrimPrefix(line, "# Table `"), "'")
		case line == "" || line[0] == '#' || line == "COMMIT":
		case line[0] == '*':
			table = line[1:]
		case line[0] == ':':
			err = p.addChain(table, line)
		case strings.HasPrefix(line, "-A "):
			err = p.addRule(table, line, sets, left)
		default:
			err = fmt.Errorf("%q: expected what iptables-save prints", clip(line))
		}

		if err == nil && !left.spend(0) {
			err = errTooManyValues
		}
		if err != nil {
			return nil, fmt.Errorf("%s: line %d: %w", d.program, n, err)
		}
	}

	return p, nil
}

func (p *iptablesChains) addChain(table, line string) error {
	words := strings.Fields(line[1:])
	if len(words) < 2 {
		return fmt.Errorf("%q: expected a chain and its policy", clip(line))
	}

	name := table + " " + words[0]
	at := iptablesHooks[name]
	c := &chain{
		where:    p.program + " " + name,
		family:   p.family,
		hook:     at.hook,
		priority: at.priority,
		nat:      table == "nat",
		drops:    words[1] == "DROP",
	}

	p.all = append(p.all, c)
	p.byName[name] = c
	return nil
}

func (p *iptablesChains) addRule(table, line string, sets ipsets, left *budget) error {
	words, err := splitWords(line)
	if err != nil {
		return err
	}

	c := p.byName[table+" "+words[1].text]
	if c == nil {
		return fmt.Errorf("chain %q is not declared", clip(words[1].text))
	}

	c.count++

	r := &rule{Place: Place{c.where, c.count, line}}
	matches, target := cutAt(words[2:], "-j", "-g")
	r.conditions = iptablesConditions(matches, sets)
	for _, c := range r.conditions {
		left.spend(1 + min(c.size(), 256)) // larger lists are ipsets, which are counted already
	}

	if len(target) > 0 {
		r.setTarget(target, func(name string) *chain { return p.byName[table+" "+name] })
	}

	c.rules = append(c.rules, r)
	return nil
}

// A word is a word of a rule. A literal one is text, even if it looks like an option.
type word struct {
	text    string
	literal bool
}

func (w word) is(text string) bool { return !w.literal && w.text == text }

var unescape = strings.NewReplacer(`\"`, `"`, `\\`, `\`)

// splitWords splits a line at spaces. Text in quotation marks is one word.
func splitWords(line string) (words []word, err error) {
	for ; line != ""; line = strings.TrimLeft(line, " ") {
		if line[0] != '"' {
			text, rest, _ := strings.Cut(line, " ")
			isComment := len(words) > 0 && words[len(words)-1].is("--comment")
			words = append(words, word{text, isComment})
			line = rest
			continue
		}

		end := 1
		for ; end < len(line) && line[end] != '"'; end++ {
			if line[end] == '\\' {
				end++
			}
		}

		if end >= len(line) {
			return nil, errors.New("a quotation mark is missing")
		}

		words = append(words, word{unescape.Replace(line[1:end]), true})
		line = line[end+1:]
	}

	return words, nil
}

// cutAt splits words before the first of the options.
func cutAt(words []word, options ...string) (before, rest []word) {
	for i, w := range words {
		for _, option := range options {
			if w.is(option) {
				return words[:i], words[i:]
			}
		}
	}

	return words, nil
}

// An option is "[!] NAME ARGUMENT...".
type option struct {
	not  bool
	name string
	args []string
}

// arg returns the i-th argument, or "".
func (o option) arg(i int) string {
	if i < len(o.args) {
		return o.args[i]
	}
	return ""
}

func parseOptions(words []word) (options []option) {
	not := false
	for _, w := range words {
		switch {
		case w.is("!"):
			not = true
		case len(options) == 0 || !w.literal && strings.HasPrefix(w.text, "-"):
			options = append(options, option{not: not, name: w.text})
			not = false
		default:
			last := &options[len(options)-1]
			last.args = append(last.args, w.text)
		}
	}

	return options
}
