package config

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/text/charset"
	"github.com/drover-lvs/drover/internal/text/redact"
)

// WriteText writes the effective configuration as text: with defaults, inheritance and limits applied.
func (c *Config) WriteText(w io.Writer) error {
	out := bufio.NewWriter(w)
	c.sections().writeText(out, 0)
	return out.Flush()
}

// WriteJSON writes the effective configuration, with defaults applied, as JSON. Each block is an object whose keys are
// WriteText's names in snake case, such as "delay_loop". Times are in seconds, and blocks of one kind form a list.
func (c *Config) WriteJSON(w io.Writer) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(c.sections())
}

// Model returns the configuration with its secrets masked, in the form that an API client gets by decoding WriteJSON's
// output.
func (c *Config) Model() (Block, error) {
	text, err := json.Marshal(c.Masked().sections())
	if err != nil {
		return nil, err
	}

	var b Block
	err = json.Unmarshal(text, &b)
	return b, err
}

// sections converts the configuration to the tree that WriteText and WriteJSON print.
func (c *Config) sections() *section {
	p := &Writer{at: &section{kind: "configuration", name: c.File}, redacted: c.Redacted}
	p.global(&c.Global)
	p.drover(&c.Drover)

	for _, part := range c.parts {
		part.Write(p, c)
	}

	p.static(&c.VRRP)
	for i := range c.VirtualServers {
		p.virtual(&c.VirtualServers[i])
	}

	for i := range c.BFD {
		p.bfd(&c.BFD[i])
	}

	p.vrrp(&c.VRRP)
	return p.at
}

// A Writer builds the tree of sections that WriteText and WriteJSON print.
type Writer struct {
	at       *section
	redacted bool
}

// Block adds a nested section, and calls f to fill it.
func (p *Writer) Block(kind, name string, f func()) {
	around := p.at
	p.at = &section{kind: kind, name: charset.Readable(name)}
	f()
	around.fields = append(around.fields, field{kind, p.at})
	p.at = around
}

// Value adds a field to the current section, unless its value is zero.
func (p *Writer) Value(name string, value any) {
	if script, ok := value.(*syntax.Script); ok {
		value = ""
		if script != nil {
			value = scriptText(script, p.redacted)
		}
	}

	if value != reflect.Zero(reflect.TypeOf(value)).Interface() {
		p.Always(name, value)
	}
}

// Always adds a field to the current section, even if its value is zero.
func (p *Writer) Always(name string, value any) {
	if text, ok := value.(string); ok {
		value = charset.Readable(text)
	}
	p.at.fields = append(p.at.fields, field{name, value})
}

// Each adds a field with a list of values to the current section of the output. It adds nothing if the list is empty.
func (p *Writer) Each(name string, values ...string) {
	if len(values) > 0 {
		p.Always(name, values)
	}
}

func scriptText(s *syntax.Script, redacted bool) string {
	text := strings.Join(s.Command, " ")
	if redacted {
		text = redact.Command(s.Command)
	}
	if s.User != "" {
		text += " as " + s.User
	}
	if s.Group != "" {
		text += ":" + s.Group
	}

	return text
}

func (p *Writer) global(g *Global) {
	p.Value("router ID", g.RouterID)
	p.Value("mail to", strings.Join(g.NotificationEmail, " "))
	p.Value("mail from", g.EmailFrom)
	p.Value("mail server", g.SMTPHost)

	if g.SMTPHost != "" {
		p.Value("mail timeout", g.SMTPTimeout)
	}

	p.Value("script user", g.ScriptUser)
	p.Value("script group", g.ScriptGroup)
	p.Value("script security", g.ScriptSecurity)

	for _, f := range []struct {
		name string
		fifo *FIFO
	}{{"FIFO", g.NotifyFIFO}, {"FIFO of servers", g.LVSNotifyFIFO}, {"FIFO of VRRP", g.VRRPNotifyFIFO}} {
		if f.fifo != nil {
			p.Value(f.name, f.fifo.Path)
			p.Value(f.name+" script", f.fifo.Script)
		}
	}

	p.Value("notify at start", g.NotifyAtStart)
	p.Value("states at a reload", g.RestateOnReload)
	p.ownProcess(&g.Process)
	p.Value("flush at start", g.Flush)
	p.Value("flush at the end", map[FlushOnStop]string{FlushServers: "servers", FlushServices: "services"}[g.FlushOnStop])
	p.Value("timeout tcp", g.Timeouts.TCP)
	p.Value("timeout tcpfin", g.Timeouts.TCPFin)
	p.Value("timeout udp", g.Timeouts.UDP)
	p.snmp(&g.SNMP)
}

