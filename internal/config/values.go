package config

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/units"
)

// text returns the statement's first value. If there is none, it reports an error and returns "".
func (b *builder) text(s *syntax.Statement) string {
	if len(s.Words) < 2 {
		b.Errorf(s, "expected a value")
		return ""
	}
	return s.Words[1]
}

// number parses the statement's first value as an integer from low to high, and reports an error if it is not one.
func (b *builder) number(s *syntax.Statement, low, high int) (int, bool) {
	text := b.text(s)
	if text == "" {
		return 0, false
	}
	return b.numberIn(s, text, low, high)
}

func (b *builder) numberIn(s *syntax.Statement, text string, low, high int) (int, bool) {
	n, err := syntax.ParseNumber(text, low, high)
	if err != nil {
		b.Errorf(s, "%v", err)
	}
	return n, err == nil
}

// integer returns a readFunc that stores an integer from low to high.
func integer(low, high int, at func(*builder) *int) readFunc {
	return func(b *builder, s *syntax.Statement) {
		if n, ok := b.number(s, low, high); ok {
			*at(b) = n
		}
	}
}

// boolean parses on, off, true, false, yes or no. No value means true.
func (b *builder) boolean(s *syntax.Statement) (value, ok bool) {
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

func storeBool(at func(*builder) *bool) readFunc {
	return func(b *builder, s *syntax.Statement) {
		if value, ok := b.boolean(s); ok {
			*at(b) = value
		}
	}
}

// looseBool returns a readFunc for a boolean keyword whose value keepalived ignores. Any word but off, false and no
// means true.
func looseBool(at func(*builder) *bool) readFunc {
	return func(b *builder, s *syntax.Statement) {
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

func storeOptionalBool(at func(*builder) **bool) readFunc {
	return func(b *builder, s *syntax.Statement) {
		if value, ok := b.boolean(s); ok {
			*at(b) = &value
		}
	}
}

// timer parses the statement's first value as seconds, with up to six decimals and within the given bounds.
func (b *builder) timer(s *syntax.Statement, least, most time.Duration) (time.Duration, bool) {
	text := b.text(s)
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

func duration(least, most time.Duration, at func(*builder) **time.Duration) readFunc {
	return func(b *builder, s *syntax.Statement) {
		if d, ok := b.timer(s, least, most); ok {
			*at(b) = &d
		}
	}
}

// ownTimer parses the value of one of Drover's own keywords. It takes units, as in drover.conf, besides all that timer takes.
func (b *builder) ownTimer(s *syntax.Statement, least time.Duration) (time.Duration, bool) {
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

func ownDuration(least time.Duration, at func(*builder) **time.Duration) readFunc {
	return func(b *builder, s *syntax.Statement) {
		if d, ok := b.ownTimer(s, least); ok {
			*at(b) = &d
		}
	}
}

// maxTimer is the longest time that a keepalived timer can hold.
const maxTimer = time.Duration(math.MaxUint32) * time.Microsecond

// script parses a script statement: a path, or a quoted string with the path and arguments, and then an optional user
// and group. Inside the string, single quotes group words.
func (b *builder) script(s *syntax.Statement) *Script {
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

func program(at func(*builder) **Script) readFunc {
	return func(b *builder, s *syntax.Statement) {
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

func storeText(at func(*builder) *string) readFunc {
	return func(b *builder, s *syntax.Statement) {
		if text := b.text(s); text != "" {
			*at(b) = text
		}
	}
}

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
