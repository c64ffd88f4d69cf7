package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/net/checker"
)

// readRequest applies option httpchk. Old files have headers after the version.
func (p *probe) readRequest(l *line) error {
	path := cmp.Or(l.word(3), l.word(2), "/")
	lines := strings.Split(strings.TrimRight(l.word(4), "\r\n"), "\r\n")
	if lines[0] != "" && !has("HTTP/1.0 HTTP/1.1", lines[0]) || len(l.words) > 5 || path[0] != '/' {
		return errors.New("expected a method, a path, and at most a version with headers")
	}

	p.url.Path = path
	p.web.Version = checker.Version(strings.TrimPrefix(lines[0], "HTTP/"))
	if l.word(3) != "" && httpguts.ValidHeaderFieldName(l.word(2)) {
		p.request.Method = l.word(2)
	}

	for _, line := range lines[1:] {
		name, value, _ := strings.Cut(line, ":")
		if err := p.addHeader(name, strings.TrimSpace(value)); err != nil {
			return err
		}
	}

	return nil
}

func (p *probe) addHeader(name, value string) error {
	switch {
	case !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) || strings.Contains(value, "%"):
		return errors.New("expected a header without variables")
	case strings.EqualFold(name, "Upgrade"):
		return errors.New("the proxy's check can't switch protocols")
	case strings.EqualFold(name, "Host"):
		p.web.VirtualHost = value
	case !has("connection content-length transfer-encoding", strings.ToLower(name)): // the check ends its request itself
		p.request.Headers = append(p.request.Headers, name+": "+value)
	}

	return nil
}

// readHTTP applies an http-check line.
func (p *probe) readHTTP(l *line) error {
	if l.word(1) == "expect" {
		return p.expect(l.words[2:])
	} else if l.word(1) != "send" {
		return errUnknown
	}

	for i := 2; i < len(l.words); i += 2 {
		option, value := l.word(i), l.word(i+1)
		switch {
		case option == "uri" && strings.HasPrefix(value, "/"):
			p.url.Path = value
		case option == "ver" && has("HTTP/1.0 HTTP/1.1", value):
			p.web.Version = checker.Version(value[len("HTTP/"):])
		case option == "hdr":
			i++
			if err := p.addHeader(value, l.word(i+1)); err != nil {
				return err
			}
		case option == "meth" && httpguts.ValidHeaderFieldName(value):
			p.request.Method = value
		case option != "comment":
			return errors.New("the proxy's check sends only a method, a path and headers")
		}
	}

	return nil
}

// expect adds a test of the status or the body.
func (p *probe) expect(words []string) error {
	not := at(words, 0) == "!"
	if not {
		words = words[1:]
	}

	kind, pattern := at(words, 0), at(words, 1)
	if kind == "string" {
		pattern = regexp.QuoteMeta(pattern)
	}

	re, err := regexp.Compile(pattern)
	switch {
	case pattern == "" || err != nil || len(words) > 2 && words[2] != "comment":
	case has("string rstring", kind) && p.url.Regex == nil:
		p.url.Regex = &checker.Regex{Pattern: pattern, Not: not}
		return nil
	case kind == "rstatus":
		return p.keepStatuses(func(status int) bool { return re.MatchString(strconv.Itoa(status)) != not })
	case kind == "status":
		ranges, err := numberRanges(strings.Split(pattern, ","), "-")
		return cmp.Or(err, p.keepStatuses(func(status int) bool { return within(ranges, status) != not }))
	}

	return errUnknown
}

// keepStatuses removes each status that fails a test from the probe's accepted statuses.
func (p *probe) keepStatuses(good func(int) bool) error {
	var kept []checker.StatusRange
	for status := 100; status <= 599; status++ {
		if !good(status) || p.url.Status != nil && !within(p.url.Status, status) {
			continue
		}

		if last := len(kept) - 1; last >= 0 && kept[last].To == status-1 {
			kept[last].To = status
		} else {
			kept = append(kept, checker.StatusRange{From: status, To: status})
		}
	}

	p.url.Status = kept
	if kept == nil {
		return errors.New("no status meets it")
	}

	return nil
}

// numberRanges parses numbers, and pairs of them around a separator.
func numberRanges(words []string, separator string) (ranges []checker.StatusRange, _ error) {
	for _, word := range words {
		first, last, _ := strings.Cut(word, separator)
		from, err1 := number(first, 0, 65535)
		to, err2 := number(cmp.Or(last, first), from, 65535)
		if err1 != nil || err2 != nil || strings.HasSuffix(word, separator) {
			return nil, fmt.Errorf("%q: expected a number or a range", word)
		}

		ranges = append(ranges, checker.StatusRange{From: from, To: to})
	}

	return ranges, nil
}

func within(ranges []checker.StatusRange, n int) bool {
	return slices.ContainsFunc(ranges, func(r checker.StatusRange) bool { return r.From <= n && n <= r.To })
}

// asHTTP makes a check send the probe's request. What the probe leaves out comes from the option's.
func (p *probe) asHTTP(check *checker.Check, option *probe) {
	url := p.url
	url.Path = cmp.Or(url.Path, option.url.Path, "/")

	switch {
	case url.Status == nil && url.Regex == nil:
		url.Status = []checker.StatusRange{{From: 200, To: 399}}
	case url.Status == nil:
		url.Status = []checker.StatusRange{{From: 100, To: 599}}
	}

	headers := p.request.Headers
	if headers == nil {
		headers = option.request.Headers
	}

	check.Kind = checker.KindHTTP
	check.HTTP = &checker.HTTP{
		URLs:        []checker.URL{url},
		Version:     cmp.Or(p.web.Version, option.web.Version),
		VirtualHost: cmp.Or(p.web.VirtualHost, option.web.VirtualHost),
		Request: &checker.Request{
			Method:  cmp.Or(p.request.Method, option.request.Method, "OPTIONS"),
			Headers: headers,
		},
	}

	if p.tls {
		check.Kind = checker.KindSSL
		check.HTTP.SNI = p.sni != ""
		check.HTTP.SNIName = p.sni
	}
}