func (p *Writer) drover(d *Drover) {
	if d.MassFailureGuard > 0 {
		p.Value("mass failure guard", fmt.Sprintf("%d %%", d.MassFailureGuard))
	}

	p.Value("metrics", d.MetricsAddress)
	if d.MetricsCompatible {
		p.Value("metrics compatible", "yes")
	}
	if d.NoProbes {
		p.Value("probes", "no")
	}

	p.Value("data path", d.DataPath)
	p.Value("interfaces", strings.Join(d.Interfaces, " "))

	for _, a := range d.Access {
		p.Each("api role", a.String())
	}

	for _, w := range d.Webhooks {
		p.Each("web hook", w.Kind+" "+w.URL)
	}
}

func (p *Writer) virtual(v *VirtualServer) {
	p.Block("virtual server", v.Name, func() {
		if v.Group != "" {
			for _, k := range v.Services {
				p.Each("service", k.String())
			}
		}

		p.Value("scheduler", v.Template.Scheduler+schedulerFlags(v.Template.Flags))

		if v.Template.Flags&lvs.Persistent != 0 {
			p.Always("persistence", v.Template.Timeout)
			if v.Template.Netmask.IsValid() {
				p.Value("granularity", v.Template.Netmask.String())
			}
			p.Value("granularity", v.Template.PrefixLen)
		}

		p.Value("local addresses", v.Template.Local.String())
		p.Value("SYN proxy", v.Template.Flags&lvs.SynProxy != 0)
		p.Value("PROXY protocol", v.Template.Flags&lvs.ProxyProtocol != 0)
		p.Value("quick probe", v.Template.Flags&lvs.QuickProbe != 0)

		if v.Restricted {
			p.Always("allow", cmp.Or(strings.Trim(fmt.Sprint(v.Allow), "[]"), "nobody"))
		}

		p.Always("quorum", amount(v.Quorum, v.QuorumPercent))
		if v.Hysteresis+v.HysteresisPercent > 0 {
			p.Always("hysteresis", amount(v.Hysteresis, v.HysteresisPercent))
		}

		p.Value("alpha", v.Alpha)
		p.Value("omega", v.Omega)
		p.Value("quorum up", v.QuorumUp)
		p.Value("quorum down", v.QuorumDown)
		p.Value("mail", v.SMTPAlert)
		p.Value("HA suspend", v.HASuspend)
		p.Value("announced", v.Announced)
		p.Value("weight by load", v.WeightByLoad)
		p.clientCheck(v.ClientCheck)

		if v.Sorry != nil {
			p.server("sorry server", v.Sorry)
		}

		for i := range v.RealServers {
			p.server("real server", &v.RealServers[i])
		}
	})
}

func amount(number, percent int) any {
	if percent > 0 {
		return fmt.Sprintf("%d %%", percent)
	}
	return number
}

func schedulerFlags(flags lvs.ServiceFlags) string {
	text := ""
	for _, f := range []struct {
		bit  lvs.ServiceFlags
		name string
	}{{lvs.OnePacket, "ops"}, {lvs.SchedFlag1, "flag-1"}, {lvs.SchedFlag2, "flag-2"}, {lvs.SchedFlag3, "flag-3"}} {
		if flags&f.bit != 0 {
			text += " " + f.name
		}
	}

	return text
}

func (p *Writer) server(kind string, r *RealServer) {
	p.Block(kind, r.Name, func() {
		p.Value("found by", r.Found)
		p.Value("forwarding", r.Destination.Forwarding.String())
		p.Always("weight", int(r.Destination.Weight))
		p.Value("upper threshold", int(r.Destination.Upper))
		p.Value("lower threshold", int(r.Destination.Lower))
		p.Value("inhibit on failure", r.Inhibit)
		p.Value("slow start", r.SlowStart)
		p.Value("notify up", r.NotifyUp)
		p.Value("notify down", r.NotifyDown)
		p.Value("mail", r.SMTPAlert && kind == "real server")

		for i := range r.Checks {
			p.Check(&r.Checks[i])
		}
	})
}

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
		p.Value("payload", fmt.Sprintf("%x", c.UDP.Payload))
		p.Value("reply required", c.UDP.Require)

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
