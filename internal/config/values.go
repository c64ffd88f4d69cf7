package config

import (
	"fmt"
	"math"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/units"
)

// Text returns the statement's first value. If there is none, it reports an error and returns "".
func (b *Builder) Text(s *syntax.Statement) string {
	if len(s.Words) < 2 {
		b.Errorf(s, "expected a value")
		return ""
	}
	return s.Words[1]
}

// Number parses the statement's first value as an integer from low to high, and reports an error if it is not one.
func (b *Builder) Number(s *syntax.Statement, low, high int) (int, bool) {
	text := b.Text(s)
	if text == "" {
		return 0, false
	}
	return b.NumberIn(s, text, low, high)
}

// NumberIn is Number for any word of the statement.
func (b *Builder) NumberIn(s *syntax.Statement, text string, low, high int) (int, bool) {
	n, err := syntax.ParseNumber(text, low, high)
	if err != nil {
		b.Errorf(s, "%v", err)
	}
	return n, err == nil
}

// Integer returns a read function that stores an integer from low to high.
func Integer[B Building](low, high int, at func(B) *int) func(B, *syntax.Statement) {
	return func(b B, s *syntax.Statement) {
		if n, ok := b.builder().Number(s, low, high); ok {
			*at(b) = n
		}
	}
}

// boolean parses on, off, true, false, yes or no. No value means true.
func (b *Builder) boolean(s *syntax.Statement) (value, ok bool) {
	if len(s.Words) < 2 {
		return true, true
	}
	switch s.Words[1] {
	case "on", "true", "yes":
		return true, true
	case "off", "false", "no":
		return false, true
	}
	b.Errorf(s, "%q: expected on, off, true, false, yes or no", s.Words[1])
	return false, false
}

// StoreBool returns a read function that stores on or off.
func StoreBool[B Building](at func(B) *bool) func(B, *syntax.Statement) {
	return func(b B, s *syntax.Statement) {
		if value, ok := b.builder().boolean(s); ok {
			*at(b) = value
		}
	}
}

// looseBool returns a readFunc for a boolean keyword whose value keepalived ignores. Any word but off, false and no
// means true.
func looseBool(at func(*Builder) *bool) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		value := true
		if len(s.Words) > 1 {
			switch s.Words[1] {
			case "off", "false", "no":
				value = false
			}
		}
		*at(b) = value
	}
}

func storeOptionalBool(at func(*Builder) **bool) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		if value, ok := b.boolean(s); ok {
			*at(b) = &value
		}
	}
}

// timer parses the statement's first value as seconds, with up to six decimals and within the given bounds.
func (b *Builder) timer(s *syntax.Statement, least, most time.Duration) (time.Duration, bool) {
	text := b.Text(s)
	if text == "" {
		return 0, false
	}
	seconds, err := strconv.ParseFloat(text, 64)
	if err != nil || strings.Trim(text, "+-.0123456789") != "" || seconds < 0 || seconds > math.MaxInt32 {
		b.Errorf(s, "%q: expected seconds", text)
		return 0, false
	}
	d := time.Duration(math.Round(seconds*1e6)) * time.Microsecond
	if d < least || d > most {
		b.Errorf(s, "%q: expected %v to %v seconds", text, least.Seconds(), most.Seconds())
		return 0, false
	}
	return d, true
}

func storeTime(least, most time.Duration, at func(*Builder) *time.Duration) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		if d, ok := b.timer(s, least, most); ok {
			*at(b) = d
		}
	}
}

func duration(least, most time.Duration, at func(*Builder) **time.Duration) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		if d, ok := b.timer(s, least, most); ok {
			*at(b) = &d
		}
	}
}

