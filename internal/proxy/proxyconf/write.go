package proxyconf

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// Write prints a configuration as a drover { } block, without the settings that have their defaults. Load reads a valid
// configuration back equal, apart from positions. Write prints nothing and returns an error for a discover block, and
// for a check other than TCP_CHECK, PING_CHECK, HTTP_GET and SSL_GET.
func Write(w io.Writer, c *model.Config) error {
	p := &printer{}
	p.block("drover", nil, func() {
		for _, a := range c.Access {
			p.lineIf(a.Group, "api_group", a.Name, a.Role)
			p.lineIf(!a.Group, "api_user", appendIf([]string{a.Name, a.Role}, a.Delegate, "delegate")...)
		}

		p.optionalBlock("proxy", func() { p.settings(c) })
		for i := range c.Pools {
			p.pool(&c.Pools[i])
		}

		for i := range c.Sites {
			p.site(&c.Sites[i])
		}
	})

	if p.err != nil {
		return p.err
	}

	_, err := w.Write(p.out)
	return err
}

// A printer collects the lines of a file.
type printer struct {
	out   []byte
	depth int
	err   error
}

// raw adds a line of words that are already quoted.
func (p *printer) raw(words ...string) {
	p.out = fmt.Appendf(p.out, "%*s%s\n", 4*p.depth, "", strings.Join(words, " "))
}

func quoted(keyword string, values []string) []string {
	words := []string{keyword}
	for _, v := range values {
		words = append(words, quote(v))
	}
	return words
}

func (p *printer) line(keyword string, values ...string) { p.raw(quoted(keyword, values)...) }

// lineIf adds a line if the condition holds.
func (p *printer) lineIf(condition bool, keyword string, values ...string) {
	if condition {
		p.line(keyword, values...)
	}
}

// list adds a line unless it would have no value, or only an empty one.
func (p *printer) list(keyword string, values ...string) {
	p.lineIf(len(values) > 1 || len(values) == 1 && values[0] != "", keyword, values...)
}

// duration adds a time, unless it is 0 or the default.
func (p *printer) duration(keyword string, d, byDefault time.Duration) {
	p.lineIf(d != 0 && d != byDefault, keyword, formatDuration(d))
}

func (p *printer) number(keyword string, n, byDefault int) {
	p.lineIf(n != byDefault, keyword, strconv.Itoa(n))
}

// block adds a block, and reports whether it has any lines.
func (p *printer) block(keyword string, values []string, fill func()) bool {
	p.raw(append(quoted(keyword, values), "{")...)
	before := len(p.out)
	p.depth++
	fill()
	p.depth--

	filled := len(p.out) > before
	p.raw("}")
	return filled
}

// optionalBlock adds a block, unless it is empty.
func (p *printer) optionalBlock(keyword string, fill func()) {
	before := len(p.out)
	if !p.block(keyword, nil, fill) {
		p.out = p.out[:before]
	}
}

// lineOrBlock adds a block, or only its first line if it is empty.
func (p *printer) lineOrBlock(keyword string, values []string, fill func()) {
	before := len(p.out)
	if !p.block(keyword, values, fill) {
		p.out = p.out[:before]
		p.line(keyword, values...)
	}
}

func (p *printer) settings(c *model.Config) {
	d := NewConfig()
	p.list("trusted_proxies", route.NetworkWords(c.TrustedProxies)...)
	p.list("client_ip_header", c.ClientIPHeader)
	p.accessLog(c)
	p.buffers(&c.Buffers)
	p.lineIf(c.CacheSize != d.CacheSize, "cache_size", FormatSize(c.CacheSize))
	p.number("max_connections", c.MaxConnections, 0)
	p.number("max_client_requests", c.MaxClientRequests, 0)
	p.lineIf(c.MaxHeader != 0 && c.MaxHeader != d.MaxHeader, "max_header", FormatSize(int64(c.MaxHeader)))
	p.duration("header_timeout", c.HeaderTimeout, d.HeaderTimeout)
	p.duration("idle_timeout", c.IdleTimeout, d.IdleTimeout)
	p.lineIf(c.StandardEngine, "http_engine", "standard")
	p.list("metrics", c.Metrics)
	p.list("agent_check", c.AgentCheck)

	p.optionalBlock("acme", func() {
		p.list("directory", c.ACME.Directory)
		p.list("email", c.ACME.Email)
		p.list("ca_file", c.ACME.CAFile)
	})

	p.optionalBlock("peers", func() {
		p.lineIf(c.Peers.Listen.IsValid(), "listen", c.Peers.Listen.String())
		p.list("node", texts(c.Peers.Nodes)...)
		p.list("key_file", c.Peers.KeyFile)
	})
}

func appendIf(words []string, condition bool, more ...string) []string {
	if condition {
		return append(words, more...)
	}
	return words
}

func texts[T any](list []T) (words []string) {
	for _, v := range list {
		words = append(words, fmt.Sprint(v))
	}
	return words
}

// formatDuration returns a time in the largest unit that holds it exactly.
func formatDuration(d time.Duration) string {
	for _, u := range []struct {
		size time.Duration
		name string
	}{{24 * time.Hour, "d"}, {time.Hour, "h"}, {time.Minute, "min"}, {time.Second, "s"}, {time.Millisecond, "ms"}} {
		if d%u.size == 0 {
			return fmt.Sprintf("%d%s", d/u.size, u.name)
		}
	}

	return fmt.Sprintf("%dns", d)
}

// seconds returns a time as the director's keywords take it.
func seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', -1, 64) }

// FormatSize returns a size in the largest unit that holds it exactly.
func FormatSize(n int64) string {
	units := []string{"", "K", "M", "G", "T"}
	for n != 0 && n%1024 == 0 && len(units) > 1 {
		n = n / 1024
		units = units[1:]
	}
	return fmt.Sprint(n, units[0])
}
