package config

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"strings"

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
	p := &sectionWriter{at: &section{kind: "configuration", name: c.File}, redacted: c.Redacted}
	p.global(&c.Global)
	p.drover(&c.Drover)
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

// A sectionWriter builds the tree of sections for a Config.
type sectionWriter struct {
	at       *section
	redacted bool
}

// block adds a nested section, and calls f to fill it.
func (p *sectionWriter) block(kind, name string, f func()) {
	around := p.at
	p.at = &section{kind: kind, name: charset.Readable(name)}
	f()
	around.fields = append(around.fields, field{kind, p.at})
	p.at = around
}

// value adds a field to the current section, unless its value is zero.
func (p *sectionWriter) value(name string, value any) {
	if script, ok := value.(*Script); ok {
		value = ""
		if script != nil {
			value = script.text(p.redacted)
		}
	}
	if value != reflect.Zero(reflect.TypeOf(value)).Interface() {
		p.always(name, value)
	}
}

// always adds a field to the current section, even if its value is zero.
func (p *sectionWriter) always(name string, value any) {
	if text, ok := value.(string); ok {
		value = charset.Readable(text)
	}
	p.at.fields = append(p.at.fields, field{name, value})
}

// each adds a field with a list of values to the current section of the output. It adds nothing if the list is empty.
func (p *sectionWriter) each(name string, values ...string) {
	if len(values) > 0 {
		p.always(name, values)
	}
}

