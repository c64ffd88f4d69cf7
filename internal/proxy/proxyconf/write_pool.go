package proxyconf

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

func (p *printer) pool(pool *model.Pool) {
	if pool.Discover != nil {
		p.err = fmt.Errorf("pool %s: a discover block can't be written", pool.Name)
	}

	d := NewPool("")
	p.block("pool", []string{pool.Name}, func() {
		p.lineIf(pool.Scheduler != "" && pool.Scheduler != d.Scheduler, "lb_algo", string(pool.Scheduler))
		for word, on := range hashKeys {
			if on == pool.HashOn.On && pool.Scheduler == model.ConsistentHash {
				p.line("hash_on", appendIf([]string{word}, pool.HashOn.Name != "", pool.HashOn.Name)...)
			}
		}

		p.list("persistence_cookie", pool.Cookie)
		p.lineIf(pool.Protocol != "" && pool.Protocol != d.Protocol, "protocol", string(pool.Protocol))

		if t := pool.TLS; t != nil {
			p.lineOrBlock("tls", nil, func() {
				p.list("name", t.Name)
				p.list("ca_file", t.CAFile)
				p.lineIf(t.Insecure, "insecure")
			})
		}

		p.number("send_proxy", pool.SendProxy, 0)
		p.duration("connect_timeout", pool.ConnectTimeout, d.ConnectTimeout)
		p.reuse(pool.Reuse)
		p.failures(pool, &d)
		p.number("queue", pool.Queue, d.Queue)
		p.duration("queue_timeout", pool.QueueTimeout, d.QueueTimeout)
		p.number("quorum", max(pool.Quorum, 1), d.Quorum)
		p.number("hysteresis", pool.Hysteresis, 0)
		p.lineIf(pool.OneBackup, "one_backup")
		p.lineIf(pool.CloseWhenDown, "close_when_down")

		if s := pool.Sorry; s != nil {
			p.line("sorry_server", addressWords(s)...)
		}

		p.list("sorry_page", pool.SorryPage)
		for i := range pool.Servers {
			p.server(&pool.Servers[i], cmp.Or(pool.ConnectTimeout, d.ConnectTimeout))
		}
	})
}

func addressWords(s *model.Server) []string {
	if s.Socket != "" {
		return []string{s.Address()}
	}
	return []string{s.Host, fmt.Sprint(s.Port)}
}

// server adds a real_server. timeout is the connect_timeout that its checks inherit.
func (p *printer) server(s *model.Server, timeout time.Duration) {
	p.lineOrBlock("real_server", addressWords(s), func() {
		p.number("weight", s.Weight, 1)
		p.number("max_conn", s.MaxConn, 0)
		p.lineIf(s.Backup, "backup")
		p.duration("slow_start", s.SlowStart, 0)
		p.lineIf(slices.ContainsFunc(s.Checks, func(c checker.Check) bool { return c.ProxyHeader }), "check_send_proxy")

		if i := slices.IndexFunc(s.Checks, func(c checker.Check) bool { return c.HTTP != nil && c.HTTP.Request != nil }); i >= 0 {
			r := s.Checks[i].HTTP.Request
			p.line("check_request", append([]string{r.Method}, r.Headers...)...)
		}

		for i := range s.Checks {
			p.check(&s.Checks[i], s, timeout)
		}
	})
}

func (p *printer) check(c *checker.Check, s *model.Server, timeout time.Duration) {
	d := NewCheck(checker.KindTCP, *s)
	switch {
	case c.HTTP != nil:
		d = NewCheck(c.Kind, *s)
	case c.Kind == checker.KindTCP, c.Kind == checker.KindPing, c.SMTP != nil:
	case c.Dialog == nil || c.Dialog.Role != nil:
		p.err = fmt.Errorf("server %s: a %s can't be written", cmp.Or(s.Host, s.Address()), c.Keyword())
		return
	}

	d.Timing.Timeout = timeout
	p.block(c.Keyword(), nil, func() {
		if c.SMTP != nil {
			p.checkText("helo_name", c.SMTP.HELO)
		}

		p.dialog(c.Dialog)
		p.httpCheck(c.HTTP)
		p.endpoint(&c.Endpoint, &d.Endpoint)
		p.timing(&c.Timing, &d.Timing)
	})
}

