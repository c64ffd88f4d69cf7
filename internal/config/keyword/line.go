package keyword

import (
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/units"
)

// A Line is a statement that is being parsed. Its methods return the statement's values, or an error that says what was
// expected.
type Line struct {
	statement *syntax.Statement
	findings  []syntax.Finding // of the lines of its block
	err       error
	near      string // the keyword that was perhaps meant
	warnings  []string
	keepsAll  bool // see Doubtful
	later     []func()
}

// Keyword returns the statement's first word.
func (l *Line) Keyword() string { return l.statement.Keyword() }

// Statement returns the statement that is being parsed.
func (l *Line) Statement() *syntax.Statement { return l.statement }

// HasValue reports whether any value follows the keyword.
func (l *Line) HasValue() bool { return len(l.statement.Values()) > 0 }

// Text returns the statement's value. It fails unless there is exactly one, which is not empty.
func (l *Line) Text() (string, error) {
	values := l.statement.Values()
	if len(values) == 0 || values[0] == "" {
		return "", errors.New("expected a value")
	}
	if len(values) > 1 {
		return "", fmt.Errorf("%q: expected one value; put \" around one that has blanks", strings.Join(values, " "))
	}

	return values[0], nil
}

// Texts returns the statement's values, followed by every word in its block. It fails if there are none.
func (l *Line) Texts() ([]string, error) {
	all := append([]string(nil), l.statement.Values()...)
	for i := range l.statement.Block {
		all = append(all, l.statement.Block[i].Words...)
	}

	if len(all) == 0 {
		return nil, errors.New("expected at least one value")
	}

	return all, nil
}

// Path parses the value as an absolute path, and returns it cleaned.
func (l *Line) Path() (string, error) {
	text, err := l.Text()
	if err == nil && !filepath.IsAbs(text) {
		err = fmt.Errorf("%q: expected a path that begins with /", text)
	}
	if err != nil {
		return "", err
	}

	return filepath.Clean(text), nil
}

// Number parses the value as an integer from low to high, inclusive.
func (l *Line) Number(low, high int) (int, error) {
	text, err := l.Text()
	if err != nil {
		return 0, err
	}
	return syntax.ParseNumber(text, low, high)
}

// Switch parses the value as a boolean: on, true or yes, or else off, false or no. No value means true.
func (l *Line) Switch() (bool, error) {
	if len(l.statement.Values()) == 0 {
		return true, nil
	}

	text, err := l.Text()
	if err != nil {
		return false, err
	}

	switch text {
	case "on", "true", "yes":
		return true, nil
	case "off", "false", "no":
		return false, nil
	}

	return false, fmt.Errorf("%q: expected on or off", text)
}

// Address parses the value as an IP address without a prefix length.
func (l *Line) Address() (netip.Addr, error) {
	text, err := l.Text()
	if err != nil {
		return netip.Addr{}, err
	}

	a, err := netip.ParseAddr(text)
	if err != nil {
		return netip.Addr{}, fmt.Errorf("%q: expected an IPv4 or IPv6 address", text)
	}

	return a, nil
}

// Duration parses the value with units.ParseDuration.
func (l *Line) Duration() (time.Duration, error) { return parseValue(l, units.ParseDuration) }

// Size parses the value with units.ParseSize, and returns bytes.
func (l *Line) Size() (int64, error) { return parseValue(l, units.ParseSize) }

func parseValue[V any](l *Line, parse func(string) (V, error)) (v V, err error) {
	text, err := l.Text()
	if err != nil {
		return v, err
	}

	if v, err = parse(text); err != nil {
		return v, fmt.Errorf("%q: %w", text, err)
	}

	return v, nil
}
