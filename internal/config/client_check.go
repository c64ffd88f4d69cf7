package config

import (
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/text/redact"
)

// A ClientCheck is a request that other machines send through a virtual server's VIPs. It changes no pool.
type ClientCheck struct {
	checker.Visit
	Delay    time.Duration // between rounds of requests
	Services []lvs.ServiceKey
}

// Target returns the address that the request for a service goes to. A service for all ports gets the URL's port.
func (c *ClientCheck) Target(service lvs.ServiceKey) netip.AddrPort {
	if service.Addr.Port() == 0 {
		return netip.AddrPortFrom(service.Addr.Addr(), c.Port())
	}
	return service.Addr
}

// clientCheckDelay leaves time for two timeouts within 20 s.
const clientCheckDelay = 10 * time.Second

var clientCheckRows = keyword.Table[Builder]{
	parse.Once("client_check",
		"Drover's own: a URL that other directors or agents request through the VIP. Its scheme is http, "+
			"https, tls, mysql, smtp, dns or udp. A failure shows in drover status, but takes no server out of "+
			"the pool",
		showErrors((*Builder).readClientCheck)),
}

var clientCheckKeywords = slices.Concat(keyword.Table[Builder]{
	parse.Row("status_code", "the HTTP statuses that pass, as in the url block of HTTP_GET; default: 200-299", (*Builder).readStatus),
	parse.Row("regex", "a regular expression that the page must match, as in the url block of HTTP_GET", (*Builder).readRegex),
	parse.Row("regex_no_match", "", func(b *Builder, _ *syntax.Statement) { regex(b).Not = true }),
	parse.Row("connect_timeout",
		"the time limit for each step of a request, up to 30 s; default: 3 s, and 8 s for smtp",
		func(b *Builder, s *syntax.Statement) {
			if d, ok := b.OwnTimer(s, time.Millisecond); ok {
				b.virtual.ClientCheck.Timeout = d
			}
		}),
	parse.Row("delay_loop", "the time between two rounds of requests; default: 10 s", func(b *Builder, s *syntax.Statement) {
		if d, ok := b.OwnTimer(s, time.Second); ok {
			b.virtual.ClientCheck.Delay = d
		}
	}),
	parse.Row("verify_certificate",
		"for https and tls: check the certificate's name, dates and chain, with the CAs of the machine that sends the request",
		parse.Bool(func(b *Builder) *bool { return &b.virtual.ClientCheck.Verify })),
	parse.Row("ca",
		"a file of up to 8 kB with CA certificates: verify the certificate with these CAs, not with the machine's",
		(*Builder).readClientCA),
	parse.Row("helo_name", "for smtp; default: the sender's host name", readHELO),
	parse.Row("type", "for dns, as in DNS_CHECK; default: SOA", (*Builder).readDNSType),
}, datagramRows)

func (b *Builder) readClientCA(s *syntax.Statement) {
	// Without its CA, the check would pass any certificate, or fail a good one.
	b.check.invalid = true
	path := b.Text(s)
	if path == "" {
		return
	}

	t, err := checker.LoadTLS("", "", path, "")
	if err != nil {
		b.Errorf(s, "%v: the check is ignored", err)
		return
	}

	b.check.invalid = false
	b.virtual.ClientCheck.CA = t.Authorities()
}

func (b *Builder) readClientCheck(s *syntax.Statement) {
	if len(s.Values()) != 1 {
		b.Errorf(s, "expected one URL, such as http://www.example.com/")
		return
	}

	c := &ClientCheck{Visit: checker.NewVisit(s.Values()[0]), Delay: clientCheckDelay}
	b.virtual.ClientCheck = c

	if s.HasBlock && !b.readClientOptions(s, c) {
		b.virtual.ClientCheck = nil
		return
	}

	if c.Regex != nil && c.Regex.Pattern == "" {
		b.Errorf(s, "regex_no_match needs a regex line with a pattern: it is ignored")
		c.Regex = nil
	}

	if err := c.Compile(); err != nil {
		b.Errorf(s, "%v: it is ignored", err)
		b.virtual.ClientCheck = nil
	}
}

// readClientOptions reads the block with the health checks' own readers, and reports whether the check is usable.
func (b *Builder) readClientOptions(s *syntax.Statement, c *ClientCheck) bool {
	page := &urlBuild{}
	check := &checkBuild{Check: checker.Check{SMTP: &checker.SMTP{}, DNS: &checker.DNS{}, UDP: newDatagram()}}

	b.url, b.check = page, check
	parse.BlockOrEmpty(b, "client_check", clientCheckKeywords, s)
	b.url, b.check = nil, nil

	c.Status = page.Status
	c.Regex = page.Regex
	c.Verify = c.Verify || c.CA != ""
	c.HELO = check.SMTP.HELO
	c.Type = check.DNS.Type

	if len(check.UDP.Payload) > 0 || check.UDP.Require {
		c.Datagram = check.UDP
	}

	return !check.invalid
}

// Speaks reports whether a request can go to a service of a protocol.
func Speaks(v *checker.Visit, protocol lvs.Protocol) bool {
	return protocol == lvs.TCP && v.Scheme().OverTCP() || protocol == lvs.UDP && v.Scheme().OverUDP()
}

// resolveClientCheck chooses the services that get the request. In a group with several ports, only the services with
// the URL's port get it.
func (b *Builder) resolveClientCheck(v *virtualBuild) {
	c := v.ClientCheck
	if c == nil {
		return
	}

	c.Services = slices.DeleteFunc(slices.Clone(v.Services), func(k lvs.ServiceKey) bool {
		return !Speaks(&c.Visit, k.Protocol)
	})
	otherPort := func(k lvs.ServiceKey) bool { return k.Addr.Port() != c.Services[0].Addr.Port() }
	if slices.ContainsFunc(c.Services, otherPort) {
		c.Services = slices.DeleteFunc(c.Services, func(k lvs.ServiceKey) bool { return k.Addr.Port() != c.Port() })
	}

	if len(c.Services) == 0 {
		needs := "TCP"
		if c.Scheme().OverUDP() {
			needs = "UDP"
		}

		reason := v.title() + ": it needs a " + needs + " service with an address; in a group, one with the URL's port: it is ignored"
		b.Warn(v.At, "client_check", "%s", reason)

		b.LeftOut = append(b.LeftOut, parse.LeftOut{Finding: syntax.Finding{
			At:       v.At,
			Severity: syntax.Warning,
			Keyword:  "client_check",
			Reason:   "client_check of " + reason,
		}})

		v.ClientCheck = nil
	}
}

func (p *Writer) clientCheck(c *ClientCheck) {
	if c == nil {
		return
	}

	p.Block("client check", redact.URL(c.URL), func() {
		for _, r := range c.Status {
			p.Each("status", r.String())
		}

		if c.Regex != nil {
			p.Value("regex", c.Regex.Pattern)
			p.Value("must not match", c.Regex.Not)
		}

		p.Value("verify certificate", c.Verify)
		p.Value("own CA", c.CA != "")
		p.Value("helo name", c.HELO)
		p.Value("type", c.Type)

		if c.Datagram != nil {
			p.datagram(c.Datagram)
		}

		p.Always("timeout", c.Timeout)
		p.Always("delay", c.Delay)
	})
}