func (p *printer) dialog(d *checker.Dialog) {
	if d == nil {
		return
	}

	p.checkText("login", d.User)
	p.checkText("passwd", d.Password)
	p.checkText("passwd_file", d.PasswordFile)
	p.checkText("database", d.Database)
	p.list("request", d.Request) // the director resolves the same escapes here
	p.list("receive", d.Receive)
	p.lineIf(d.TLS, "tls")
}

// checkText adds a value of a check, unless it is empty.
func (p *printer) checkText(keyword, value string) {
	if value != "" {
		p.raw(keyword, quoteInCheck(value))
	}
}

func (p *printer) endpoint(e, byDefault *checker.Endpoint) {
	p.lineIf(e.Addr.Addr().IsValid() && e.Addr.Addr() != byDefault.Addr.Addr(), "connect_ip", e.Addr.Addr().String())
	p.lineIf(e.Addr.Port() != 0 && e.Addr.Port() != byDefault.Addr.Port(), "connect_port", fmt.Sprint(e.Addr.Port()))
	p.lineIf(e.Bind.IsValid(), "bindto", e.Bind.Addr().String())
	p.number("bind_port", int(e.Bind.Port()), 0)
	p.checkText("bind_if", e.Interface)
	p.number("fwmark", int(e.Mark), 0)
}

func (p *printer) timing(t, byDefault *checker.Timing) {
	delay := cmp.Or(t.Delay, byDefault.Delay)
	p.lineIf(delay != byDefault.Delay, "delay_loop", seconds(delay))
	p.lineIf(t.Warmup != delay, "warmup", seconds(t.Warmup))
	p.lineIf(t.Timeout != 0 && t.Timeout != byDefault.Timeout, "connect_timeout", seconds(t.Timeout))
	p.number("retry", t.Retry, byDefault.Retry)
	p.lineIf(t.RetryDelay != byDefault.RetryDelay, "delay_before_retry", seconds(t.RetryDelay))
	p.lineIf(t.StartDown, "alpha")
	p.lineIf(t.LogAll, "log_all_failures")
}

func (p *printer) httpCheck(h *checker.HTTP) {
	if h == nil {
		return
	}

	for _, u := range h.URLs {
		p.block("url", nil, func() {
			p.checkText("path", u.Path)

			var codes []string
			for _, r := range u.Status {
				codes = append(codes, strings.Join(appendIf([]string{strconv.Itoa(r.From)}, r.To != r.From, strconv.Itoa(r.To)), "-"))
			}

			p.list("status_code", codes...)
			p.checkText("virtualhost", u.VirtualHost)
			p.checkText("digest", u.Digest)
			p.regex(u.Regex)
		})
	}

	p.lineIf(h.Version != "" && h.Version != checker.HTTP10, "http_protocol", string(h.Version))
	p.checkText("virtualhost", h.VirtualHost)
	p.lineIf(h.SNI && h.SNIName == "", "enable_sni")
	p.checkText("sni_name", h.SNIName)
	p.lineIf(h.TLSCompliant, "tls_compliant")
	p.lineIf(h.FastRecovery, "fast_recovery")
}

func (p *printer) regex(r *checker.Regex) {
	if r == nil {
		return
	}

	p.line("regex", r.Pattern) // the director resolves the same escapes here

	var options []string
	for _, flag := range r.Flags {
		options = append(options, map[rune]string{
			'i': "caseless",
			'm': "multiline",
			's': "dotall",
			'U': "ungreedy",
		}[flag])
	}

	p.list("regex_options", options...)
	p.lineIf(r.Not, "regex_no_match")
	p.number("regex_min_offset", r.MinOffset, 0)
	p.number("regex_max_offset", r.MaxOffset, 0)
}
