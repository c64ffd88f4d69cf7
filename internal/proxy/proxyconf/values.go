package proxyconf

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

type line = keyword.Line

// strict makes a table refuse a block after a keyword that takes none. Otherwise its lines would be lost.
func strict[T any](table keyword.Table[T]) keyword.Table[T] {
	for i, row := range table {
		if strings.Contains(row.Values, "{") {
			continue
		}

		table[i].Read = func(t *T, l *line) error {
			if l.Statement().HasBlock {
				return errors.New(`expected no block after it; put " around a value with braces`)
			}
			warnOfPasted(l)
			return row.Read(t, l)
		}
	}

	return table
}

var errNoBlock = errors.New(`expected a block { ... } after it; put " around a value that has # or ! in it`)

// values returns the line's values. It fails unless there are from least to most; usage says what they are.
func values(l *line, least, most int, usage string) ([]string, error) {
	all := l.Statement().Values()
	if len(all) < least || len(all) > most {
		return nil, fmt.Errorf("expected %s", usage)
	}
	return all, nil
}

// many stands for any number of values.
const many = 1 << 30

// choice returns what a word stands for in a table of names.
func choice[V any](word string, names []string, meanings map[string]V) (V, error) {
	v, ok := meanings[word]
	if ok {
		return v, nil
	}

	hint := ""
	if near := syntax.Nearest(word, names); near != "" {
		hint = " (did you mean " + near + "?)"
	}

	return v, fmt.Errorf("%q: expected one of %s%s", word, strings.Join(names, " "), hint)
}

func number(word string, low, high int, what string) (int, error) {
	n, err := strconv.Atoi(word)
	if err != nil || n < low || n > high {
		return 0, fmt.Errorf("%q: expected %s from %d to %d", word, what, low, high)
	}
	return n, nil
}

func statuses(words []string, low int) (list []int, err error) {
	for _, word := range words {
		n, err := number(word, low, 599, "a status")
		if err != nil {
			return nil, err
		}
		list = append(list, n)
	}

	return list, nil
}

// timeout parses a time that is not 0.
func timeout(l *line) (time.Duration, error) {
	d, err := l.Duration()
	if err == nil && d == 0 {
		err = errors.New("expected a time above 0")
	}
	return d, err
}

func absolutePath(word string) (string, error) {
	if !filepath.IsAbs(word) {
		return "", fmt.Errorf("%q: expected a file name that begins with /", word)
	}
	return filepath.Clean(word), nil
}

// everyone is what "all" stands for.
var everyone = []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0"), netip.MustParsePrefix("::/0")}

func networks(words []string) (list []netip.Prefix, err error) {
	if len(words) == 0 {
		return nil, errors.New("expected addresses or networks, such as 192.0.2.0/24")
	}

	for _, word := range words {
		if word == "all" {
			list = append(list, everyone...)
		} else if word == "unix:" { // the address of a Unix socket's clients
			list = append(list, netip.PrefixFrom(netip.IPv4Unspecified(), 32))
		} else if a, err := netip.ParseAddr(word); err == nil && a.Zone() == "" {
			list = append(list, netip.PrefixFrom(a, a.BitLen()))
		} else if n, err := netip.ParsePrefix(word); err == nil {
			list = append(list, n.Masked())
		} else {
			return nil, fmt.Errorf("%q: expected an address, a network such as 192.0.2.0/24, or all", word)
		}
	}

	return list, nil
}

// networksRow returns a Row whose lines add up to a list of networks.
func networksRow[T any](name, help string, at func(*T) *[]netip.Prefix) keyword.Row[T] {
	return keyword.Row[T]{Name: name, Values: "NETWORK...", Help: help, Repeats: true, Read: func(t *T, l *line) error {
		list, err := networks(l.Statement().Values())
		*at(t) = append(*at(t), stricterReading(l, list, name == "deny")...)
		return err
	}}
}

// listenAddress parses [HOST:]PORT, and returns it as net.Listen takes it. One address has one spelling.
func listenAddress(word string) (string, error) {
	host, port, err := net.SplitHostPort(word)
	if err != nil {
		host = ""
		port = word
	}

	n, err := strconv.ParseUint(port, 10, 16)
	if a, bad := netip.ParseAddr(host); bad == nil {
		host = a.String()
	} else if host == "*" {
		host = ""
	} else if host != "" && !isDNSName(host) {
		err = bad
	}

	if err != nil {
		return "", fmt.Errorf("%q: expected PORT, ADDRESS:PORT or [IPV6]:PORT", word)
	}

	return net.JoinHostPort(host, strconv.FormatUint(n, 10)), nil
}

// isDNSName reports whether a word can be a host's name. A mistyped address, whose last label is a number, can't.
func isDNSName(word string) bool {
	labels := strings.Split(strings.ToLower(strings.TrimSuffix(word, ".")), ".")
	return len(word) <= 254 && strings.Trim(labels[len(labels)-1], "0123456789") != "" && !slices.ContainsFunc(labels, func(label string) bool {
		return label == "" || strings.Trim(label, "abcdefghijklmnopqrstuvwxyz0123456789-_") != ""
	})
}

// token checks the name of a header, cookie or method.
func token(word, what string) error {
	if !httpguts.ValidHeaderFieldName(word) {
		return fmt.Errorf("%q: expected the name of a %s", word, what)
	}
	return nil
}

// template checks a value that ends up in a header.
func template(word string) (model.Template, error) {
	if !httpguts.ValidHeaderFieldValue(word) {
		return "", fmt.Errorf("%q: expected no control characters", word)
	}

	if _, err := route.ParseTemplate(model.Template(word)); err != nil {
		if strings.LastIndexByte(word, '{') > strings.LastIndexByte(word, '}') {
			return "", fmt.Errorf(`%q: expected } after {; put " around a value with braces`, word)
		}
		return "", err
	}

	return model.Template(word), nil
}