// OwnTimer parses the value of one of Drover's own keywords. It takes units, as in drover.conf, besides all that timer takes.
func (b *Builder) OwnTimer(s *syntax.Statement, least time.Duration) (time.Duration, bool) {
	if len(s.Words) < 2 || strings.Trim(s.Words[1], "+-.0123456789") == "" {
		if len(s.Words) > 2 {
			b.Add(s.Advise(fmt.Sprintf("%q is read as seconds: write a unit without a blank, as in 2min", s.Words[1])))
		}
		return b.timer(s, least, maxTimer)
	}
	d, err := units.ParseDuration(s.Words[1])
	if err != nil {
		b.Errorf(s, "%q: %v", s.Words[1], err)
		return 0, false
	}
	if d < least || d > maxTimer {
		b.Errorf(s, "%q: expected %v to %v seconds", s.Words[1], least.Seconds(), maxTimer.Seconds())
		return 0, false
	}
	return d, true
}

func ownDuration(least time.Duration, at func(*Builder) **time.Duration) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		if d, ok := b.OwnTimer(s, least); ok {
			*at(b) = &d
		}
	}
}

// maxTimer is the longest time that a keepalived timer can hold.
const maxTimer = time.Duration(math.MaxUint32) * time.Microsecond

// script parses a script statement: a path, or a quoted string with the path and arguments, and then an optional user
// and group. Inside the string, single quotes group words.
func (b *Builder) script(s *syntax.Statement) *Script {
	words := s.Words
	if len(words) < 2 {
		b.Errorf(s, "expected a program")
		return nil
	}
	command := syntax.Split(words[1])
	if len(command) == 0 {
		b.Errorf(s, "expected a program")
		return nil
	}
	script := &Script{At: s.At, Command: command}
	if len(words) > 2 {
		script.User = words[2]
	}
	if len(words) > 3 {
		script.Group = words[3]
	}
	return script
}

func program(at func(*Builder) **Script) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		script := b.script(s)
		switch {
		case script == nil:
		case *at(b) != nil:
			b.Errorf(s, "it is already set: this one is ignored")
		case b.userExists(s, script.User, script.Group):
			*at(b) = script
		}
	}
}

func storeText(at func(*Builder) *string) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		if text := b.Text(s); text != "" {
			*at(b) = text
		}
	}
}

// StorePath returns a read function that stores one absolute path.
func StorePath[B Building](at func(B) *string) func(B, *syntax.Statement) {
	return func(b B, s *syntax.Statement) {
		if len(s.Values()) != 1 || !filepath.IsAbs(s.Words[1]) {
			b.builder().Errorf(s, "expected one absolute path")
			return
		}
		*at(b) = s.Words[1]
	}
}

// HasRoom reports whether a list of n items may grow by one, and reports an error if not.
func (b *Builder) HasRoom(s *syntax.Statement, n, limit int, items string) bool {
	if n >= limit {
		b.Errorf(s, "there may be at most %d %s: this one is ignored", limit, items)
	}
	return n < limit
}

var validName = lazy.Compile(`^[A-Za-z0-9][\w.-]{0,62}$`)

// ValidName reports whether a site, a discover block or an agent's offer may have this name.
func ValidName(name string) bool { return validName.MatchString(name) }

// hexString parses keepalived's notation for bytes: groups of hexadecimal digits, where a group of odd length ends with
// a one-digit byte. If wild is true, x matches any four bits. mask has the bits that must match.
func hexString(text string, wild bool) (data, mask []byte, err error) {
	for group := range strings.FieldsSeq(text) {
		for len(group) > 0 {
			part := group[:min(2, len(group))]
			group = group[len(part):]
			var value, bits byte
			for _, c := range part {
				value, bits = value<<4, bits<<4
				switch {
				case wild && (c == 'x' || c == 'X'):
				default:
					digit, err := strconv.ParseUint(string(c), 16, 8)
					if err != nil {
						return nil, nil, fmt.Errorf("%q: expected a hexadecimal digit", c)
					}
					value, bits = value|byte(digit), bits|0xf
				}
			}
			if len(part) == 1 {
				bits |= 0xf0
			}
			data, mask = append(data, value), append(mask, bits)
		}
	}
	return data, mask, nil
}
