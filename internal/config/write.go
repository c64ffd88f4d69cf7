package config

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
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
	if d.VLANXDP {
		p.Value("VLAN XDP", "yes")
	}

	for _, a := range d.Access {
		p.Each("api role", a.String())
	}

	p.Value("alerts", d.Alerts)
	for _, w := range d.Webhooks {
		p.Each("web hook", w.Kind+" "+w.URL)
	}
}