func (s *Script) text(redacted bool) string {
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

func (p *sectionWriter) global(g *Global) {
	p.value("router ID", g.RouterID)
	p.value("mail to", strings.Join(g.NotificationEmail, " "))
	p.value("mail from", g.EmailFrom)
	p.value("mail server", g.SMTPHost)
	if g.SMTPHost != "" {
		p.value("mail timeout", g.SMTPTimeout)
	}
	p.value("script user", g.ScriptUser)
	p.value("script group", g.ScriptGroup)
	p.value("script security", g.ScriptSecurity)
	for _, f := range []struct {
		name string
		fifo *FIFO
	}{{"FIFO", g.NotifyFIFO}, {"FIFO of servers", g.LVSNotifyFIFO}, {"FIFO of VRRP", g.VRRPNotifyFIFO}} {
		if f.fifo != nil {
			p.value(f.name, f.fifo.Path)
			p.value(f.name+" script", f.fifo.Script)
		}
	}
	p.value("flush at start", g.Flush)
	p.value("flush at the end", map[FlushOnStop]string{FlushServers: "servers", FlushServices: "services"}[g.FlushOnStop])
	p.value("timeout tcp", g.Timeouts.TCP)
	p.value("timeout tcpfin", g.Timeouts.TCPFin)
	p.value("timeout udp", g.Timeouts.UDP)
}

func (p *sectionWriter) drover(d *Drover) {
	if d.MassFailureGuard > 0 {
		p.value("mass failure guard", fmt.Sprintf("%d %%", d.MassFailureGuard))
	}
	p.value("metrics", d.MetricsAddress)
	if d.MetricsCompatible {
		p.value("metrics compatible", "yes")
	}
	if d.NoProbes {
		p.value("probes", "no")
	}
	p.value("data path", d.DataPath)
	p.value("interfaces", strings.Join(d.Interfaces, " "))
	for _, a := range d.Access {
		p.each("api role", a.String())
	}
	for _, w := range d.Webhooks {
		p.each("web hook", w.Kind+" "+w.URL)
	}
	if d.Zone != nil {
		p.block("DNS zone", d.Zone.Name, func() { p.zone(d.Zone) })
	}
	if d.Machines != nil {
		p.block("machines", "", func() { p.machines(d.Machines) })
	}
	for _, block := range d.Discover {
		p.block("discover block", block.Name, func() { p.discover(block) })
	}
	if d.BGP != nil {
		p.block("BGP block", "", func() { p.bgp(d.BGP) })
	}
	if d.Sync != nil {
		p.block("connection sync", "", func() { p.connectionSync(d.Sync) })
	}
}

func (p *sectionWriter) connectionSync(c *ConnectionSync) {
	p.value("interface", c.Interface)
	if len(c.Peers) == 0 {
		p.value("group", c.Group.String())
	}
	for _, peer := range c.Peers {
		p.each("peer", peer.String())
	}
	p.value("port", int(c.Port))
	p.value("key file", c.KeyFile)
	p.value("no key", c.NoKey)
}

func (p *sectionWriter) virtual(v *VirtualServer) {
	p.block("virtual server", v.Name, func() {
		if v.Group != "" {
			for _, k := range v.Services {
				p.each("service", k.String())
			}
		}
		p.value("scheduler", v.Template.Scheduler+schedulerFlags(v.Template.Flags))
		if v.Template.Flags&lvs.Persistent != 0 {
			p.always("persistence", v.Template.Timeout)
			if v.Template.Netmask.IsValid() {
				p.value("granularity", v.Template.Netmask.String())
			}
			p.value("granularity", v.Template.PrefixLen)
		}
		p.value("local addresses", v.Template.Local.String())
		p.value("SYN proxy", v.Template.Flags&lvs.SynProxy != 0)
		p.value("PROXY protocol", v.Template.Flags&lvs.ProxyProtocol != 0)
		p.value("quick probe", v.Template.Flags&lvs.QuickProbe != 0)
		if v.Restricted {
			p.always("allow", cmp.Or(strings.Trim(fmt.Sprint(v.Allow), "[]"), "nobody"))
		}
		p.always("quorum", amount(v.Quorum, v.QuorumPercent))
		if v.Hysteresis+v.HysteresisPercent > 0 {
			p.always("hysteresis", amount(v.Hysteresis, v.HysteresisPercent))
		}
		p.value("alpha", v.Alpha)
		p.value("omega", v.Omega)
		p.value("quorum up", v.QuorumUp)
		p.value("quorum down", v.QuorumDown)
		p.value("mail", v.SMTPAlert)
		p.value("HA suspend", v.HASuspend)
		p.value("announced", v.Announced)
		p.value("weight by load", v.WeightByLoad)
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

func (p *sectionWriter) server(kind string, r *RealServer) {
	p.block(kind, r.Name, func() {
		p.value("found by", r.Found)
		p.value("forwarding", r.Destination.Forwarding.String())
		p.always("weight", int(r.Destination.Weight))
		p.value("upper threshold", int(r.Destination.Upper))
		p.value("lower threshold", int(r.Destination.Lower))
		p.value("inhibit on failure", r.Inhibit)
		p.value("slow start", r.SlowStart)
		p.value("notify up", r.NotifyUp)
		p.value("notify down", r.NotifyDown)
		p.value("mail", r.SMTPAlert && kind == "real server")
		for i := range r.Checks {
			p.check(&r.Checks[i])
		}
	})
}

func (p *sectionWriter) check(c *checker.Check) {
	p.block("check", c.Keyword(), func() {
		if c.BFD != nil {
			p.value("BFD", c.BFD.Name)
			p.value("alpha", c.StartDown)
			return
		}
		if c.Misc == nil && c.File == nil {
			p.value("connect to", c.Addr.String())
			p.always("connect timeout", c.Timing.Timeout)
		}
		if c.Bind.IsValid() {
			p.value("bind to", c.Bind.String())
		}
		p.value("bind interface", c.Interface)
		p.value("mark", int(c.Mark))
		p.always("delay loop", c.Delay)
		p.always("warmup", c.Warmup)
		p.always("retry", c.Retry)
		p.always("delay before retry", c.RetryDelay)
		p.value("alpha", c.StartDown)
		p.kind(c)
	})
}

func (p *sectionWriter) kind(c *checker.Check) {
	switch {
	case c.HTTP != nil:
		p.value("protocol", string(c.HTTP.Version))
		p.value("virtual host", c.HTTP.VirtualHost)
		p.value("fast recovery", c.HTTP.FastRecovery)
		p.value("SNI", c.HTTP.SNI)
		for i := range c.HTTP.URLs {
			p.url(&c.HTTP.URLs[i])
		}
	case c.Misc != nil:
		p.value("program", &Script{Command: c.Misc.Command, User: c.Misc.User, Group: c.Misc.Group})
		p.always("timeout", c.Misc.Timeout)
		p.value("dynamic", c.Misc.Dynamic)
	case c.DNS != nil:
		p.value("question", c.DNS.Type+" "+c.DNS.Name)
	case c.SMTP != nil:
		p.value("HELO", c.SMTP.HELO)
	case c.UDP != nil:
		p.value("payload", fmt.Sprintf("%x", c.UDP.Payload))
		p.value("reply required", c.UDP.Require)
	case c.File != nil:
		p.value("file", c.File.Path)
		p.always("weight", c.File.Weight)
	case c.Dialog != nil:
		p.value("login", c.Dialog.User)
		p.value("password file", c.Dialog.PasswordFile)
		if role := c.Role(); role != nil && role.Writer {
			p.value("role", "writer")
			if role.MaxWait != nil {
				p.always("max wait", *role.MaxWait)
			}
		} else if role != nil {
			p.value("role", "reader")
			p.value("max lag", role.MaxLag)
		}
		p.value("database", c.Dialog.Database)
		p.value("request", choose(p.redacted, redact.Request(c.Dialog.Request), c.Dialog.Request))
		p.value("receive", c.Dialog.Receive)
	}
}

func (p *sectionWriter) url(u *checker.URL) {
	path := u.Path
	if p.redacted {
		path = redact.URL(path)
	}
	p.block("url", path, func() {
		p.value("virtual host", u.VirtualHost)
		var ranges []string
		for _, r := range u.Status {
			if r.From == r.To {
				ranges = append(ranges, fmt.Sprint(r.From))
			} else {
				ranges = append(ranges, fmt.Sprintf("%d-%d", r.From, r.To))
			}
		}
		p.value("status", strings.Join(ranges, " "))
		p.value("digest", u.Digest)
		if u.Regex != nil {
			p.value("regex", u.Regex.Pattern)
			p.value("must not match", u.Regex.Not)
		}
	})
}
