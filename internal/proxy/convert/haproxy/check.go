package haproxy

import (
	"cmp"
	"errors"
	"net/netip"
	"regexp"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// An httpCheck has the settings of option httpchk and http-check.
type httpCheck struct {
	on      bool
	url     checker.URL
	host    string
	timeout time.Duration
}

const usesGet = "Drover's check sends GET"

var checkVersion = lazy.Compile(`^(?:HTTP/1\.[01](?:\r\n(?i:host): *([\w.:-]+))?)?$`)

func (c *httpCheck) readOption(l *line) error {
	c.on, c.url.Path = true, cmp.Or(l.word(3), l.word(2))
	if l.word(2) != "GET" {
		l.Note(usesGet)
	}
	m := checkVersion.FindStringSubmatch(l.word(4))
	if m == nil || len(l.words) > 5 || c.url.Path != "" && !strings.HasPrefix(c.url.Path, "/") {
		c.url.Path = ""
		return errors.New("expected a method, a path, and at most a version with a Host header")
	}
	c.host = m[1]
	return nil
}

// read applies an http-check line.
func (c *httpCheck) read(l *line) error {
	switch {
	case l.word(1) == "send":
		for i := 2; i < len(l.words); i += 2 {
			switch value := l.word(i + 1); {
			case l.word(i) == "uri" && strings.HasPrefix(value, "/"):
				c.url.Path = value
			case l.word(i) == "hdr" && strings.EqualFold(value, "Host"):
				i++
				c.host = l.word(i + 1)
			case l.word(i) == "meth" && value != "GET":
				l.Note(usesGet)
			case !has("meth ver", l.word(i)):
				return errors.New("the proxy's check sends only a path and a Host header")
			}
		}
	case len(l.words) > 4 && l.word(4) != "comment":
		return errUnknown
	case l.word(1) == "expect" && l.word(2) == "status" && c.url.Status == nil:
		for text := range strings.SplitSeq(l.word(3), ",") {
			first, last, _ := strings.Cut(text, "-")
			from, err1 := number(first, 100, 599)
			to, err2 := number(cmp.Or(last, first), from, 599)
			if err := cmp.Or(err1, err2); err != nil {
				return err
			}
			c.url.Status = append(c.url.Status, checker.StatusRange{From: from, To: to})
		}
	case l.word(1) == "expect" && l.word(2) == "string" && l.word(3) != "" && c.url.Regex == nil:
		c.url.Regex = &checker.Regex{Pattern: regexp.QuoteMeta(l.word(3))}
	case len(l.words) != 2 || l.word(1) != "connect":
		return errUnknown
	}
	return nil
}

// build returns the check of one server.
func (c *httpCheck) build(s *server) checker.Check {
	kind := checker.KindTCP
	if c.on && (s.checkTLS || s.tls && s.checkPort == 0) {
		kind = checker.KindSSL
	} else if c.on && !s.h2 && s.sendProxy == 0 {
		kind = checker.KindHTTP
	}
	check := proxyconf.NewCheck(kind, s.Server)
	interval := max(s.inter, 100*time.Millisecond)
	check.Delay, check.Warmup, check.RetryDelay, check.Retry = interval, interval, interval, s.fall-1
	check.Timeout = cmp.Or(c.timeout, interval)
	check.Addr = netip.AddrPortFrom(check.Addr.Addr(), cmp.Or(uint16(s.checkPort), s.Port))
	if kind != checker.KindTCP {
		url := c.url
		if url.Path = cmp.Or(url.Path, "/"); url.Status == nil {
			url.Status = []checker.StatusRange{{From: 200, To: 399}}
		}
		check.HTTP = &checker.HTTP{URLs: []checker.URL{url}, VirtualHost: c.host}
	}
	return check
}
