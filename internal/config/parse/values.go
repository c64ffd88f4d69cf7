package parse

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/units"
)

// Text returns the statement's first value. If there is none, it reports an error and returns "".
func (p *Parser) Text(s *syntax.Statement) string {
	if len(s.Words) < 2 {
		p.Errorf(s, "expected a value")
		return ""
	}
	return s.Words[1]
}

// Number parses the statement's first value as an integer from low to high, and reports an error if it is not one.
func (p *Parser) Number(s *syntax.Statement, low, high int) (int, bool) {
	text := p.Text(s)
	if text == "" {
		return 0, false
	}
	return p.NumberIn(s, text, low, high)
}

// NumberIn is Number for any word of the statement.
func (p *Parser) NumberIn(s *syntax.Statement, text string, low, high int) (int, bool) {
	n, err := syntax.ParseNumber(text, low, high)
	if err != nil {
		p.Errorf(s, "%v", err)
	}
	return n, err == nil
}

// Boolean parses on, off, true, false, yes or no. No value means true.
func (p *Parser) Boolean(s *syntax.Statement) (value, ok bool) {
	if len(s.Words) < 2 {
		return true, true
	}

	switch s.Words[1] {
	case "on", "true", "yes":
		return true, true
	case "off", "false", "no":
		return false, true
	}

	p.Errorf(s, "%q: expected on, off, true, false, yes or no", s.Words[1])
	return false, false
}

// Timer parses the statement's first value as seconds, with up to six decimals and within the given bounds.
func (p *Parser) Timer(s *syntax.Statement, least, most time.Duration) (time.Duration, bool) {
	text := p.Text(s)
	if text == "" {
		return 0, false
	}

	seconds, err := strconv.ParseFloat(text, 64)
	if err != nil || strings.Trim(text, "+-.0123456789") != "" || seconds < 0 || seconds > math.MaxInt32 {
		p.Errorf(s, "%q: expected seconds", text)
		return 0, false
	}

	d := time.Duration(math.Round(seconds*1e6)) * time.Microsecond
	if d < least || d > most {
		p.Errorf(s, "%q: expected %v to %v seconds", text, least.Seconds(), most.Seconds())
		return 0, false
	}

	return d, true
}

// OwnTimer parses the value of one of Drover's own keywords. It takes units, as in drover.conf,
// besides all that Timer takes.
func (p *Parser) OwnTimer(s *syntax.Statement, least time.Duration) (time.Duration, bool) {
	if len(s.Words) < 2 || strings.Trim(s.Words[1], "+-.0123456789") == "" {
		if len(s.Words) > 2 {
			p.Add(s.Advise(fmt.Sprintf("%q is read as seconds: write a unit without a blank, as in 2min", s.Words[1])))
		}
		return p.Timer(s, least, MaxTimer)
	}

	d, err := units.ParseDuration(s.Words[1])
	if err != nil {
		p.Errorf(s, "%q: %v", s.Words[1], err)
		return 0, false
	}

	if d < least || d > MaxTimer {
		p.Errorf(s, "%q: expected %v to %v seconds", s.Words[1], least.Seconds(), MaxTimer.Seconds())
		return 0, false
	}

	return d, true
}

// MaxTimer is the longest time that a keepalived timer can hold.
const MaxTimer = time.Duration(math.MaxUint32) * time.Microsecond

// HasRoom reports whether a list of n items may grow by one, and reports an error if not.
func (p *Parser) HasRoom(s *syntax.Statement, n, limit int, items string) bool {
	if n >= limit {
		p.Errorf(s, "there may be at most %d %s: this one is ignored", limit, items)
	}
	return n < limit
}

// Weight parses a tracker's weight option, "N [reverse|noreverse]". N must be in the range [-most, most].
func (p *Parser) Weight(s *syntax.Statement, words []string, most int) (n int, reverse, ok bool) {
	if len(words) == 0 {
		p.Errorf(s, "expected a number from %d to %d", -most, most)
		return 0, false, false
	}

	n, ok = p.NumberIn(s, words[0], -most, most)
	if !ok || len(words) == 1 {
		return n, false, ok
	}

	switch words[1] {
	case "reverse":
		return n, true, true
	case "noreverse", "no_reverse":
		return n, false, true
	}

	p.Errorf(s, "%q: expected reverse, noreverse or nothing: it is ignored", words[1])
	return n, false, false
}

// ListedWords returns the words of a block that is a plain list, and warns about any values before the block.
func (p *Parser) ListedWords(s *syntax.Statement) []string {
	p.WarnValues(s)
	return BlockWords(s)
}

// WarnValues warns about values between a keyword and its block.
func (p *Parser) WarnValues(s *syntax.Statement) {
	if len(s.Words) > 1 {
		p.Warn(s.At, s.Keyword(), "%s: expected nothing before the block", strings.Join(s.Values(), " "))
	}
}

// BlockWords returns all words in a statement's block, across lines.
func BlockWords(s *syntax.Statement) []string {
	var list []string
	for i := range s.Block {
		list = append(list, s.Block[i].Words...)
	}
	return list
}
