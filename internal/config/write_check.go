package config

import (
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/text/redact"
)

// Check adds a health check to the current section.
func (p *Writer) Check(c *checker.Check) {
	p.Block("check", c.Keyword(), func() {
		if c.BFD != nil {
			p.Value("BFD", c.BFD.Name)
			p.Value("alpha", c.StartDown)
			return
		}

		if c.Misc == nil && c.File == nil {
			p.Value("connect to", c.Addr.String())
			p.Always("connect timeout", c.Timing.Timeout)
		}

		if c.Bind.IsValid() {
			p.Value("bind to", c.Bind.String())
		}

		p.Value("bind interface", c.Interface)
		p.Value("mark", int(c.Mark))
		p.Always("delay loop", c.Delay)
		p.Always("warmup", c.Warmup)
		p.Always("retry", c.Retry)
		p.Always("delay before retry", c.RetryDelay)
		p.Value("alpha", c.StartDown)
		p.kind(c)
	})
}

func (p *Writer) kind(c *checker.Check) {
	switch {
	case c.HTTP != nil:
		p.Value("protocol", string(c.HTTP.Version))
		p.Value("virtual host", c.HTTP.VirtualHost)
		p.Value("fast recovery", c.HTTP.FastRecovery)
		p.Value("SNI", c.HTTP.SNI)

		for i := range c.HTTP.URLs {
			p.url(&c.HTTP.URLs[i])
		}

	case c.Misc != nil:
		p.Value("program", &syntax.Script{Command: c.Misc.Command, User: c.Misc.User, Group: c.Misc.Group})
		p.Always("timeout", c.Misc.Timeout)
		p.Value("dynamic", c.Misc.Dynamic)

	case c.DNS != nil:
		p.Value("question", c.DNS.Type+" "+c.DNS.Name)

	case c.SMTP != nil:
		p.Value("HELO", c.SMTP.HELO)

	case c.UDP != nil:
		p.datagram(c.UDP)

	case c.File != nil:
		p.Value("file", c.File.Path)
		p.Always("weight", c.File.Weight)

	case c.Dialog != nil:
		p.Value("login", c.Dialog.User)
		p.Value("password file", c.Dialog.PasswordFile)

		if role := c.Role(); role != nil && role.Writer {
			p.Value("role", "writer")
			if role.MaxWait != nil {
				p.Always("max wait", *role.MaxWait)
			}
		} else if role != nil {
			p.Value("role", "reader")
			p.Value("max lag", role.MaxLag)
		}

		p.Value("database", c.Dialog.Database)
		p.Value("request", choose(p.redacted, redact.Request(c.Dialog.Request), c.Dialog.Request))
		p.Value("receive", c.Dialog.Receive)
	}
}

func (p *Writer) url(u *checker.URL) {
	path := u.Path
	if p.redacted {
		path = redact.URL(path)
	}

	p.Block("url", path, func() {
		p.Value("virtual host", u.VirtualHost)

		var ranges []string
		for _, r := range u.Status {
			if r.From == r.To {
				ranges = append(ranges, fmt.Sprint(r.From))
			} else {
				ranges = append(ranges, fmt.Sprintf("%d-%d", r.From, r.To))
			}
		}

		p.Value("status", strings.Join(ranges, " "))
		p.Value("digest", u.Digest)

		if u.Regex != nil {
			p.Value("regex", u.Regex.Pattern)
			p.Value("must not match", u.Regex.Not)
		}
	})
}

func (p *Writer) datagram(u *checker.UDP) {
	p.Value("payload", fmt.Sprintf("%x", u.Payload))
	p.Value("reply required", u.Require)
}
