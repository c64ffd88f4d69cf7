package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"reflect"
	"time"

	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
)

// A check has what a backend says about the checks of its servers.
type check struct {
	option  string // one of checkOptions, or "" for a check that only connects
	timeout time.Duration
	first   probe    // as the option describes it
	probes  []probe  // as the rules do
	rulesOf *section // a section's rules replace the rules of its defaults

	drainsOn404 *line // http-check disable-on-404
}

// A probe is one connection of a check.
type probe struct {
	port    int
	tls     bool
	sni     string
	web     checker.HTTP
	url     checker.URL
	request checker.Request
	talk    checker.Dialog
	helo    string
}

const checkOptions = "httpchk tcp-check ssl-hello-chk mysql-check pgsql-check redis-check smtpchk ldap-check"

// choose applies one of checkOptions.
func (c *check) choose(l *line, option string, on bool) (err error) {
	c.option = ""
	c.first = (probe{})

	if !on {
		return nil
	}

	c.option = option
	if option == "httpchk" {
		return c.first.readRequest(l)
	}

	return c.first.readProtocol(l)
}

// read applies an http-check or tcp-check line.
func (c *check) read(l *line) error {
	if l.is("http-check+disable-on-404") {
		c.drainsOn404 = l
		return nil
	}

	if c.rulesOf != l.section {
		c.rulesOf = l.section
		c.probes = nil
	}

	if l.word(1) == "connect" || c.probes == nil {
		c.probes = append(c.probes, probe{})
	}

	switch p := &c.probes[len(c.probes)-1]; {
	case l.word(1) == "comment":
		return nil
	case l.word(1) == "connect":
		return p.readConnect(l)
	case l.word(0) == "http-check":
		return p.readHTTP(l)
	default:
		return p.readDialog(l)
	}
}

func (p *probe) readConnect(l *line) (err error) {
	for i := 2; i < len(l.words) && err == nil; i++ {
		switch option := l.word(i); option {
		case "default", "linger":
		case "ssl":
			p.tls = true
		case "port":
			i++
			p.port, err = number(l.word(i), 1, 65535)
		case "sni":
			i++
			p.sni = l.word(i)
		case "comment":
			i++
		default:
			err = fmt.Errorf("the proxy's check has nothing like %q", option)
		}
	}

	return err
}

// probing has the options of a server line for its checks.
type probing struct {
	check, checkProxy      bool
	closesWhenDown         bool
	checkTLS               *bool // nil if it follows the server's traffic
	checkAddr              netip.Addr
	checkPort              int
	checkSNI               string
	inter, fastInter       time.Duration
	fall, rise, errorLimit int
	observe, onError       string
}

func (s *probing) setProbing(l *line, option, value string) (err error) {
	switch option {
	case "port":
		s.checkPort, err = number(value, 1, 65535)
	case "addr":
		if s.checkAddr, err = netip.ParseAddr(value); err != nil {
			err = fmt.Errorf("%q: expected an IP address", value)
		}
	case "check-sni":
		s.checkSNI = value
	case "inter":
		s.inter, err = duration(value)
	case "fastinter":
		s.fastInter, err = duration(value)
	case "downinter":
		l.Note("a server that is down is checked as often as one that is up")
	case "fall":
		s.fall, err = number(value, 1, 1000)
	case "rise":
		s.rise, err = number(value, 1, 1000)
		if s.rise > 1 {
			l.Note("a server returns after one good check")
		}
	case "on-marked-down":
		s.closesWhenDown = value == "shutdown-sessions"
	case "observe":
		s.observe = value
	case "on-error":
		s.onError = value
	case "error-limit":
		s.errorLimit, err = number(value, 1, 1000)
	default:
		if !has(invisibleOptions, option) {
			err = fmt.Errorf("the proxy has nothing like %q", option)
		}
	}

	return err
}

// passive returns what observe says, or nil. With on-error fastinter, only the checks take a server out.
func (s *probing) passive(l *line, http bool) *model.Passive {
	if !has("layer4 layer7", s.observe) || s.onError == "fastinter" {
		return nil
	}

	if s.observe == "layer4" || !http {
		l.Note("Drover avoids a server from its first failed connect")
		return nil
	}

	l.Note("error-limit failures take the server out for the time of rise checks, unless it is among the last")
	p := proxyconf.NewPassive()
	p.Failures = s.errorLimit
	p.Time = min(max(s.inter*time.Duration(s.rise), time.Second), 24*time.Hour)
	p.Statuses = []int{500, 502, 503, 504}

	return p
}

// build returns the checks of one server.
func (c *check) build(s *server) (checks []checker.Check, err error) {
	probes := []probe{c.first}
	if c.probes != nil && has("httpchk tcp-check", c.option) {
		probes = c.probes
	}

	for _, p := range probes {
		check := c.connect(s, &p)
		needsOtherProtocol := s.protocol != "" && (!p.tls || s.protocol == model.FCGI)
		switch {
		case c.option == "httpchk" && needsOtherProtocol && check.Addr.Port() == s.Port:
			err = errors.New("the proxy's HTTP check speaks neither HTTP/2 nor FastCGI, so it only connects")
		case c.option == "httpchk":
			p.asHTTP(&check, &c.first)
		default:
			p.asDialog(&check)
		}

		checks = append(checks, check)
		if check.ProxyHeader != checks[0].ProxyHeader {
			return nil, errors.New("all checks of a server send the PROXY header, or none")
		}

		if first := checks[0].HTTP; first != nil && check.HTTP != nil && !reflect.DeepEqual(first.Request, check.HTTP.Request) {
			return checks[:1], errors.New("all checks of a server have the same method and headers, so only the first stays")
		}
	}

	return checks, err
}

// connect returns a check that only connects. With an address or port of its own, a check has
// neither the server's TLS nor its PROXY header.
func (c *check) connect(s *server, p *probe) checker.Check {
	check := proxyconf.NewCheck(checker.KindTCP, s.Server)
	interval := min(max(s.inter, 100*time.Millisecond), longestConnect)
	check.Delay = interval
	check.Warmup = interval
	check.RetryDelay = min(cmp.Or(s.fastInter, interval), longestConnect)
	check.Retry = s.fall - 1
	check.Timeout = cmp.Or(c.timeout, interval)
	check.Addr = netip.AddrPortFrom(cmp.Or(s.checkAddr, check.Addr.Addr()), uint16(cmp.Or(p.port, s.checkPort, int(s.Port))))

	own := p.port != 0 || s.checkPort != 0 || s.checkAddr.IsValid()
	p.tls = p.tls || *cmp.Or(s.checkTLS, new(s.tls && !own))
	p.sni = cmp.Or(p.sni, s.checkSNI)
	check.ProxyHeader = s.checkProxy || s.sendProxy != 0 && !own

	return check
}
